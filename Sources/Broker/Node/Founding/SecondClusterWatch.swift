package import Environment

/// Reports a node of another cluster that takes this node for its peer. One of the two clusters was probably bootstrapped by mistake, by
/// empty nodes that could not reach a node with data. Runs on the home core.
final class SecondClusterWatch: CoreService {
    /// The problem ends this long after the last attempt to connect.
    private static let memory: Duration = .seconds(5)
    private static let key = "second-cluster"
    private let node: Node
    private var end: Instant?

    init(_ node: Node) { self.node = node }

    fileprivate func note(_ stranger: NodeID) {
        end = node.environment.clock.now + Self.memory
        let remedy =
            "if that node has the data that you need, restart this cluster's nodes with empty data directories and --join-only; "
            + "otherwise stop that node, or empty its data directory"
        node.problems.set(Self.key, NodeProblem(.secondCluster, "node \(stranger) of another cluster tries to connect", remedy: remedy))
    }

    func turn(at now: Instant) -> Instant? {
        guard let due = end, due <= now else { return end }
        node.problems.set(Self.key, nil)
        end = nil
        return nil
    }
}

extension Node {
    /// A node of another cluster has tried to connect. Any thread.
    package func rejected(_ stranger: NodeID) { inboxes[home].post { $0.secondCluster?.note(stranger) } }
}
