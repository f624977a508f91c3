/// Something that is wrong, or soon will be, and what to do about it.
struct Finding: Encodable, Equatable {
    /// In one word, for programs.
    enum Kind: String, Encodable {
        case unknownHost, refused, silent, noRoute, otherProtocol, noKafka
        case certificateNotTrusted, certificateExpired, certificateForOthers, certificateEnds, certificateWanted, tlsFailed
        case advertisedLocally, advertisedWrongly, otherCluster, nodeDown, nodeUnknown, nodesApart
        case lostMajority
        case clockOff, oldServer, notCompacted, notArchived
        case noController, noLeader, underReplicated, noCoordinator, clusterUntold, longTransaction
    }

    var kind: Kind
    /// Whom it is about; nil: no single one.
    var node: Int32?
    var address: String?
    /// A sentence without its full stop.
    var what: String
    /// What to do next; likewise.
    var advice: String
}
