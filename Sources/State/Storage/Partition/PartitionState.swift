import DequeModule
package import Environment
import KafkaRecords
import NIOCore
package import Raft
package import RecordLog
package import Replication
import Synchronization

/// What the parts that change a ``Partition`` share: its log, its replicated image, its role, and the way to propose an entry. The other
/// parts get a ``PartitionView``. A feature sees the `package` members.
///
/// It retains no part. A part's callback can therefore hold it strongly, and may outlive the partition.
package final class PartitionState {
    package let group: RaftGroupID
    package let environment: any NodeEnvironment
    package let limits: Limits
    let directory: String
    package let log: PartitionLog
    /// Those of the node's features.
    let sections: [any FeatureSection.Type]

    private(set) var image: PartitionImage
    package private(set) var settings: PartitionSettings
    private(set) var role = PartitionRole.follower(leaderlessSince: nil)
    var waiters = WaitList()
    var recentAppends = RecentAppends()
    package private(set) var rules = AdmissionRules()
    /// Caches ``FeatureSection/archivedOffsets``, because each produce and each fetch needs the log start offset.
    package private(set) var archivedOffsets: Range<Int64>?
    /// What the features keep for this replica without replicating it.
    package var attachments: [SectionSlot: AnyObject] = [:]
    /// Until then, a snapshot leaves out the archived records, because the disk was nearly full.
    var skipsArchivedUntil = Instant.origin
    /// The snapshot that is being received. The replica owns it.
    weak var intake: PartitionIntake?
    /// Shared by all partitions of the core; nil if no feature provides it.
    package internal(set) var logArchive: (any LogArchive)?
    /// Nil unless the partition has had large tables.
    var tableFile: TableFile?
    /// Set by the engine.
    var observer: PartitionObserver?
    /// Whether the partition is among those that divide the ``TailShares``.
    var hasTailShare = false
    private var countedBytes = 0
    private var countedProducers = (led: 0, followed: 0)
    /// Unowned, because the replica owns the partition.
    package internal(set) unowned var replica: Replica!
    private lazy var finishedSearch = FinishedSearch()

    init(
        group: RaftGroupID, log: PartitionLog, image: PartitionImage, directory: String, settings: PartitionSettings,
        sections: [any FeatureSection.Type], environment: any NodeEnvironment, limits: Limits
    ) {
        self.group = group
        self.log = log
        self.image = image
        self.directory = directory
        self.settings = settings
        self.environment = environment
        self.limits = limits
        self.sections = sections
        deriveRules()
        if image.features.hasPages { log.evictPages(of: image.encodedInPages(at: .checkpointPages)) }
    }

    /// For log lines.
    package var name: String { "partition \(settings.topicName)-\(settings.index)" }

    // MARK: - Who writes what

    // A `WriteKey` is an empty value that only the file of its part can create. The sections change in place.

    subscript(arrivals _: PartitionRetention.WriteKey) -> ArrivalTimes {
        get { image.arrivals }
        _modify { yield &image.arrivals }
    }

    subscript(compaction _: CompactionCommand.WriteKey) -> CompactionProgress {
        get { image.compaction }
        _modify { yield &image.compaction }
    }

    package func section<Section: FeatureSection>(_ type: Section.Type) -> Section { image.features[type] }

    /// Only replay may call it. `change` must not use the partition.
    package func update<Section: FeatureSection>(_ type: Section.Type, _ change: (inout Section) -> Void) {
        image.features.update(type, change)
        deriveRules()
    }

    /// Like ``update(_:_:)``, for an event that concerns the sections of all features.
    package func updateSections(_ change: (inout any FeatureSection) -> Void) {
        image.features.updateAll(change)
        deriveRules()
    }

    /// nil if the partition has neither the feature's section nor its settings.
    func usedSection(_ type: any FeatureSection.Type) -> (any FeatureSection)? {
        image.features[type.slot] ?? (settings.features[type.slot] == nil ? nil : type.init())
    }

    private func deriveRules() {
        var derived = AdmissionRules()
        for type in sections { usedSection(type)?.restrict(&derived, settings: settings) }
        rules = derived
        archivedOffsets = image.features.archivedOffsets
    }

    func noteBatch(_ header: RecordBatchHeader, opening number: UInt64?, _: PartitionProducers.WriteKey) {
        image.note(
            ProducerState.Batch(header), producer: header.producerID, epoch: header.producerEpoch, isTransactional: header.isTransactional,
            number: number)
        countProducers()
    }

    func endTransaction(of marker: RecordBatchHeader, serial: UInt64, commits: Bool, coordinatorEpoch: Int32, _: MarkerWriter.WriteKey) {
        image.endTransaction(of: marker, serial: serial, commits: commits, coordinatorEpoch: coordinatorEpoch)
        countProducers()
    }

    func replay(_ command: ProducerCommand, _: PartitionProducers.WriteKey) {
        let wasSwept = image.producers.isSwept
        image.producers.replay(command)
        countProducers()
        if wasSwept { sweepProducersLater() }
    }

    private func sweepProducersLater() {
        guard !image.producers.isSwept else { return }
        replica.runInNextTurn { [self] in
            guard !isRemoved else { return }
            image.producers.sweep()
            countProducers()
            sweepProducersLater()
        }
    }

    func indexAborted(nextAt offset: Int64, _: AbortIndexer.WriteKey) { image.indexAborted(nextAt: offset) }

    func configure(_ settings: PartitionSettings, _: Partition.WriteKey) {
        self.settings = settings
        deriveRules()
    }

    // A part that deletes or copies records also updates what other sections say about them.
    func forgetAborted(below offset: Int64, _: PartitionRetention.WriteKey) { image.transactions.forgetAborted(below: offset) }
    func forgetAborted(below offset: Int64, _: CompactionCommand.WriteKey) { image.transactions.forgetAborted(below: offset) }
    func keepAborted(_ aborted: [AbortedSpan], _: LocalLog.WriteKey) { image.transactions.keep(aborted) }

    // A snapshot and a restore replace all sections.
    func install(_ image: PartitionImage, _: PartitionIntake.WriteKey) { replaceImage(with: image) }
    func install(_ image: PartitionImage, _: LocalLog.WriteKey) { replaceImage(with: image) }

    private func replaceImage(with new: PartitionImage) {
        image = new
        deriveRules()
        countFollowerBytes()
        countProducers()
    }

    /// Updates this replica's part of ``ExtraProducers``.
    func countProducers() {
        let extra = isRemoved ? 0 : max(0, image.producers.count - limits.recordLog.producersAssured)
        let counted = isLeading ? (led: extra, followed: 0) : (led: 0, followed: extra)
        guard counted != countedProducers, let observer else { return }
        observer.ledProducers.set(observer.ledProducers.own + counted.led - countedProducers.led)
        observer.followedProducers.set(observer.followedProducers.own + counted.followed - countedProducers.followed)
        countedProducers = counted
    }

    /// The part of ``ExtraProducers`` that the node's other replicas have.
    var extraProducersOfOthers: (led: Int, followed: Int) {
        guard let observer else { return (0, 0) }
        return (observer.ledProducers.total - countedProducers.led, observer.followedProducers.total - countedProducers.followed)
    }

    /// Reports the size of a follower's sections. On a leader, the features count them with their other state.
    /// - Parameter change: since the last call, if it is known. That saves a pass over the sections.
    package func countFollowerBytes(change: Int? = nil) {
        var bytes = 0
        if !isLeading, !isRemoved { bytes = change.map { countedBytes + $0 } ?? image.features.byteCount }
        guard bytes != countedBytes, let observer else { return }
        observer.followerBytes += bytes - countedBytes
        countedBytes = bytes
    }

    /// Any part may raise the level.
    package func requireFeatureLevel(_ level: FeatureLevel) { image.requireFeatureLevel(level) }

    package var committedProducers: ProducerTable { image.producers }

    // MARK: - Evicted pages

    /// Loads the parts of the archive's section that an entry needs. Most are in memory already.
    /// - Returns: false if the entry must wait, or if the replica has halted.
    package func loadPages(for offsets: some Sequence<ClosedRange<Int64>>, of entry: LogEntry) -> Bool {
        guard let section = image.features[.archive], section.hasPages else { return true }
        do {
            for range in offsets { try section.loadPages(for: range) }
            return true
        } catch {
            noteUnreadablePage(error)
            if (error as? UnreadablePage)?.isShortage != true { replica.halt(at: entry.index, because: "\(error)", isCausedByEntry: false) }
            return false
        }
    }

    /// Has a checkpoint verify the pages. If one is lost, ``LogArchive/restoreLostPages(of:)`` follows.
    package func noteUnreadablePage(_ error: any Error) {
        // A shortage of descriptors has its own problem.
        guard (error as? UnreadablePage)?.isShortage != true, !log.suspectsPageFiles, !isRemoved else { return }
        environment.log(.error, "\(name): \(error)")
        log.noteManifestLost()
        replica.requestCheckpoint()
    }

    /// The lost pages are in memory again. A checkpoint must write them, although it has stored them before.
    package func noteRestoredPages() {
        log.noteManifestLost()
        replica.resumeAfterRepair()
        replica.requestCheckpoint()
    }

    // MARK: - Offsets

    package var logStart: Int64 { archivedOffsets?.lowerBound ?? log.startOffset }
    package var highWatermark: Int64 { log.endOffset }
    package var lastStableOffset: Int64 { max(logStart, image.transactions.firstOpen ?? highWatermark) }

    /// The offset below which a consumer may read.
    package func readableEnd(committedOnly: Bool) -> Int64 { committedOnly ? lastStableOffset : highWatermark }

    /// See ``OffsetLookup/latestOffset(committedOnly:)``.
    package var latestOffset: Int64? { OffsetLookup(partition: self).latestOffset(committedOnly: false) }

    /// Has the waiting fetches read again.
    package func wakeConsumers() { waiters.wakeAll() }

    /// Below this offset, this replica has only the newest record of each key.
    package var cleanedUpTo: Int64 { max(log.cleanedUpTo, image.compaction.cleanedUpTo) }

    /// Whether a read needs aborted transactions that the image no longer lists.
    package func needsAbortIndex(_ request: ReadRequest) -> Bool {
        request.committedOnly && request.offset < image.transactions.indexedBelow
    }

    var usesArchive: Bool { logArchive?.isUsed(by: self) ?? false }

    /// - Returns: nil if the record is to be read from this node's own disk.
    func logArchive(holding offset: Int64) -> (any LogArchive)? {
        guard offset < log.startOffset, let archivedOffsets, offset < archivedOffsets.upperBound else { return nil }
        return logArchive
    }

    /// See ``AdmissionRules/isToBeRestored``.
    package var isToBeRestored: Bool { rules.isToBeRestored }

    // MARK: - Role

    var leadership: PartitionLeadership? { if case .leader(let leadership) = role { leadership } else { nil } }
    /// nil unless this replica leads.
    package var leaderEpoch: Int32? { leadership?.epoch }
    package var isLeading: Bool { if case .leader = role { true } else { false } }
    package var isRemoved: Bool { if case .removed = role { true } else { false } }
    /// ``Partition/roleAttachment``; nil unless this replica leads.
    package var leaderAttachment: AnyObject? { leadership?.attachment }

    /// The leader, as far as this replica knows.
    var leader: NodeID? { replica.leader?.node }

    /// Changes the role. If this replica was the leader, its pending proposals fail with an unknown outcome.
    func changeRole(to newRole: PartitionRole) {
        let lost = leadership
        role = newRole
        countFollowerBytes()
        countProducers()
        lost?.failProposals(with: .outcomeUnknown)
    }

    /// Returns the leader's state, or throws the reason why this replica cannot act as the leader.
    /// - Parameter currentLeaderEpoch: the epoch that the client expects; nil if it is not checked.
    func requireLeadership(currentLeaderEpoch: Int32? = nil) throws(StorageError) -> PartitionLeadership {
        if isToBeRestored, !isRemoved { throw .notReady(.restore) }
        switch role {
        case .removed: throw .notLeader(leader: nil)
        case .follower: throw .notLeader(leader: leader)
        case .readOnly: throw .noMajority
        case .leader(let leadership):
            if let epoch = currentLeaderEpoch {
                if epoch < leadership.epoch { throw .fencedLeaderEpoch }
                if epoch > leadership.epoch { throw .unknownLeaderEpoch }
            }
            return leadership
        }
    }

    /// For a result that needs no log entry, but is wrong if another leader has appended more. A deposed leader learns that late.
    func respondIfStillLeading<Value>(_ result: Result<Value, StorageError>, to done: @escaping (Result<Value, StorageError>) -> Void) {
        replica.confirmLeadership { isConfirmed in done(isConfirmed ? result : .failure(.notLeader(leader: nil))) }
    }

    // MARK: - Proposing commands

    /// - Parameter done: gets the log start offset when the command is applied.
    package func propose(_ command: some PartitionCommand, done: @escaping (Result<Int64, StorageError>) -> Void) throws(StorageError) {
        let index: LogIndex
        do throws(ProposalRefused) {
            index = try replica.propose(command.frame.encoded, onFullDisk: true, onFullMemory: true)
        } catch {
            throw StorageError(error)
        }
        leadership?.commands.inFlight.append((index, command.delaysHousekeeping, done))
    }

    /// Proposes housekeeping. A rejection is only logged, because the next round tries again.
    /// - Parameter done: called when the command is applied, is rejected, or has an unknown outcome.
    package func proposeQuietly(_ command: some PartitionCommand, done: @escaping () -> Void = {}) {
        do throws(StorageError) {
            try propose(command) { _ in done() }
        } catch {
            environment.log(.debug, "Raft group \(group): \(command) is postponed: \(error)")
            done()
        }
    }

    /// Reports an applied command to its proposer, if this replica proposed it.
    func completeCommand(at index: LogIndex) {
        guard let leadership, let first = leadership.commands.inFlight.first, first.index == index else { return }
        leadership.commands.inFlight.removeFirst()
        first.done(.success(logStart))
    }

    // MARK: - Delayed writes

    /// Writes delayed batches before their time. After a failure they stay in memory, and the next append or checkpoint reports it.
    func writeDelayedBatches() {
        // The directory may already belong to the next replica, and a snapshot may have removed the file.
        guard !isRemoved, replica?.isBusyWithSnapshot != true else { return }
        do throws(RecordLogError) {
            try DelayedWrites(log).write()
        } catch {
            environment.log(.debug, "\(name): the newest batches stay in memory: \(error)")
        }
    }

    // MARK: - Searching files

    /// Runs a search on a worker thread. The log keeps what the search has learned about its files.
    /// - Parameters:
    ///   - abandonment: if it is set before a thread runs the search, the search fails with ``RecordLogError/abandoned``.
    ///   - done: called on this core. The partition may have changed in any way by then.
    package func runSearch<Found: Sendable>(
        _ search: LogSearch, unless abandonment: Abandonment? = nil,
        _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> Found,
        done: @escaping (Result<Found, RecordLogError>) -> Void
    ) {
        let look: @Sendable (inout LogSearch) throws(RecordLogError) -> Found = { search throws(RecordLogError) in
            guard abandonment?.isSet != true else { throw .abandoned }
            return try look(&search)
        }
        guard let readers = log.openSegments?.readers else { return startSearch(search, look, on: replica, done: done) }
        var search = search
        if readers.isBusy { search.closeFiles() }
        let replica: Replica = replica
        let start = { [self, search] in
            let end = { (found: Result<Found, RecordLogError>) in
                readers.endSearch()
                done(found)
            }
            if abandonment?.isSet == true { end(.failure(.abandoned)) } else { startSearch(search, look, on: replica, done: end) }
        }
        readers.beginSearch(readers.isBusy ? replica.ownedByCore(start) : start)
    }

    private func startSearch<Found: Sendable>(
        _ search: LogSearch, _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> Found, on replica: Replica,
        done: @escaping (Result<Found, RecordLogError>) -> Void
    ) {
        replica.runOnWorker { () -> (LogSearch, Result<Found, RecordLogError>) in
            var search = search
            let found: Result<Found, RecordLogError>
            do throws(RecordLogError) { found = .success(try look(&search)) } catch { found = .failure(error) }
            return (search, found)
        } done: { [self] search, found in
            log.adopt(search)
            if case .failure(let error) = found { logArchive?.searchFailed(with: error) }
            done(found)
        }
    }

    /// Prepares a search whose result does not return to this core. The caller stores the search in `finished` when it has run.
    func detachedSearch(from offset: Int64) -> (search: LogSearch, finished: FinishedSearch) {
        if let finished = finishedSearch.take() { log.adopt(finished) }
        return (log.search(from: offset), finishedSearch)
    }
}

/// The commands that a leader has proposed and that are not yet committed.
struct PendingCommands {
    fileprivate(set) var inFlight = Deque<(index: LogIndex, delaysHousekeeping: Bool, done: (Result<Int64, StorageError>) -> Void)>()

    /// Housekeeping waits for this.
    var areSettled: Bool { inFlight.allSatisfy { !$0.delaysHousekeeping } }
}

/// Holds the last detached search, so that the log can adopt what it has learned before the next one begins.
final class FinishedSearch: Sendable {
    private let search = Mutex<LogSearch?>(nil)

    /// The search may stay here for ever, so it must hold no descriptor and no records.
    func set(_ finished: LogSearch) {
        search.withLock {
            $0 = finished
            $0?.finish()
        }
    }

    func take() -> LogSearch? { search.withLock { $0.take() } }
}

extension StorageError {
    init(_ refused: ProposalRefused) {
        switch refused {
        case .raft(.notLeader(let hint)): self = .notLeader(leader: hint?.node)
        case .raft(.transferring(let target)): self = .notLeader(leader: target.node)
        case .raft(.uncommittedBytesLimit): self = .overloaded
        case .diskFull: self = .diskFull
        }
    }
}
