import Environment

/// The assessment of a cluster's health. `martlet cluster status`, `martlet doctor`, the console and the metrics all use it.
///
/// It is a pure function of the facts. docs/reference/problems.md describes each problem.
package struct HealthVerdict: Sendable, Equatable {
    /// Causes come before their effects: first the nodes, then the Raft groups that depend on them.
    package let problems: [HealthProblem]

    package init(_ facts: HealthFacts) {
        let down = facts.downNodes
        problems = NodeRules(facts: facts, down: down).problems + ReplicationRules(facts, down: down).problems
    }

    /// Whether the cluster is healthy: it would survive the loss of any one node as configured, and nothing is stuck.
    package var isWell: Bool { problems.isEmpty }

    /// Whether there are only warnings, so that a script may go on to stop the next node.
    package var hasOnlyWarnings: Bool { problems.allSatisfy { $0.severity == .warning } }
}
