package import Environment

/// The assessment of a cluster's health. `martlet cluster status`, `drain` and `upgrade`, the doctor, the console and the metrics use it.
///
/// It is a pure function of the facts. docs/reference/problems.md describes each problem.
package struct HealthVerdict: Sendable, Equatable {
    /// Causes come before their effects: first the nodes, then the Raft groups that depend on them.
    package let problems: [HealthProblem]
    /// Nil if the facts lack the voters.
    package let survival: Survival?
    /// For each node whose stop would end the writes of a topic with several replicas, the first such topic. No waiting changes that.
    package let neededNodes: [NodeID: String]

    package init(_ facts: HealthFacts) {
        let down = facts.downNodes
        let survivalRules = SurvivalRules(facts, down: down)
        let replicationRules = ReplicationRules(facts, down: down)
        problems = NodeRules(facts: facts, down: down).problems + replicationRules.problems + survivalRules.problems
        neededNodes = replicationRules.neededNodes
        survival = survivalRules.survival
    }

    /// Whether the cluster is healthy: it would survive the loss of any one node as configured, and nothing is stuck.
    package var isWell: Bool { problems.isEmpty }

    /// Whether there are only warnings. The exit status of `martlet cluster status` follows this.
    package var hasOnlyWarnings: Bool { problems.allSatisfy { $0.severity == .warning } }

    /// The problems that keep at least one node from stopping.
    package var blockers: [HealthProblem] { problems.filter { $0.mayStop != .anyNode } }
}
