import Environment
import KafkaRecords
import NIOCore
import Raft
import Replication

// Reading from replicas that follow (KIP-392): what is committed never changes, so what they have is as true as the leader's. They may have less.

extension Partition {
    /// How long a follower that hears of no leader goes on as before: an election takes less. Then the client looks for somebody who knows more.
    private static let leaderlessMax: Duration = .seconds(1)

    func admitAsFollower(_ request: ReadRequest) throws(StorageError) -> ReadOutcome {
        if isRemoved { throw .notLeader(leader: nil) }
        // A follower applies records only after its own sync. The error sends the client back to the leader.
        if replica.hasSlowDisk { throw .notLeader(leader: nil) }
        if replica.leader != nil {
            if let epoch = request.currentLeaderEpoch {
                if epoch < replica.term.leaderEpoch { throw .fencedLeaderEpoch }
                if epoch > replica.term.leaderEpoch { throw .unknownLeaderEpoch }
            }
        } else {
            guard let leaderlessSince, environment.clock.now - leaderlessSince < Self.leaderlessMax else { throw .notLeader(leader: nil) }
        }
        let end = highWatermark
        guard request.offset >= logStart else { throw .offsetOutOfRange(logStart: logStart, logEnd: end) }
        // Who is far behind would let the client wait at an end that is none.
        if request.offset >= end, replica.isFetchingSnapshot { throw .notHereYet }
        // The leader told of it, and this replica does not know yet that it is committed: the client waits as at the end.
        guard request.offset <= end || request.offset <= uncommittedEnd else { throw .notHereYet }
        if mutant == .followerReadsAhead, request.offset == end, let next = replica.entry(at: replica.applied.next),
            let end = next.batchHeader?.nextOffset
        {
            return ReadOutcome(records: .bytes(next.payload), highWatermark: end, lastStableOffset: end, logStart: logStart)
        }
        return emptyOutcome
    }

    /// Where the log will end if everything that has come is committed.
    private var uncommittedEnd: Int64 {
        var index = replica.last
        while index > replica.applied {
            if let end = replica.entry(at: index)?.batchHeader?.nextOffset { return end }
            index = index.previous
        }
        return highWatermark
    }

    /// The most complete of the replicas near a client that have everything up to what it asks for. One that is not in sync is none: the client would fall behind with it.
    func nearest(_ request: ReadRequest) -> NodeID? {
        guard !request.nearer.isEmpty else { return nil }
        let candidates = replica.membersInSync.filter { request.nearer.contains($0.id.node) && !replica.isDamaged(on: $0.id.node) }
        guard !candidates.isEmpty else { return nil }
        let needed = entry(reaching: request.offset)
        return candidates.filter { $0.match >= needed }.max { ($0.match, $1.id) < ($1.match, $0.id) }?.id.node
    }

    /// The entry by which the log came to end at an offset or beyond, or a later one.
    private func entry(reaching offset: Int64) -> LogIndex {
        var found = log.marks.entries.first { $0.endOffset >= offset }.map { LogIndex($0.applied.index) } ?? replica.applied
        // Marks stand far apart. Nearer to the end the entries are still in memory.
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
}

extension LogEntry {
    /// nil if it is no batch.
    fileprivate var batchHeader: RecordBatchHeader? {
        guard kind == .normal, let bytes = PartitionEntry(decoding: payload)?.batch else { return nil }
        do throws(RecordsError) {
            return try RecordBatchHeader(parsing: bytes)
        } catch {
            violated("an entry that starts with a zero byte must be a complete batch, validated when it was proposed: \(error)")
        }
    }
}
