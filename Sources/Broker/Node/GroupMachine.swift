import Coordination
import Environment
import Gateway
import GroupCoordinator
import NIOCore
import Raft
import Replication

/// The Raft state machine of a group coordinator shard.
///
/// It only forwards calls. Swift does not specialize a generic class's conformance, so using the shard directly would look up types at run
/// time for every entry.
final class GroupMachine: StateMachine {
    let shard: GroupShard

    init(_ shard: GroupShard) { self.shard = shard }

    func replay(_ entries: [LogEntry], at now: Instant) -> Int { shard.replay(entries, at: now) }

    func roleChanged(_ role: GroupRole, at now: Instant) { shard.roleChanged(role, at: now) }

    func noticeOfUncleanElection() -> ByteBuffer? { shard.noticeOfUncleanElection() }

    /// An offset needs no earlier entry, and a record for a group or a member that is missing changes nothing. But a transaction whose
    /// marker is lost may have aborted, so its offsets must not commit with the producer's next transaction.
    func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry] {
        var image = shard.image
        var bridged: [LogEntry] = []
        for entry in entries {
            for record in Self.records(in: entry) {
                if case .transactionEnded(let next, true, let time) = record.change,
                    let open = image.transactional.open(of: next.producerID),
                    open < next.number
                {
                    var abort = record
                    abort.change = .transactionEnded(GroupTransaction(producerID: next.producerID, number: open), commits: false, at: time)
                    bridged.append(entry.with(payload: CoordinatorEntry.payload(of: abort, featureLevel: image.featureLevel)))
                    image.replay(abort)
                }
                image.replay(record)
            }
            bridged.append(entry)
        }
        return bridged
    }

    /// None if the entry cannot be decoded. Replay then halts at it, and says why.
    private static func records(in entry: LogEntry) -> [GroupRecord] {
        guard entry.kind == .normal else { return [] }
        do throws(EntryCodingError) { return try CoordinatorEntry.read(entry.payload, as: GroupRecord.self) } catch { return [] }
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
