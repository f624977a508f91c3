import ClusterHealth
import DisplayText
import KafkaClient

/// What an upgrade reports after its last node.
struct UpgradeOutcome {
    let lines: [String]
    /// False if all nodes were restarted and their security settings leave the cluster degraded. After only some nodes, the settings are
    /// expected to differ.
    let isSuccess: Bool

    init(restarted: [Int32], _ observation: UpgradeObservation) {
        let nodes = "restarted nodes \(UpgradeRun.list(restarted))"
        let problems = observation.problems.map { (text: "\($0.text) [\($0.kind)]", remedy: $0.remedy) }
        if problems.isEmpty {
            lines = ["\(nodes); the cluster is healthy"]
        } else {
            lines = ["\(nodes); these problems remain:"] + TextLayout.problems(problems, note: nil)
        }
        let isSecure = observation.securityProblems.values.joined().allSatisfy { HealthProblem.Kind($0.kind).severity == .warning }
        isSuccess = isSecure || restarted.count < observation.nodeCount
    }
}
