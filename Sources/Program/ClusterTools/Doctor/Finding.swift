import ClusterHealth

/// Something that is wrong, or soon will be, and what to do about it.
package struct Finding: Encodable, Equatable {
    /// A stable one-word name, for JSON output.
    package enum Kind: Equatable {
        case unknownHost, refused, silent, noRoute, otherProtocol, noKafka
        case certificateNotTrusted, certificateExpired, certificateForOthers, certificateEnds, certificateWanted, tlsFailed
        case advertisedLocally, advertisedWrongly, sharedAddress, otherCluster, nodeDown, nodeUnknown, nodesApart
        case lostMajority
        case clockOff, oldServer, notCompacted, notArchived
        case noController, noLeader, underReplicated, noCoordinator, clusterUntold, longTransaction

        case authenticationFailed
        /// Any other kind of the health verdict, in camel case.
        case other(String)
    }

    var kind: Kind
    /// The node concerned; nil if there is no single one.
    var node: Int32?
    var address: String?
    /// A sentence without its full stop.
    var what: String
    /// What to do next, also without a full stop.
    var advice: String

    /// What is wrong, followed by its code if it is a problem of the health verdict.
    var headline: String { HealthProblem.Kind.all.first { Kind($0) == kind }.map { "\(what) [\($0)]" } ?? what }
}

extension Finding.Kind: Encodable {
    /// The verdict's `node_down` is `nodeDown` here, because the doctor's names were released first.
    init(_ kind: HealthProblem.Kind) {
        let words = kind.rawValue.split(separator: "_")
        let name = words.prefix(1).joined() + words.dropFirst().map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined()
        let shared: [Self] = [
            .advertisedWrongly, .nodeDown, .nodeUnknown, .nodesApart, .certificateEnds, .notCompacted, .notArchived, .noController,
            .noLeader, .underReplicated, .noCoordinator,
        ]
        self = shared.first { $0.name == name } ?? .other(name)
    }

    var name: String { if case .other(let name) = self { name } else { "\(self)" } }

    package func encode(to encoder: any Encoder) throws { try name.encode(to: encoder) }
}
