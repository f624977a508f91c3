import ClusterHealth
import Environment
import PrometheusText

extension Metric {
    static let healthy = Metric(
        .gauge, "martlet_healthy",
        help: "1 if this node finds no problem in the cluster or in itself. The minimum over all nodes is 1 when all is well.")
    static let healthProblems = Metric(
        .gauge, "martlet_health_problems", "kind", "severity", "affected_node",
        help: "Problems that this node finds. A series exists only while its problem does. affected_node is empty for the whole cluster.")

    static let health = [healthy, healthProblems]
}

extension MetricsText {
    mutating func write(_ verdict: HealthVerdict) {
        begin(.healthy)
        add(verdict.isWell ? 1 : 0)
        var counts: [[String]: Int] = [:]
        for problem in verdict.problems {
            counts[[problem.kind.rawValue, problem.severity.rawValue, problem.node.map { "\($0)" } ?? ""], default: 0] += 1
        }
        begin(.healthProblems)
        for (labels, count) in counts.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            add(count, labels[0], labels[1], labels[2])
        }
    }
}
