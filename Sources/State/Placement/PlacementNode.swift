package import Environment

/// A node as the planner sees it.
package struct PlacementNode: Sendable, Equatable {
    package enum Fate: Sendable, Equatable {
        case stays
        /// It is being decommissioned. Without the operator's consent, its replicas wait for a node that keeps their racks apart.
        case leaves(acceptsFewerRacks: Bool)
        /// It has been down for so long that its replicas are replaced.
        case dead
    }

    package var id: NodeID
    package var rack: String?
    package var isUp = true
    package var fate = Fate.stays
    /// It keeps its replicas, and gets no new ones (KIP-1066).
    package var isCordoned = false
    /// False if the clients of some listener cannot use it, so that it should not lead.
    package var servesAllClients = true
    /// The first partition that was created after the node had joined.
    package var firstGroup = RaftGroupID.firstPartition
    /// Nil if it is unknown. Everything is then assumed to fit.
    package var disk: DiskSpace?

    package init(_ id: NodeID, rack: String? = nil) {
        self.id = id
        self.rack = rack
    }

    package var acceptsReplicas: Bool { fate == .stays && !isCordoned }
}

/// A node's disk. How full it is counts only the space that the node can use, because other programs may share the volume.
package struct DiskSpace: Sendable, Equatable {
    /// From this share on, a disk is reported, and balancing moves replicas off it.
    package static let fillingShare = 0.8
    /// From this share on, moves to the disk are cancelled.
    private static let nearlyFullShare = 0.95
    /// A volume with less than this share free is filling, whatever has filled it. With half as much, it is nearly full.
    private static let volumeShareMin = 0.02

    /// The size of the volume. It decides the node's share of the replicas.
    package var volumeBytes: Int64
    /// The size of the node's replicas.
    package var storedBytes: Int64
    /// What the node can still write before it rejects records.
    package var roomBytes: Int64

    package init(volumeBytes: Int64, storedBytes: Int64, roomBytes: Int64) {
        self.volumeBytes = volumeBytes
        self.storedBytes = storedBytes
        self.roomBytes = roomBytes
    }

    var usableBytes: Double { Double(storedBytes) + Double(roomBytes) }

    package var isFilling: Bool {
        Double(storedBytes) >= usableBytes * Self.fillingShare || Double(roomBytes) < Double(volumeBytes) * Self.volumeShareMin
    }

    package var isNearlyFull: Bool {
        Double(storedBytes) >= usableBytes * Self.nearlyFullShare || Double(roomBytes) < Double(volumeBytes) * Self.volumeShareMin / 2
    }
}
