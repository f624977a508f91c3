import Environment
import Gateway
import Journal
import PeerCalls
import Replication
import Storage

/// Lets retention and DeleteRecords free a full disk. Such a node leads nothing, and has no space for the entries that precede a deletion
/// in the log, so it requests the log start offsets from the leaders. It shares the rounds of ``LogRetention``. Confined to its core.
final class FullFollowerRetention {
    private static let timeout: Duration = .seconds(5)

    private let context: CoreContext
    private var wasFull = false

    init(_ context: CoreContext) { self.context = context }

    func runRound() {
        // A follower stops above the reserve, as soon as the leader's next entries do not fit.
        let isFull = !context.journalHasSpace(for: Int(context.limits.journal.freeBytesReserve / 4))
        defer { wasFull = isFull }
        // A disk that is full only briefly gets the deletions from the log.
        guard isFull, wasFull else { return }
        // A leader can be stuck too, with a deletion that is committed after batches which do not fit.
        for partition in context.engine.all { partition.retention.deleteAhead() }
        context.replication.checkpoint(context.engine.all.filter(\.hasFilesToRemove).map(\.group), always: true)
        let groups = Dictionary(grouping: context.replication.groups) { context.engine.partition($0)?.leader }
        for leader in context.liveCluster.living {
            guard let led = groups[leader] else { continue }
            context.gateway.runtime.ask(for: Self.timeout) {
                context.peerClient.send(LogEndsCall(groups: led), to: leader, done: $0)
            } done: { [weak self] response in
                self?.delete(below: (response ?? nil) ?? [])
            }
        }
    }

    private func delete(below ends: [LogEnds]) {
        for end in ends { context.engine.partition(end.group)?.retention.followDeletion(below: end.start) }
        context.replication.checkpoint(ends.map(\.group).filter { context.engine.partition($0)?.hasFilesToRemove == true }, always: true)
    }
}
