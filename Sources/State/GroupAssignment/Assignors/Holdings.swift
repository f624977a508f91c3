/// The partitions that each member has so far. A member's partitions lie side by side, the newest last, because the searches of
/// `UniformAssignor` would otherwise mostly wait for memory.
struct Holdings {
    struct Held {
        var partition: Int32
        var topic: Int32
    }

    private var slots: [Held] = []
    /// Each member's part of `slots`. It begins with the member's partitions, and the rest is free.
    private var parts: [Range<Int>] = []
    private(set) var loads: [Int]

    private static let free = Held(partition: 0, topic: 0)

    init(_ group: IndexedGroup, previousOwners: [Int]) {
        loads = Array(repeating: 0, count: group.memberCount)
        var previousLoads = loads
        for owner in previousOwners where owner != IndexedGroup.none { previousLoads[owner] += 1 }
        let roomy = group.partitionCount / max(1, group.memberCount) * 5 / 4 + 1
        var end = 0
        for load in previousLoads {
            parts.append(end..<end + max(load, roomy))
            end += max(load, roomy)
        }
        slots = Array(repeating: Self.free, count: end)
    }

    /// The owner of each partition. All must have one.
    var owners: [Int] {
        var owners = [Int](repeating: IndexedGroup.none, count: loads.reduce(0, +))
        for (member, load) in loads.enumerated() {
            for index in 0..<load { owners[Int(self[member, index].partition)] = member }
        }
        return owners
    }

    /// - Parameter index: Less than the member's load.
    subscript(member: Int, index: Int) -> Held { slots[parts[member].lowerBound + index] }

    mutating func give(_ held: Held, to member: Int) {
        if loads[member] == parts[member].count {
            let former = parts[member]
            let start = slots.count
            slots += repeatElement(Self.free, count: 2 * former.count)
            for (index, slot) in former.enumerated() { slots[start + index] = slots[slot] }
            parts[member] = start..<slots.count
        }
        slots[parts[member].lowerBound + loads[member]] = held
        loads[member] += 1
    }

    /// Removes one of a member's partitions. Its newest partition fills the gap.
    mutating func take(_ index: Int, from member: Int) -> Held {
        let held = self[member, index]
        loads[member] -= 1
        slots[parts[member].lowerBound + index] = self[member, loads[member]]
        return held
    }
}
