import ClusterHealth
import Environment

extension ClusterReport {
    /// The disk problems of the other nodes, which make it unsafe to stop this one.
    package func reasonsNotToStop(_ node: Int32) -> [String] {
        problems.filter { $0.kind.isDiskProblem && $0.node?.rawValue != node }.map { $0.text.plain() }
    }
}
