import Environment
import Journal
import Raft
import Replication
import Storage

/// Keeps a core's partitions closed that cannot be opened, and reports them and its ``HaltedReplicas``. The node serves all others.
/// ``LostManifests`` reports the closed replicas that it may repair.
final class OfflineReplicas: CoreService {
    private let context: CoreContext
    private let journal: Journal
    private let unopened: RecoveredGroups
    private let halted: HaltedReplicas
    private var closed: [RaftGroupID: NodeProblem] = [:]
    private var reportedHalts: [RaftGroupID: ReplicaHalt] = [:]
    /// The replicas that the journal knows to be offline.
    private var marked: Set<RaftGroupID> = []
    private var nextReport = Instant.origin

    private static let reportInterval: Duration = .milliseconds(200)

    init(_ context: CoreContext, journal: Journal, unopened: RecoveredGroups) {
        self.context = context
        self.journal = journal
        self.unopened = unopened
        halted = context.replication.halted
        halted.acceptsLoss = context.configuration.acceptsDataLoss
    }

    /// The replica's files and its Raft state stay as they are until the next start, or until its topic is deleted.
    /// - Parameter remedy: nil if the node does not know how to remove the cause.
    func keepClosed(
        _ group: RaftGroupID, with settings: PartitionSettings, _ journaled: RecoveredGroup, cause: String, remedy: String? = nil
    ) {
        let text = "the replica of partition \(settings.topicName)-\(settings.index) is offline (\(cause))"
        let general =
            "remove the cause and restart this node, or delete the topic. If another replica is healthy, you can also stop this node and "
            + "move \(PartitionHost.directory(of: group)) out of its data directory: it then copies the partition"
        context.environment.log(.error, "\(text): \(remedy ?? general)")
        closed[group] = NodeProblem(.replicaOffline, text, remedy: remedy ?? general)
        unopened.putBack(group, journaled)
        context.replication.closedReplicas[group] = journaled.last
    }

    func turn(at now: Instant) -> Instant? {
        let due = halted.turn(at: now)
        guard due != nil || !marked.isEmpty || !context.replication.closedReplicas.isEmpty else { return nil }
        if now >= nextReport {
            nextReport = now + Self.reportInterval
            report()
        }
        return Instant.earliest(due, nextReport)
    }

    private func report() {
        // Deleting the topic takes the group's Raft state, and removes its files.
        for group in closed.keys where !unopened.contains(group) {
            closed[group] = nil
            context.replication.closedReplicas[group] = nil
        }
        let offline = Set(halted.groups).union(context.replication.closedReplicas.keys)
        for group in offline.symmetricDifference(marked) { journal.setOffline(group, offline.contains(group)) }
        marked = offline
        let problems: [NodeProblem] = describeHalts() + closed.sorted { $0.key < $1.key }.map(\.value)
        var first = problems.first
        if problems.count > 1 { first?.text += ", and so are \(problems.count - 1) more, which the log names" }
        context.problems.set("offline-\(context.index)", first)
    }

    private static func remedy(for halt: ReplicaHalt) -> String {
        guard halt.isCausedByEntry else { return "remove the cause and restart this node" }
        return "the node copies the state from a replica that has applied the entry, so start all nodes. If none can apply it, upgrade, "
            + "or restart the affected nodes with --accept-data-loss to skip the entry"
    }

    /// Logs the new ones.
    private func describeHalts() -> [NodeProblem] {
        let known = exchange(&reportedHalts, with: [:])
        return halted.groups.compactMap { group -> NodeProblem? in
            guard let halt = context.replication.replica(group)?.halt else { return nil }
            let text = "the replica of \(context.names(of: [group])) is offline (entry \(halt.index) cannot be applied: \(halt.reason))"
            let remedy = Self.remedy(for: halt) + (group.isPartition ? ", or delete the topic" : "")
            if known[group] != halt { context.environment.log(.error, "\(text): \(remedy)") }
            reportedHalts[group] = halt
            return NodeProblem(.replicaOffline, text, remedy: remedy)
        }
    }
}
