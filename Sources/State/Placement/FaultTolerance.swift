/// Which failures a Raft group survives with the replicas that a write needs.
package struct FaultTolerance: Sendable, Equatable {
    /// Any nodes, up to this number. Negative if the group has already lost its majority.
    package let nodes: Int
    /// Any one rack. A node without a rack may be in any of them.
    package let survivesRack: Bool

    /// - Parameters:
    ///   - voters: the size of the group.
    ///   - needed: the replicas that a write needs; nil for a majority.
    ///   - racks: the rack of each voter that is working.
    package init<Rack: Equatable>(voters: Int, needed: Int? = nil, working racks: [Rack?]) {
        nodes = racks.count - (needed ?? voters / 2 + 1)
        var unknown = 0
        var largest = 0
        for rack in racks {
            if rack == nil { unknown += 1 } else { largest = max(largest, racks.count { $0 == rack }) }
        }
        survivesRack = largest + unknown <= nodes
    }

    /// Whether it survives everything that the other does.
    package func covers(_ other: FaultTolerance) -> Bool { nodes >= other.nodes && (survivesRack || !other.survivesRack) }
}
