import ClusterHealth
package import Environment
package import GroupCoordinator
import KafkaProtocol
import Synchronization

/// What each core has last found in its Raft groups, and when. Any thread.
package final class CoreHealth: Sendable {
    /// What one core finds in the Raft groups that it drives.
    package struct Findings: Sendable {
        /// Partitions, by name, whose reassignment makes no progress here.
        package var stalledMoves: [String]
        package var stalledRebalances: [StalledRebalance]
        package var groupsWithCostlyExpressions: [String]

        package init(stalledMoves: [String], stalledRebalances: [StalledRebalance] = [], groupsWithCostlyExpressions: [String] = []) {
            self.groupsWithCostlyExpressions = groupsWithCostlyExpressions
            self.stalledRebalances = stalledRebalances
            self.stalledMoves = stalledMoves
        }
    }

    /// How long a reassignment may go without progress before it counts as stuck.
    package static let moveStallMax: Duration = .seconds(120)

    /// A core that has noted no findings for so long is blocked.
    package static let coreSilenceMax: Duration = .seconds(30)

    private let limits: GroupLimits
    private let byCore = Mutex<[Int: (findings: Findings, at: Instant)]>([:])

    init(limits: GroupLimits) { self.limits = limits }

    /// Replaces the core's previous findings.
    package func note(_ findings: Findings, ofCore core: Int, at now: Instant) { byCore.withLock { $0[core] = (findings, now) } }

    func blockedCores(at now: Instant) -> [Int] { byCore.withLock { $0.filter { now - $1.at >= Self.coreSilenceMax }.keys.sorted() } }

    /// In order of core.
    private var findings: [Findings] { byCore.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value.findings) }
}

extension CoreHealth: ProblemSource {
    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        let findings = findings
        var problems: [NodeProblem] = blockedCores(at: inputs.now).map {
            .init(
                .writesStalled,
                "core \($0) has been blocked for \(Self.coreSilenceMax.components.seconds) s, and so have its partitions and clients",
                remedy: "check whether the disk hangs, and restart the node")
        }
        var stalled = PartitionList()
        for name in findings.flatMap(\.stalledMoves) { stalled.add(name) }
        if !stalled.isEmpty {
            let seconds = Self.moveStallMax.components.seconds
            problems.append(
                .init(
                    .moveStuck, "the reassignment of \(stalled) has made no progress for \(seconds) s",
                    remedy:
                        "check the replication throttle and the logs of this node and of the leader, or reassign the partitions to other nodes"
                ))
        }
        problems += rebalanceProblems(findings.flatMap(\.stalledRebalances))
        let costly = findings.flatMap(\.groupsWithCostlyExpressions).map { Name($0) }
        if let first = costly.min() {
            let groups = "group \(first.text.prefix(bytesMax: 200))" + (costly.count > 1 ? " and \(costly.count - 1) more" : "")
            problems.append(
                .init(
                    .limitReached, "a regular expression of \(groups) gets no new topics: matching it takes too many steps",
                    remedy: "subscribe with a simpler expression, or name the topics"))
        }
        return problems
    }

    /// One problem, which names the first few groups.
    private func rebalanceProblems(_ stalled: [StalledRebalance]) -> [NodeProblem] {
        guard !stalled.isEmpty else { return [] }
        var parts = stalled.sorted { Name($0.group) < Name($1.group) }.prefix(3).map { rebalance in
            let cause =
                switch rebalance.cause {
                case .noTarget: "has no target assignment"
                case .notRevoked(let member): "waits for member \(member.prefix(bytesMax: 200)) to revoke partitions"
                case .notReconciled(let member): "waits for member \(member.prefix(bytesMax: 200)) to reach its target"
                case .notReady(let reason): "is not ready (\(reason.prefix(bytesMax: 600)))"
                }
            return "group \(rebalance.group.prefix(bytesMax: 200)) \(cause)"
        }
        if stalled.count > parts.count { parts.append("and \(stalled.count - parts.count) more") }
        let seconds = limits.rebalanceStallMax.components.seconds
        return [
            .init(
                .rebalanceStuck, "a rebalance has stalled for \(seconds) s: \(parts.joined(separator: "; "))",
                remedy: "run `martlet groups describe GROUP`, and restart a consumer that has stopped polling. If the group has no target "
                    + "assignment, look for the cause in this node's log. If it is not ready, correct the topics or ACLs that it lacks")
        ]
    }
}
