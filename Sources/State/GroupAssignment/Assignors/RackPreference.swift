/// Moves partitions to members in a rack that has one of their replicas, without changing the balance. Such a partition is *local*.
struct RackPreference {
    /// Each round can enable further moves in the next. The gain after a few is not worth the time.
    private static let roundsMax = 4

    /// One bit for each member: its rack. No bit if it names none, or one without brokers.
    private let memberRacks: [UInt64]
    /// The racks of each partition's replicas.
    var replicaRacks: [UInt64]

    /// nil if racks make no difference to this group.
    init?(_ group: IndexedGroup) {
        guard !group.input.racks.isEmpty else { return nil }
        let bits = Dictionary(group.input.racks.prefix(64).enumerated().map { ($1, UInt64(1) << $0) }) { first, _ in first }
        memberRacks = group.inputIndexes.map { group.input.members[$0].rack.flatMap { bits[$0] } ?? 0 }
        let used = memberRacks.reduce(0, |)
        guard used != 0 else { return nil }
        replicaRacks = Array(repeating: 0, count: group.partitionCount)
        for (partitions, topic) in zip(group.partitionsOfTopic, group.input.topics) {
            for (partition, racks) in zip(partitions, topic.replicaRacks) { replicaRacks[partition] = racks & used }
        }
    }

    func isLocal(_ partition: Int, to member: Int) -> Bool { replicaRacks[partition] & memberRacks[member] != 0 }

    /// Exchanges partitions among members with the same subscription, and among the subscribers of each topic.
    func improve(_ owners: inout [Int], in group: IndexedGroup) {
        var remote = owners.indices.count { !isLocal($0, to: owners[$0]) }
        for _ in 0..<Self.roundsMax where remote > 0 {
            var partitionsOfCohort = [[Int]](repeating: [], count: group.membersOfCohort.count)
            for (partition, owner) in owners.enumerated()
            where group.membersOfCohort.positions(of: group.cohortOfMember[owner]).count > 1 {
                partitionsOfCohort[group.cohortOfMember[owner]].append(partition)
            }
            for partitions in partitionsOfCohort { exchange(partitions, &owners) }
            var loads = group.loads(of: owners)
            for (partitions, members) in zip(partitionsOfCohort, group.membersOfCohort) where !partitions.isEmpty {
                handOver(partitions, among: members.map(Int.init), &owners, &loads)
            }
            for (partitions, cohorts) in zip(group.partitionsOfTopic, group.cohortsOfTopic) where cohorts.count > 1 {
                exchange(Array(partitions), &owners)
            }
            let before = remote
            remote = owners.indices.count { !isLocal($0, to: owners[$0]) }
            if remote == before { return }
        }
    }

    /// Where loads differ by one, it does not matter to the balance which members have the extra partitions.
    private func handOver(_ partitions: [Int], among members: [Int], _ owners: inout [Int], _ loads: inout [Int]) {
        let least = members.map { loads[$0] }.min() ?? 0
        var takers = [[Int]](repeating: [], count: 64)
        var racks: UInt64 = 0
        for member in members where loads[member] == least && memberRacks[member] != 0 {
            takers[memberRacks[member].trailingZeroBitCount].append(member)
            racks |= memberRacks[member]
        }
        for partition in partitions where replicaRacks[partition] & racks != 0 {
            let giver = owners[partition]
            guard loads[giver] > least, !isLocal(partition, to: giver) else { continue }
            let rack = (replicaRacks[partition] & racks).trailingZeroBitCount
            owners[partition] = takers[rack].removeLast()
            loads[owners[partition]] += 1
            loads[giver] -= 1
            if takers[rack].isEmpty { racks &= ~(1 << rack) }
        }
    }

    /// Permutes the owners of the partitions so that as many as possible are local. Each owner must subscribe to all of them.
    func exchange(_ partitions: [Int], _ owners: inout [Int]) {
        let remote = partitions.filter { !isLocal($0, to: owners[$0]) }
        let racksWithRemote = remote.reduce(0) { $0 | memberRacks[owners[$1]] }
        guard racksWithRemote != 0, partitions.contains(where: { replicaRacks[$0] & racksWithRemote != 0 }) else { return }
        var matching = RackMatching(
            replicaRacks: partitions.map { replicaRacks[$0] }, seatRacks: partitions.map { memberRacks[owners[$0]] })
        let seatOwners = partitions.map { owners[$0] }
        for (partition, seat) in zip(partitions, matching.seats()) { owners[partition] = seatOwners[seat] }
    }
}

/// A maximum matching of partitions to *seats* in their replicas' racks. Partition `i` starts in seat `i`, which stands for its owner.
/// Augmenting paths are searched among the racks, of which there are few.
private struct RackMatching {
    private static let none = IndexedGroup.none

    private let replicaRacks: [UInt64]
    private let seatRacks: [UInt64]
    private let rackCount: Int
    /// The seat of each partition that is local.
    private var matched: [Int]
    /// For each rack, the seats without a local partition.
    private var vacant: [[Int]]
    /// For each pair of racks, partitions that are seated in the first and also local in the second. Entries may be outdated.
    private var movable: [[Int]]
    /// Racks from which no path leads to a vacant seat. Later paths never change that.
    private var exhausted: UInt64 = 0
    /// The state of one search: the racks in the order reached, and for each the partition that would move there and its present rack.
    private var queue: [Int] = []
    private var arrivals: [(partition: Int, from: Int)]

    init(replicaRacks: [UInt64], seatRacks: [UInt64]) {
        let racks = seatRacks.reduce(0, |)
        self.replicaRacks = replicaRacks.map { $0 & racks }
        self.seatRacks = seatRacks
        rackCount = 64 - racks.leadingZeroBitCount
        matched = Array(repeating: Self.none, count: seatRacks.count)
        vacant = Array(repeating: [], count: rackCount)
        movable = Array(repeating: [], count: rackCount * rackCount)
        arrivals = Array(repeating: (Self.none, Self.none), count: rackCount)
        for (index, rack) in seatRacks.enumerated() where rack != 0 {
            if replicaRacks[index] & rack != 0 { place(index, in: index) } else { vacant[rack.trailingZeroBitCount].append(index) }
        }
    }

    /// The seat of each partition. One that cannot be local stays where it is, unless a local partition needs its seat.
    mutating func seats() -> [Int] {
        for partition in matched.indices where matched[partition] == Self.none { augment(from: partition) }
        var isTaken = [Bool](repeating: false, count: matched.count)
        for seat in matched where seat != Self.none { isTaken[seat] = true }
        var spare = matched.indices.filter { !isTaken[$0] && matched[$0] != Self.none }
        return matched.indices.map { matched[$0] != Self.none ? matched[$0] : isTaken[$0] ? spare.removeLast() : $0 }
    }

    private mutating func place(_ partition: Int, in seat: Int) {
        matched[partition] = seat
        var others = replicaRacks[partition] & ~seatRacks[seat]
        while others != 0 {
            movable[seatRacks[seat].trailingZeroBitCount * rackCount + others.trailingZeroBitCount].append(partition)
            others &= others - 1
        }
    }

    private mutating func augment(from partition: Int) {
        guard replicaRacks[partition] & ~exhausted != 0 else { return }
        queue.removeAll(keepingCapacity: true)
        for rack in 0..<rackCount where replicaRacks[partition] & ~exhausted & (1 << rack) != 0 {
            arrivals[rack] = (partition, Self.none)
            if !vacant[rack].isEmpty { return shift(endingIn: rack) }
            queue.append(rack)
        }
        var reached = exhausted | replicaRacks[partition]
        var visited = 0
        while visited < queue.count {
            let rack = queue[visited]
            visited += 1
            for next in 0..<rackCount where reached & (1 << next) == 0 {
                let pair = rack * rackCount + next
                while let last = movable[pair].last, seatRacks[matched[last]] != 1 << rack { movable[pair].removeLast() }
                guard let mover = movable[pair].last else { continue }
                arrivals[next] = (mover, rack)
                if !vacant[next].isEmpty { return shift(endingIn: next) }
                reached |= 1 << next
                queue.append(next)
            }
        }
        exhausted = reached
    }

    /// Moves each partition on the path into the seat that the next one has left.
    private mutating func shift(endingIn last: Int) {
        var rack = last
        var seat = vacant[last].removeLast()
        while rack != Self.none {
            let (partition, from) = arrivals[rack]
            let left = matched[partition]
            place(partition, in: seat)
            rack = from
            seat = left
        }
    }
}
