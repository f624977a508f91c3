package import Environment

/// One thing that is wrong with a cluster, and what to do about it.
package struct HealthProblem: Sendable, Equatable {
    /// The name of a problem in JSON and metrics. It is not an enum, because a node of a newer release may report kinds that this one does
    /// not know.
    package struct Kind: Sendable, Hashable, CustomStringConvertible {
        package let name: String

        package init(_ name: String) { self.name = name }

        package var description: String { name }

        package static let noController = Kind("no_controller")
        package static let noCoordinator = Kind("no_coordinator")
        package static let noLeader = Kind("no_leader")
        package static let noMajority = Kind("no_majority")
        package static let underReplicated = Kind("under_replicated")
        package static let tooFewVoters = Kind("too_few_voters")
        package static let nodeDown = Kind("node_down")
        package static let nodeUnknown = Kind("node_unknown")
        package static let nodesApart = Kind("nodes_apart")
        package static let staleMetadata = Kind("stale_metadata")
        package static let advertisedWrongly = Kind("advertised_wrongly")
        package static let nodeDrained = Kind("node_drained")
        package static let nodeLeaving = Kind("node_leaving")
        package static let moveStuck = Kind("move_stuck")
        package static let rebalanceStuck = Kind("rebalance_stuck")
        package static let diskFull = Kind("disk_full")
        package static let limitReached = Kind("limit_reached")
        package static let certificateEnds = Kind("certificate_ends")
        package static let notCompacted = Kind("not_compacted")
        package static let notArchived = Kind("not_archived")
        package static let servesNoClient = Kind("serves_no_client")
        package static let aclsNotEnforced = Kind("acls_not_enforced")
        package static let listenerMissing = Kind("listener_missing")
        package static let listenerWaiting = Kind("listener_waiting")
        package static let securityDiffers = Kind("security_differs")
        package static let anonymousSuperUser = Kind("anonymous_super_user")

        /// Whether the node's disk is full, slow or damaged. The cluster cannot rely on such a node while another is stopped.
        package var isDiskProblem: Bool {
            self == Kind.diskFull || name == NodeProblem.Kind.slowDisk.rawValue || name == NodeProblem.Kind.damagedData.rawValue
        }

        /// Whether the node leaves the archive alone, because it is not its cluster's.
        package var barsArchive: Bool {
            [NodeProblem.Kind.archiveNotOwned, .archiveMisplaced, .archiveAhead].contains { $0.rawValue == name }
        }

        /// Every kind that this release can report.
        package static let all: [Kind] =
            [
                noController, noCoordinator, noLeader, noMajority, underReplicated, tooFewVoters, nodeDown, nodeUnknown, nodesApart,
                staleMetadata, advertisedWrongly, nodeDrained, nodeLeaving, moveStuck, diskFull, limitReached, certificateEnds,
                notCompacted, notArchived, servesNoClient, aclsNotEnforced, listenerMissing, securityDiffers, anonymousSuperUser,
                rebalanceStuck, listenerWaiting,
            ] + NodeProblem.Kind.allCases.map { Kind($0.rawValue) }
    }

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
        try container.encode(kind.name, forKey: .kind)
        try container.encode(severity, forKey: .severity)
        try container.encodeIfPresent(node?.rawValue, forKey: .node)
        try container.encode(text, forKey: .text)
        try container.encode(remedy, forKey: .remedy)
    }
}
