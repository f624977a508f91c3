import Environment
import Replication
import Storage

/// Reports the findings of a core's ``ProgressWatch`` as health problems.
final class StallReporter: CoreService {
    private let context: CoreContext
    private var stalls: [ProgressWatch.Stall: [RaftGroupID]] = [:]

    init(_ context: CoreContext) { self.context = context }

    func turn(at now: Instant) -> Instant? {
        let current = context.replication.progress.stalls
        guard !(current.isEmpty && stalls.isEmpty), current != stalls else { return nil }
        for stall in ProgressWatch.Stall.allCases {
            let problem = current[stall].map { describe(stall, in: context.names(of: $0)) }
            if let problem, stalls[stall] == nil { context.environment.log(.warning, problem.text) }
            context.problems.set("stall-\(stall)-\(context.index)", problem)
        }
        stalls = current
        return nil
    }

    private func describe(_ stall: ProgressWatch.Stall, in groups: String) -> NodeProblem {
        let time = "for more than \(context.limits.raft.writeWaitMax.components.seconds) s"
        let disk = "check the node's log, and the space, inodes and quota of its disk; the node resumes by itself"
        return switch stall {
        case .uncommitted:
            NodeProblem(
                .writesStalled, "writes to \(groups) have waited \(time) to reach the disks of a majority of the replicas",
                remedy: "check the disks of these nodes, and the network between them; a restart of this node opens new connections")
        case .unapplied: NodeProblem(.writesStalled, "writes to \(groups) have waited \(time) for this node's disk", remedy: disk)
        case .rejected: NodeProblem(.writesStalled, "writes to \(groups) have been rejected \(time) for lack of disk space", remedy: disk)
        case .follower:
            NodeProblem(.replicaStalled, "committed records of \(groups) have waited \(time) for this node's disk", remedy: disk)
        }
    }
}

extension CoreContext {
    /// Names the first few of this core's Raft groups for an operator, and counts the others.
    func names(of groups: some Collection<RaftGroupID>) -> String {
        let first = groups.sorted().prefix(3).map { group in
            engine.partition(group)?.name
                ?? (group == .metadata ? "the metadata" : "\(group.isPartition ? "Raft group" : "coordinator shard") \(group)")
        }
        return first.joined(separator: ", ") + (groups.count > first.count ? " and \(groups.count - first.count) more" : "")
    }
}
