import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Replication

/// Decides whether a replica, in its current role, may serve a read.
///
/// Committed records never change, so a follower (KIP-392) or a read-only replica serves the same records as the leader. It may only have
/// fewer.
struct ReadAdmission {
    let partition: PartitionState

    /// How long a follower keeps serving after it has lost its leader. An election takes less. After that, the client must try another
    /// replica.
    private static let leaderlessMax: Duration = .seconds(1)

    private var replica: Replica { partition.replica }

    var emptyOutcome: ReadOutcome {
        ReadOutcome(
            records: .empty, highWatermark: partition.highWatermark, lastStableOffset: partition.lastStableOffset,
            logStart: partition.logStart)
    }

    private var outOfRange: StorageError { .offsetOutOfRange(logStart: partition.logStart, logEnd: partition.highWatermark) }

    /// Returns the response without its records, or throws the reason why the read is rejected.
    ///
    /// Unlike in Kafka, a follower does not check the epoch of a read that only the leader may serve. franz-go follows a leader hint only
    /// with NOT_LEADER_OR_FOLLOWER, and Java does not refresh its metadata after UNKNOWN_LEADER_EPOCH.
    func admit(_ request: ReadRequest) throws(StorageError) -> ReadOutcome {
        switch partition.role {
        case .readOnly(let lastTerm): try admitAsReadOnly(request, lastTerm: lastTerm)
        case .follower(let leaderlessSince) where request.mayFollow: try admitAsFollower(request, leaderlessSince: leaderlessSince)
        case .leader, .follower, .removed: try admitAsLeader(request)
        }
    }

    /// Whether a read returns ``emptyOutcome`` until the replica's log, role or settings change.
    ///
    /// Other results change without such an event: a follower's with time and its disk's health, a preferred replica with its progress,
    /// and that of an offset past the end with a mirror's source.
    func staysEmpty(_ request: ReadRequest) -> Bool {
        guard partition.isLeading, request.nearer.isEmpty, request.offset <= partition.highWatermark,
            request.offset >= partition.readableEnd(committedOnly: request.committedOnly)
        else { return false }
        do throws(StorageError) {
            return try admit(request).divergingEpoch == nil
        } catch {
            // The next read reports the error.
            return false
        }
    }

    // MARK: - The leader

    private func admitAsLeader(_ request: ReadRequest) throws(StorageError) -> ReadOutcome {
        let logEnd = try partition.requireLeadership(currentLeaderEpoch: request.currentLeaderEpoch).appends.nextOffset
        var outcome = emptyOutcome
        if let diverging = try divergingEpoch(request, logEnd: logEnd) {
            outcome.divergingEpoch = diverging
            return outcome
        }
        // A follower can learn before the leader that records are committed. A consumer that has read them there waits here as if at the
        // end.
        guard request.offset >= outcome.logStart, request.offset <= logEnd || mayBeOnSource(request.offset) else { throw outOfRange }
        outcome.preferredReplica = preferredReplica(for: request)
        return outcome
    }

    /// A consumer that has read further on a mirror's source waits too.
    private func mayBeOnSource(_ offset: Int64) -> Bool {
        partition.rules.hasSource && partition.leadership?.source?.isPastSourceEnd(offset) != true
    }

    /// Detects a consumer whose last record is of an epoch that ended earlier in this log (KIP-320 with KIP-595).
    private func divergingEpoch(_ request: ReadRequest, logEnd: Int64) throws(StorageError) -> EpochEnd? {
        guard let lastFetched = request.lastFetchedEpoch, lastFetched >= 0, !partition.rules.hasSource else { return nil }
        guard let (epoch, end) = partition.log.epochs.end(of: lastFetched, logEnd: logEnd) else { throw outOfRange }
        return epoch < lastFetched || end < request.offset ? EpochEnd(epoch: epoch, endOffset: end) : nil
    }

    /// The most complete in-sync replica near the client that has reached the requested offset.
    private func preferredReplica(for request: ReadRequest) -> NodeID? {
        guard !request.nearer.isEmpty else { return nil }
        let candidates = replica.membersInSync.filter { request.nearer.contains($0.id.node) && !replica.isDamaged(on: $0.id.node) }
        guard !candidates.isEmpty else { return nil }
        let needed = entry(reaching: request.offset)
        return candidates.filter { $0.match >= needed }.max { ($0.match, $1.id) < ($1.match, $0.id) }?.id.node
    }

    /// The entry with which the log end reached an offset, or a later entry.
    private func entry(reaching offset: Int64) -> LogIndex {
        var found = partition.log.marks.entries.first { $0.endOffset >= offset }.map { LogIndex($0.applied.index) } ?? replica.applied
        // The marks are far apart. Near the log end, the entries in memory give a closer result.
        var index = found
        while let entry = replica.entry(at: index) {
            if let header = entry.batchHeader {
                guard header.nextOffset >= offset else { break }
                found = index
            }
            index = index.previous
        }
        return found
    }

    // MARK: - A follower

    private func admitAsFollower(_ request: ReadRequest, leaderlessSince: Instant?) throws(StorageError) -> ReadOutcome {
        // A follower applies records only after its own sync. The error sends the client back to the leader.
        if replica.hasSickDisk { throw .notLeader(leader: nil) }
        try validateFollowerEpoch(request.currentLeaderEpoch)
        if replica.leader == nil {
            guard let leaderlessSince, partition.environment.clock.now - leaderlessSince < Self.leaderlessMax else {
                throw .notLeader(leader: nil)
            }
        }
        let end = partition.highWatermark
        guard request.offset >= partition.logStart else { throw outOfRange }
        // A replica that lags this much would keep the client waiting, although the partition has more records.
        if request.offset >= end, replica.isFetchingSnapshot { throw .notHereYet }
        // If this replica has the records and does not know yet that they are committed, the client waits as if at the end.
        guard request.offset <= end || request.offset <= uncommittedEnd else { throw .notHereYet }
        return emptyOutcome
    }

    /// A follower without a leader knows no epoch to compare with.
    func validateFollowerEpoch(_ epoch: Int32?) throws(StorageError) {
        guard let epoch, replica.leader != nil else { return }
        if epoch < replica.term.leaderEpoch { throw .fencedLeaderEpoch }
        if epoch > replica.term.leaderEpoch { throw .unknownLeaderEpoch }
    }

    /// Where the log will end if all received entries are committed.
    private var uncommittedEnd: Int64 {
        var index = replica.last
        while index > replica.applied {
            if let end = replica.entry(at: index)?.batchHeader?.nextOffset { return end }
            index = index.previous
        }
        return partition.highWatermark
    }

    // MARK: - A read-only replica

    /// The partition may have more committed records than this replica knows of, so no offset counts as past the end.
    private func admitAsReadOnly(_ request: ReadRequest, lastTerm: Term) throws(StorageError) -> ReadOutcome {
        try Self.validateReadOnlyEpoch(request.currentLeaderEpoch, lastTerm: lastTerm)
        guard request.offset >= partition.logStart else { throw outOfRange }
        return emptyOutcome
    }

    /// An old epoch is harmless, because committed records never change. A newer epoch than this replica knows means that there is a
    /// leader.
    static func validateReadOnlyEpoch(_ epoch: Int32?, lastTerm: Term) throws(StorageError) {
        if let epoch, epoch > lastTerm.leaderEpoch { throw .unknownLeaderEpoch }
    }
}

extension LogEntry {
    /// nil if the entry holds no batch.
    fileprivate var batchHeader: RecordBatchHeader? {
        guard kind == .normal, let bytes = PartitionEntry(decoding: payload, sections: [])?.batch else { return nil }
        do throws(RecordsError) {
            return try RecordBatchHeader(parsing: bytes)
        } catch {
            violated("an entry that starts with a zero byte must be a complete batch, validated when it was proposed: \(error)")
        }
    }
}
