import Coordination
import Environment
import Gateway
import NIOCore
import Raft
import Replication

/// The Raft state machine of a transaction coordinator shard. See ``GroupMachine``.
final class TransactionMachine: StateMachine {
    private let shard: TransactionShard

    init(_ shard: TransactionShard) { self.shard = shard }

    func replay(_ entries: [LogEntry], at now: Instant) -> Int { shard.replay(entries, at: now) }

    func roleChanged(_ role: GroupRole, at now: Instant) { shard.roleChanged(role, at: now) }

    func noticeOfUncleanElection() -> ByteBuffer? { shard.noticeOfUncleanElection() }

    /// A lost record can leave its id with a wrong serial number. A participant commits no other transaction for such a marker, and the
    /// notice fences the producer. Older feature levels have no notice.
    func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry] {
        noticeOfUncleanElection() == nil ? entries.prefix(consecutiveAfter: applied) : entries
    }

    func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? { shard.beginCheckpoint(mark) }

    func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome) { shard.finishCheckpoint(mark, outcome) }

    func noteDamagedCheckpoint() { shard.noteDamagedCheckpoint() }

    func snapshot(at mark: SnapshotMark) -> ByteBuffer { shard.snapshot(at: mark) }

    func captureSnapshot() -> (@Sendable () -> ByteBuffer)? { shard.captureSnapshot() }

    func receiveSnapshot(
        _ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?
    ) -> (any SnapshotIntake)? {
        shard.receiveSnapshot(mark, head, after: previous)
    }

    func remove(at now: Instant) { shard.remove(at: now) }
}
