package import Environment

/// One thing that is wrong with a cluster, and what to do about it.
package struct HealthProblem: Sendable, Equatable {
    package typealias Kind = NodeProblem.Kind

    package enum Severity: String, Sendable, Encodable {
        /// Clients cannot read or write something now.
        case unavailable
        /// The cluster works, but another failure may stop it, or an operation has not finished.
        case degraded
        /// Needs attention, but the cluster tolerates as many failures as its nodes and topics allow. Scripts need not wait for it.
        case warning
    }

    package var kind: Kind
    package var severity: Severity
    /// The node that the problem is about; nil if it is not about a single node.
    package var node: NodeID?
    /// What is wrong, without a full stop.
    package var text: String
    /// What an operator should do, without a full stop.
    package var remedy: String

    init(_ kind: Kind, _ severity: Severity, node: NodeID? = nil, _ text: String, remedy: String) {
        self.kind = kind
        self.severity = severity
        self.node = node
        self.text = text
        self.remedy = remedy
    }
}

extension HealthProblem: Encodable {
    private enum Key: String, CodingKey { case kind, severity, node, text, remedy }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(kind.rawValue, forKey: .kind)
        try container.encode(severity, forKey: .severity)
        try container.encodeIfPresent(node?.rawValue, forKey: .node)
        try container.encode(text, forKey: .text)
        try container.encode(remedy, forKey: .remedy)
    }
}
