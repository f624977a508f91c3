import Environment
import Gateway
import Journal
import PeerCalls
import Raft
import Replication
import Storage

/// Keeps a core's partitions closed that cannot be opened, and reports them and its ``HaltedReplicas``. The node serves all others.
/// ``LostManifests`` reports the closed replicas that it may repair.
final class OfflineReplicas: CoreService {
    private typealias Finding = (name: String, problem: NodeProblem)

    private let context: CoreContext
    private let journal: Journal
    private let unopened: RecoveredGroups
    private let halted: HaltedReplicas
    private var closed: [RaftGroupID: Finding] = [:]
    private var reportedHalts: [RaftGroupID: ReplicaHalt] = [:]
    /// The replicas that the journal knows to be offline.
    private var marked: Set<RaftGroupID> = []
    private var nextReport = Instant.origin
    private var nextDisclaimer: Instant

    private static let reportInterval: Duration = .milliseconds(200)
    private static let disclaimerInterval: Duration = .seconds(3)

    init(_ context: CoreContext, journal: Journal, unopened: RecoveredGroups) {
        self.context = context
        self.journal = journal
        self.unopened = unopened
        nextDisclaimer = context.environment.clock.now + Self.disclaimerInterval
        halted = context.replication.halted
        halted.acceptsLoss = context.configuration.acceptsDataLoss
    }

    /// The replica's files and its Raft state stay as they are until the next start, or until its topic is deleted.
    /// - Parameter remedy: nil if the node does not know how to remove the cause.
    func keepClosed(
        _ group: RaftGroupID, with settings: PartitionSettings, _ journaled: RecoveredGroup, cause: String, remedy: String? = nil
    ) {
        let name = "partition \(settings.topicName)-\(settings.index)"
        let text = "the replica of \(name) is offline (\(cause))"
        let general =
            "remove the cause and restart this node, or delete the topic. If another replica is healthy, you can also stop this node and "
            + "move \(PartitionHost.directory(of: group)) out of its data directory: it then copies the partition"
        context.environment.log(.error, "\(text): \(remedy ?? general)")
        closed[group] = (name, NodeProblem(.replicaOffline, text, remedy: remedy ?? general))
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
        if now >= nextDisclaimer {
            nextDisclaimer = now + Self.disclaimerInterval
            disclaimLeaderships()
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
        let findings: [Finding] = describeHalts() + closed.sorted { $0.key < $1.key }.map(\.value)
        var first = findings.first?.problem
        first?.text += Self.mention(findings.dropFirst().map(\.name))
        context.problems.set("offline-\(context.index)", first)
    }

    /// Continues the description of one offline replica with the names of others.
    static func mention(_ others: [String]) -> String {
        guard !others.isEmpty else { return "" }
        let named = others.prefix(10)
        let rest = others.count > named.count ? " and \(others.count - named.count) more, which the log names" : ""
        return "; also offline: " + named.joined(separator: ", ") + rest
    }

    /// A partition without a successor keeps its last leader in the other nodes' tables. This call makes them forget it.
    private func disclaimLeaderships() {
        let call = ReplicaHistoriesCall(sender: context.voter, groups: context.replication.closedReplicas.keys.sorted())
        guard !call.groups.isEmpty else { return }
        for node in context.liveCluster.living {
            let stopWaiting = context.peerClient.send(call, to: node) { _ in }
            stopWaiting()
        }
    }

    private static func remedy(for halt: ReplicaHalt) -> String {
        if halt.awaitsCheckpoint {
            return "remove the cause, or restart this node if a file is missing. The journal keeps the acknowledged data, and the replica "
                + "resumes when a checkpoint succeeds"
        }
        guard halt.isCausedByEntry else { return "remove the cause and restart this node" }
        return "the node copies the state from a replica that has applied the entry, so start all nodes. If none can apply it, upgrade, "
            + "or restart the affected nodes with --accept-data-loss to skip the entry"
    }

    /// Logs the new ones.
    private func describeHalts() -> [Finding] {
        let known = exchange(&reportedHalts, with: [:])
        return halted.groups.compactMap { group -> Finding? in
            guard let halt = context.replication.replica(group)?.halt else { return nil }
            let name = context.names(of: [group])
            let cause = halt.awaitsCheckpoint ? "its checkpoints keep failing" : "entry \(halt.index) cannot be applied"
            let text = "the replica of \(name) is offline (\(cause): \(halt.reason))"
            let remedy = Self.remedy(for: halt) + (group.isPartition ? ", or delete the topic" : "")
            if known[group] != halt { context.environment.log(.error, "\(text): \(remedy)") }
            reportedHalts[group] = halt
            return (name, NodeProblem(.replicaOffline, text, remedy: remedy))
        }
    }
}
