package import Environment
package import NIOCore
package import Raft
package import RecordLog
package import Replication

/// One replica of a partition. It composes the parts that implement its features, and is the state machine of their Raft group.
///
/// The parts share a `PartitionState` and do not refer back to this class. A part without state of its own is a struct that is created for
/// each call. A part with state is created when it is first used, because a node may hold 100,000 idle partitions.
package final class Partition {
    struct WriteKey { fileprivate init() {} }

    package let state: PartitionState
    package let producers: PartitionProducers
    private lazy var abortLookup = AbortIndexLookup(state.view)
    package private(set) lazy var abortIndexer = AbortIndexer(state, lookup: abortLookup)
    package private(set) lazy var compactor = PartitionCompactor(state.view, aborts: abortLookup)
    /// What the archive keeps until the replica's role changes. Unlike ``PartitionState/attachments``, it may retain ``state``.
    package var roleAttachment: AnyObject? {
        didSet { state.leadership?.attach(roleAttachment, WriteKey()) }
    }
    /// The terms up to this one may have been used in a history that a restore has discarded.
    private(set) var lostTermMax = Term.zero
    /// Whether the replica is older than this process.
    private(set) var mayBeRolledBack = false
    /// The last entry that dropped aborted transactions because all members had compacted their records away.
    package internal(set) var snapshotOnlyThrough = LogIndex.zero

    /// - Parameter image: the image in the log's manifest; an empty one for a new log.
    package init(
        group: RaftGroupID, log: PartitionLog, image: PartitionImage, directory: String, settings: PartitionSettings,
        sections: [any FeatureSection.Type], environment: any NodeEnvironment, limits: Limits
    ) {
        state = PartitionState(
            group: group, log: log, image: image, directory: directory, settings: settings, sections: sections, environment: environment,
            limits: limits)
        producers = PartitionProducers(state)
    }

    // MARK: - Parts

    var appender: PartitionAppender { PartitionAppender(partition: state, producers: producers) }
    var markers: MarkerWriter { MarkerWriter(partition: state, producers: producers) }
    var reader: ReplicaReader { ReplicaReader(partition: state, aborts: abortLookup) }
    var offsets: OffsetLookup { OffsetLookup(partition: state) }
    var snapshotter: PartitionSnapshotter { PartitionSnapshotter(partition: state, producers: producers) }
    package var retention: PartitionRetention { PartitionRetention(partition: state) }
    package var compactionAgreement: CompactionAgreement { CompactionAgreement(partition: state) }
    /// See ``AdmissionRules/hasSource``.
    package var hasSource: Bool { state.rules.hasSource }
    /// nil unless this replica leads.
    package var copiedLog: CopiedLog? {
        state.leadership.map { CopiedLog(partition: state, producers: producers, leadership: $0) }
    }
    package var inspector: PartitionInspector { PartitionInspector(partition: state.view) }

    /// nil if the topic is not compacted.
    var compactionReport: CompactionReport? { settings.compaction == nil ? nil : compactor.report }

    // MARK: - Interface for the node

    package var group: RaftGroupID { state.group }
    package var settings: PartitionSettings { state.settings }
    /// The partition's topic, and its number in that topic.
    package var position: (topic: String, index: Int) { (state.settings.topicName, Int(state.settings.index)) }
    /// For log lines.
    package var name: String { state.name }

    /// Must be set once, right after the replica is added to its core.
    package var replica: Replica! {
        get { state.replica }
        set { state.replica = newValue }
    }

    /// The leader, as far as this replica knows.
    package var leader: NodeID? { state.leader }
    /// Whether this replica leads and serves.
    package var isLeading: Bool { state.isLeading }

    /// The first offset that can be read, from the local log or from the archive.
    package var logStart: Int64 { state.logStart }
    /// The end of what is committed and applied on this replica. Consumers read below it.
    package var highWatermark: Int64 { state.highWatermark }
    /// Every transaction below this offset is committed or aborted. `read_committed` consumers read below it.
    package var lastStableOffset: Int64 { state.lastStableOffset }

    /// See ``LogArchive/isUsed(by:)``.
    package var usesArchive: Bool { state.usesArchive }
    /// See ``AdmissionRules/isToBeRestored``.
    package var isToBeRestored: Bool { state.isToBeRestored }
    /// The next checkpoint removes the files of dropped segments.
    package var hasFilesToRemove: Bool { state.log.obsoleteFileCount > 0 }

    package func configure(_ settings: PartitionSettings) {
        state.configure(settings, WriteKey())
        state.logArchive?.settingsChanged(in: self)
        state.log.configuration.segmentBytes = settings.segmentBytes
        state.log.configuration.segmentTime = settings.segmentTime
        state.log.configuration.indexIntervalBytes = settings.indexIntervalBytes
        state.waiters.wakeWatchers()
    }

    /// Call it before the replica is added to its core.
    /// - Parameters:
    ///   - isFromDisk: the replica existed before the node started.
    ///   - restoredAt: when the data directory was last restored from a backup.
    package func noteOrigin(isFromDisk: Bool, restoredAt: WallTime?) {
        mayBeRolledBack = isFromDisk
        lostTermMax = restoredAt.map(Term.init(afterLossAt:)) ?? .zero
    }

    /// For a restore that the node finds after it has opened the replica. Call it before the replica leads.
    package func noteRestore(at time: WallTime) { lostTermMax = Term(afterLossAt: time) }

    /// Continues the file from which the image has got its tables. Call it before the replica is added to its core.
    package func continueTables(in file: TableFile?) { state.tableFile = file }

    // MARK: - Files

    /// Decodes the members and the image that a checkpoint stored in the log's manifest.
    /// - Returns: nil if a newer release wrote the bytes, or if they are invalid.
    package static func decodeOwnerState(_ bytes: ByteBuffer, sections: [any FeatureSection.Type]) -> (Configuration, PartitionImage)? {
        var bytes = bytes
        guard let configuration = Configuration(reading: &bytes), let image = PartitionImage(decoding: bytes, sections: sections) else {
            return nil
        }
        return (configuration, image)
    }

    /// Removes the directory of a deleted partition, in the background.
    /// - Parameter then: called on the worker thread when the files are gone, or cannot be removed.
    package static func removeFiles(_ directory: String, _ environment: any NodeEnvironment, then: @escaping @Sendable () -> Void = {}) {
        environment.backgroundLane.run {
            do throws(RecordLogError) {
                try PartitionLog.remove(environment.disk, directory: PartitionSnapshotter.stageDirectory(of: directory))
                try PartitionLog.remove(environment.disk, directory: directory)
            } catch {
                environment.log(.error, "cannot remove the directory \(directory) of a deleted partition: \(error)")
            }
            then()
        }
    }
}
