package import Environment
import KafkaProtocol
import NIOCore
import Replication

/// The built-in storage engine. Each partition is a Raft group with its log on this node's disk. There is one instance per core.
package final class EmbeddedEngine: StorageEngine {
    private(set) var partitions: [RaftGroupID: Partition] = [:]

    package let futureEpochs = FutureLeaderEpochs()

    /// Caches ``all``.
    private var sorted: [Partition]?

    private var logArchive: (any LogArchive)?
    private let observer: PartitionObserver

    /// - Parameter extraProducers: shared by the node's engines.
    package init(extraProducers: ExtraProducers) { observer = PartitionObserver(extraProducers) }

    package func register(_ logArchive: any LogArchive) {
        invariant(self.logArchive == nil && partitions.isEmpty, "the archive must register once, before the first partition opens")
        self.logArchive = logArchive
    }

    /// Without it, each partition caches as much as its own limit allows.
    package func register(_ tails: TailShares) { observer.tails = tails }

    package var count: Int { partitions.count }

    package func partition(_ group: RaftGroupID) -> Partition? { partitions[group] }

    package func insert(_ partition: Partition) {
        partition.state.logArchive = logArchive
        partition.state.observer = observer
        partition.state.countFollowerBytes()
        partition.state.countProducers()
        partitions[partition.group] = partition
        sorted = nil
    }

    /// Only unregisters the partition. The replication core removes its Raft group and its files.
    package func remove(_ group: RaftGroupID) {
        partitions[group]?.state.waiters.wakeWatchers()
        partitions[group] = nil
        sorted = nil
        futureEpochs.forget(group)
    }

    /// Sorted by Raft group id.
    package var all: [Partition] {
        let all = sorted ?? partitions.keys.sorted().compactMap { partitions[$0] }
        sorted = all
        return all
    }

    /// The bytes on disk of the partitions that are not empty, sorted by Raft group id.
    package var sizes: [(group: RaftGroupID, bytes: Int64)] { all.lazy.map { ($0.group, $0.state.log.byteCount) }.filter { $0.1 > 0 } }

    /// The partitions of compacted topics, sorted by Raft group id.
    package var compacted: [Partition] { all.filter { $0.state.settings.compaction != nil } }

    /// The partitions that meet a condition, sorted by Raft group id. It sorts only these.
    package func partitions(where isWanted: (Partition) -> Bool) -> [Partition] {
        partitions.values.filter(isWanted).sorted { $0.group < $1.group }
    }

    /// The partitions that a feature's service must visit, sorted by Raft group id.
    package func partitions(needingTurnsOf slot: SectionSlot) -> [Partition] {
        partitions(where: { $0.settings.features[slot]?.needsTurns == true })
    }

    /// The total size of the recent records that the partitions cache in memory.
    package var tailByteCount: Int { partitions.values.reduce(0) { $0 + $1.state.log.tailByteCount } }

    /// See ``LogArchive/eraseDeletedRecords(in:)``.
    package func dropDeletedCopies() { logArchive?.eraseDeletedRecords(in: self) }

    // MARK: - StorageEngine

    package func append(_ batch: AppendBatch, to group: RaftGroupID, done: @escaping (Result<AppendOutcome, StorageError>) -> Void) {
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        partition.appender.append(batch, done: done)
    }

    package func isBusy(for batch: AppendBatch, in group: RaftGroupID) -> Bool { partitions[group]?.appender.isBusy(for: batch) ?? false }

    package func noteRejected(_ batch: AppendBatch, in group: RaftGroupID) { partitions[group]?.appender.noteRejected(batch) }

    package func endTransaction(_ end: TransactionEnd, in group: RaftGroupID, done: @escaping (Result<Void, StorageError>) -> Void) {
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        partition.markers.endTransaction(end, done: done)
    }

    package func hasOpenTransaction(of producer: Int64, in group: RaftGroupID, done: @escaping (Bool?) -> Void) {
        guard let partition = partitions[group] else { return done(nil) }
        partition.markers.hasOpenTransaction(of: producer, done: done)
    }

    package func read(_ request: ReadRequest, from group: RaftGroupID, done: @escaping (Result<ReadOutcome, StorageError>) -> Void) {
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        futureEpochs.note(request.currentLeaderEpoch, in: partition)
        partition.reader.read(request, done: done)
    }

    package func offset(_ query: OffsetQuery, in group: RaftGroupID, done: @escaping (Result<OffsetOutcome, StorageError>) -> Void) {
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        futureEpochs.note(query.currentLeaderEpoch, in: partition)
        partition.offsets.find(query, done: done)
    }

    package func deleteRecords(before offset: Int64, in group: RaftGroupID, done: @escaping (Result<Int64, StorageError>) -> Void) {
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        partition.retention.deleteRecords(before: offset, done: done)
    }

    package func producers(in group: RaftGroupID, done: @escaping (Result<[ProducerSummary], StorageError>) -> Void) {
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        done(partition.producers.summaries())
    }

    package func wait(
        forDataAt offset: Int64, in group: RaftGroupID, mayFollow: Bool, committedOnly: Bool, notify: @escaping @Sendable () -> Void
    ) -> UInt64? {
        partitions[group]?.reader.wait(forDataAt: offset, mayFollow: mayFollow, committedOnly: committedOnly, notify: notify)
    }

    package func cancelWait(_ registration: UInt64, in group: RaftGroupID) {
        partitions[group]?.state.waiters.remove(registration)
    }

    package func startWatch(_ watch: PartitionWatch, in group: RaftGroupID, notify: @escaping @Sendable () -> Void) -> Bool {
        partitions[group]?.reader.startWatch(watch, notify: notify) ?? false
    }

    package func cancelWatch(_ id: PartitionWatch.ID, in group: RaftGroupID) { partitions[group]?.state.waiters.removeWatcher(id) }

    package var embedded: EmbeddedEngine? { self }

    /// Calls `observer` whenever a partition has changed its role or was removed, if its section in `slot` follows the role.
    package func observeRoles(for slot: SectionSlot, _ observer: @escaping (RaftGroupID) -> Void) {
        self.observer.roleChanged[slot] = observer
    }

    /// Calls `observer` with the size of the features' sections in the replicas that do not lead, and then with each change of that size.
    package func observeFollowerBytes(_ observer: @escaping (Int) -> Void) {
        self.observer.followerBytesChanged = observer
        observer(self.observer.followerBytes)
    }

    package func usage(of group: RaftGroupID) -> PartitionUsage? {
        guard let partition = partitions[group] else { return nil }
        var usage = PartitionUsage(
            bytes: partition.state.log.byteCount, logStart: partition.logStart, highWatermark: partition.highWatermark,
            segments: partition.state.log.segmentCount, compaction: partition.compactionReport)
        usage.incomingBytes = partition.state.intake?.stage.byteCount ?? 0
        for type in partition.state.sections { type.describe(partition.state, in: &usage) }
        return usage
    }
}

/// Passes on the role changes of a core's partitions, and the size of the followers' sections.
final class PartitionObserver {
    var roleChanged: [SectionSlot: (RaftGroupID) -> Void] = [:]
    var tails: TailShares?
    var followerBytesChanged: (Int) -> Void = { _ in }
    var followerBytes = 0 {
        didSet { followerBytesChanged(followerBytes - oldValue) }
    }
    /// This core's parts of ``ExtraProducers``.
    var ledProducers: NodeTotal.Part
    var followedProducers: NodeTotal.Part

    init(_ producers: ExtraProducers) {
        ledProducers = NodeTotal.Part(of: producers.led)
        followedProducers = NodeTotal.Part(of: producers.followed)
    }
}
