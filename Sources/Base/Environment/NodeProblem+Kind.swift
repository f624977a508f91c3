extension NodeProblem {
    package enum Severity: String, Sendable, Encodable {
        /// Clients cannot read or write something now.
        case unavailable
        /// The cluster works, but another failure may stop it, or one of its operations has not finished.
        case degraded
        /// Needs attention, but the cluster tolerates as many failures as its nodes and topics allow. Scripts need not wait for it.
        case warning
    }

    /// Which node may be stopped for maintenance while a problem lasts.
    package enum StopRule: String, Sendable, Encodable {
        /// The problem costs no redundancy, or a rolling restart is its remedy.
        case anyNode = "any"
        /// The cluster cannot rely on the node that has the problem, so it needs all the others.
        case affectedNode = "affected"
        case noNode = "none"
    }

    /// A row of a ProblemTable.swift. It is not an enum, because a node of a newer release may report kinds that this one does
    /// not know.
    package struct Kind: Sendable, Hashable, CustomStringConvertible {
        private static let byCode = Dictionary(uniqueKeysWithValues: all.map { ($0.rawValue, $0) })

        /// The code in messages, JSON and metrics.
        package let rawValue: String
        package let severity: Severity
        package let mayStop: StopRule

        package init(_ code: String, _ severity: Severity, mayStop: StopRule) {
            rawValue = code
            self.severity = severity
            self.mayStop = mayStop
        }

        /// Looks up a code that a node has reported. An unknown problem may cost redundancy, so it keeps the other nodes from stopping.
        package init(_ code: String) { self = Self.byCode[code] ?? Kind(code, .degraded, mayStop: .affectedNode) }

        package var description: String { rawValue }

        /// Whether the node's replicas keep working, and a restart with other settings may be the remedy. Such a problem often strikes all
        /// nodes, which must then be able to take turns: it does not keep another node with the same problem from stopping.
        package var needsRestart: Bool { self == .servesNoClient || self == .tokenKeysMissing }

        /// Whether the node leaves the archive alone, because it is not its cluster's.
        package var barsArchive: Bool {
            [Kind.archiveNotOwned, .archiveMisplaced, .archiveAhead].contains(self)
        }
    }
}
