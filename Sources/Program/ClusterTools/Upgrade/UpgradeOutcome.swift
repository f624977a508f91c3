import ClusterHealth
import KafkaClient

/// What an upgrade reports after its last node.
struct UpgradeOutcome {
    private(set) var lines: [String]
    /// False if all nodes were restarted and the cluster is degraded. After only some nodes, their settings are expected to differ.
    private(set) var isSuccess = true

    init(restarted: [Int32], _ observation: UpgradeObservation) {
        let nodes = "restarted nodes \(UpgradeRun.list(restarted))"
        let isHealthy = observation.securityProblems.values.allSatisfy { $0.isEmpty }
        lines = [isHealthy ? "\(nodes); the cluster is healthy" : "\(nodes); the security settings need attention:"]
        for (node, problems) in observation.securityProblems.sorted(by: { $0.key < $1.key }) {
            for problem in problems {
                lines.append("  node \(node): \(problem.text)")
                lines.append("    -> \(problem.remedy)")
                let kind = HealthProblem.Kind(problem.kind)
                let isDegraded = kind == .aclsNotEnforced || kind == .servesNoClient
                if isDegraded, restarted.count >= observation.nodeCount { isSuccess = false }
            }
        }
    }
}
