public import Environment

/// One thing that is wrong with a cluster, and what to do about it.
public struct HealthProblem: Sendable, Equatable {
    /// The name of a problem in JSON and metrics. It is not an enum, because a node of a newer release may report kinds that this one does not know.
    public struct Kind: Sendable, Hashable, CustomStringConvertible {
        public let name: String

        public init(_ name: String) { self.name = name }

        public var description: String { name }

        public static let noController = Kind("no_controller")
        public static let noCoordinator = Kind("no_coordinator")
        public static let noLeader = Kind("no_leader")
        public static let noMajority = Kind("no_majority")
        public static let underReplicated = Kind("under_replicated")
        public static let tooFewVoters = Kind("too_few_voters")
        public static let nodeDown = Kind("node_down")
        public static let nodeUnknown = Kind("node_unknown")
        public static let nodesApart = Kind("nodes_apart")
        public static let staleMetadata = Kind("stale_metadata")
        public static let advertisedWrongly = Kind("advertised_wrongly")
        public static let nodeDrained = Kind("node_drained")
        public static let nodeLeaving = Kind("node_leaving")
        public static let moveStuck = Kind("move_stuck")
        public static let diskFull = Kind("disk_full")
        public static let limitReached = Kind("limit_reached")
        public static let certificateEnds = Kind("certificate_ends")
        public static let notCompacted = Kind("not_compacted")
        public static let notArchived = Kind("not_archived")
        public static let servesNoClient = Kind("serves_no_client")
        public static let aclsNotEnforced = Kind("acls_not_enforced")
        public static let listenerMissing = Kind("listener_missing")
        public static let securityDiffers = Kind("security_differs")
        public static let anonymousSuperUser = Kind("anonymous_super_user")

        /// Whether the node's disk is full, slow or damaged. The cluster cannot rely on such a node while another is stopped.
        public var isDiskProblem: Bool {
            self == Kind.diskFull || name == NodeProblem.Kind.slowDisk.rawValue || name == NodeProblem.Kind.damagedData.rawValue
        }

        /// Every kind that this release can report.
        public static let all: [Kind] =
            [
                noController, noCoordinator, noLeader, noMajority, underReplicated, tooFewVoters, nodeDown, nodeUnknown, nodesApart,
                staleMetadata, advertisedWrongly, nodeDrained, nodeLeaving, moveStuck, diskFull, limitReached, certificateEnds,
                notCompacted, notArchived, servesNoClient, aclsNotEnforced, listenerMissing, securityDiffers, anonymousSuperUser,
            ] + NodeProblem.Kind.allCases.map { Kind($0.rawValue) }
    }

    public enum Severity: String, Sendable, Encodable {
        /// Clients cannot read or write something now.
        case unavailable
        /// The cluster works, but another failure may stop it, or an operation has not finished.
        case degraded
        /// Needs attention, but the cluster tolerates as many failures as its nodes and topics allow. Scripts need not wait for it.
        case warning
    }

    public var kind: Kind
    public var severity: Severity
    /// The node that the problem is about; nil if it is not about a single node.
    public var node: NodeID?
    /// What is wrong, without a full stop.
    public var text: String
    /// What an operator should do, without a full stop.
    public var remedy: String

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

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(kind.name, forKey: .kind)
        try container.encode(severity, forKey: .severity)
        try container.encodeIfPresent(node?.rawValue, forKey: .node)
        try container.encode(text, forKey: .text)
        try container.encode(remedy, forKey: .remedy)
    }
}
