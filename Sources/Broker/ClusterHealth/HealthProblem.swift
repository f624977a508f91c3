package import Environment

/// One thing that is wrong with a cluster, and what to do about it.
package struct HealthProblem: Sendable, Equatable {
    package typealias Kind = NodeProblem.Kind

    package var kind: Kind
    package var severity: NodeProblem.Severity
    package var mayStop: NodeProblem.StopRule
    /// The node that the problem is about; nil if it is not about a single node.
    package var node: NodeID?
    /// The nodes that are known to be at fault. For example, these hold the missing replicas.
    package var culprits: [NodeID]
    /// What is wrong, without a full stop.
    package var text: String
    /// What an operator should do, without a full stop.
    package var remedy: String

    /// - Parameter culprits: by default `node`, if the table lets only that node stop.
    init(_ kind: Kind, node: NodeID? = nil, culprits: [NodeID]? = nil, _ text: String, remedy: String) {
        self.kind = kind
        severity = kind.severity
        mayStop = kind.mayStop
        self.node = node
        self.culprits = culprits ?? node.flatMap { kind.mayStop == .affectedNode ? [$0] : nil } ?? []
        self.text = text
        self.remedy = remedy
    }

    /// The mild form of a problem, such as a certificate that has not expired yet. Like every warning, it lets any node stop.
    func asWarning(if isMild: Bool = true) -> HealthProblem {
        guard isMild else { return self }
        var warning = self
        warning.severity = .warning
        warning.mayStop = .anyNode
        return warning
    }

    /// Whether the node must keep running until this problem is fixed.
    package func forbidsStopping(_ node: NodeID) -> Bool {
        switch mayStop {
        case .anyNode: false
        case .affectedNode: culprits != [node]
        case .noNode: true
        }
    }
}

extension [HealthProblem] {
    /// Those that make it unsafe to stop the node.
    package func forbiddingStop(of node: NodeID) -> [HealthProblem] {
        let own = filter { $0.mayStop == .affectedNode && $0.culprits == [node] }.map(\.kind)
        return filter { problem in
            // The replicas of a broken node fall behind, and stopping it may be the remedy. A resumed upgrade restarts such a node too.
            let isConsequence = !own.isEmpty && problem.kind == .underReplicated && problem.culprits.allSatisfy { $0 == node }
            let isShared = problem.kind.needsRestart && own.contains(problem.kind)
            return problem.forbidsStopping(node) && !isConsequence && !isShared
        }
    }
}

extension HealthProblem: Encodable {
    private enum Key: String, CodingKey { case kind, severity, mayStop, node, text, remedy }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(kind.rawValue, forKey: .kind)
        try container.encode(severity, forKey: .severity)
        try container.encode(mayStop, forKey: .mayStop)
        try container.encodeIfPresent(node?.rawValue, forKey: .node)
        try container.encode(text, forKey: .text)
        try container.encode(remedy, forKey: .remedy)
    }
}
