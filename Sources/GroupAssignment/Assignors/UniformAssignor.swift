/// The `uniform` assignor. It starts from the previous assignment and moves partitions along *chains*: a member gives a partition to a
/// subscriber of its topic, which may pass another one on, and so forth. The result is balanced: no chain leads from a member to one
/// with at least two partitions fewer. See the module's README for the algorithm.
struct UniformAssignor {
    private static let none = IndexedGroup.none

    private let group: IndexedGroup
    private let previousOwners: [Int]
    private var holdings: Holdings

    // The state of one search. A distance is the number of moves from the nearest donor, and `none` for what has not been reached.
    private var topicDistances: [Int]
    private var cohortDistances: [Int]
    private var memberDistances: [Int]
    // Where each member, topic and cohort continues to look for a chain. What lies before has led nowhere in this search.
    private var nextPartitions: [Int]
    private var nextCohorts: [Int]
    private var nextMembers: [Int]
    private var reachedTopics: [Int] = []
    /// The partitions of the chain that is being built.
    private var chain: [Int] = []

    static func owners(in group: IndexedGroup) -> [Int] {
        let racks = RackPreference(group)
        var assignor = UniformAssignor(group, racks)
        assignor.balance()
        var owners = assignor.holdings.owners
        racks?.improve(&owners, in: group)
        return owners
    }

    private init(_ group: IndexedGroup, _ racks: RackPreference?) {
        self.group = group
        previousOwners = group.previousOwners()
        holdings = Holdings(group)
        topicDistances = Array(repeating: Self.none, count: group.cohortsOfTopic.count)
        cohortDistances = Array(repeating: Self.none, count: group.membersOfCohort.count)
        memberDistances = Array(repeating: Self.none, count: group.memberCount)
        (nextCohorts, nextMembers, nextPartitions) = (topicDistances, cohortDistances, memberDistances)

        // A member gives up first what it got last: partitions that are new to it, then those from other racks.
        var remote: [Int] = []
        for (partition, owner) in previousOwners.enumerated() where owner != Self.none {
            if racks?.isLocal(partition, to: owner) == false { remote.append(partition) } else { holdings.give(partition, to: owner) }
        }
        for partition in remote { holdings.give(partition, to: previousOwners[partition]) }
        placeUnowned()
    }

    /// Gives each partition without an owner to the least loaded of a few subscribers. Any would do, but this leaves less to balance.
    private mutating func placeUnowned() {
        var turns = [Int](repeating: 0, count: group.membersOfCohort.count)
        var turn = 0
        for partition in previousOwners.indices where previousOwners[partition] == Self.none {
            let topic = holdings.topic(of: partition)
            var best = Self.none
            for _ in 0..<min(4, group.cohortsOfTopic[topic].count) {
                turn += 1
                let cohort = Int(group.cohortsOfTopic[topic][turn % group.cohortsOfTopic[topic].count])
                let member = group.membersOfCohort[cohort][turns[cohort] % group.membersOfCohort[cohort].count]
                if best == Self.none || holdings.loads[member] < holdings.loads[best] { best = member }
            }
            turns[group.cohortOfMember[best]] += 1
            holdings.give(partition, to: best)
        }
    }

    private mutating func balance() {
        var regions = [Array(0..<group.memberCount)]
        while let region = regions.popLast() {
            let loads = region.map { holdings.loads[$0] }
            guard let least = loads.min(), let most = loads.max(), most - least > 1 else { continue }
            let level = max(least + 1, loads.reduce(0, +) / loads.count)
            var donors = region
            while true {
                donors = donors.filter { holdings.loads[$0] > level }
                guard search(from: donors, in: region, forLoadBelow: level) else { break }
                drain(donors, to: level)
            }
            // The members that the remaining donors reach have at least `level` partitions, and the others at most that many. No chain
            // between the two sets can improve the balance.
            regions.append(region.filter { memberDistances[$0] == Self.none })
            regions.append(region.filter { memberDistances[$0] != Self.none })
            for member in region { cohortDistances[group.cohortOfMember[member]] = Self.outside }
        }
    }

    /// The distance of cohorts in other regions, which keeps a search out of them.
    private static let outside = Int.max

    /// Measures the distances from the donors, breadth first.
    /// - Returns: Whether a chain leads to a member with fewer than `level` partitions.
    private mutating func search(from donors: [Int], in region: [Int], forLoadBelow level: Int) -> Bool {
        for member in region { (memberDistances[member], cohortDistances[group.cohortOfMember[member]]) = (Self.none, Self.none) }
        for topic in reachedTopics { topicDistances[topic] = Self.none }
        reachedTopics.removeAll(keepingCapacity: true)
        for donor in donors { memberDistances[donor] = 0 }
        var (queue, visited) = (donors, 0)
        while visited < queue.count {
            let member = queue[visited]
            visited += 1
            var partition = holdings.newest[member]
            while partition != Self.none {
                let topic = holdings.topic(of: partition)
                if topicDistances[topic] == Self.none { reach(topic, at: memberDistances[member] + 1, &queue) }
                partition = holdings.older(than: partition)
            }
        }
        for member in queue { nextPartitions[member] = holdings.newest[member] }
        return queue.contains { holdings.loads[$0] < level }
    }

    private mutating func reach(_ topic: Int, at distance: Int, _ queue: inout [Int]) {
        (topicDistances[topic], nextCohorts[topic]) = (distance, 0)
        reachedTopics.append(topic)
        for cohort in group.cohortsOfTopic[topic].lazy.map(Int.init) where cohortDistances[cohort] == Self.none {
            (cohortDistances[cohort], nextMembers[cohort]) = (distance, 0)
            for member in group.membersOfCohort[cohort] where memberDistances[member] == Self.none {
                memberDistances[member] = distance
                queue.append(member)
            }
        }
    }

    /// Takes one partition at a time from the most loaded donor, so that no donor gives up what it would have to get back.
    private mutating func drain(_ donors: [Int], to level: Int) {
        var waiting = donors.sorted { holdings.loads[$0] < holdings.loads[$1] }
        var active: [Int] = []
        while let first = active.first ?? waiting.last, case let load = holdings.loads[first], load > level {
            while let next = waiting.last, holdings.loads[next] == load { active.append(waiting.removeLast()) }
            // Passing on a partition that has moved anyway costs nothing, so those who have one go first.
            for donor in active where previousOwners[holdings.newest[donor]] != donor { moveAlongChain(from: donor, toLoadBelow: level) }
            for donor in active where holdings.loads[donor] == load { moveAlongChain(from: donor, toLoadBelow: level) }
            active.removeAll { holdings.loads[$0] == load }
        }
    }

    /// Follows increasing distances, depth first. Changes nothing if no such chain is left.
    private mutating func moveAlongChain(from donor: Int, toLoadBelow level: Int) {
        var member = donor
        while holdings.loads[member] >= level {
            if let taker = nextTaker(from: member) {
                chain.append(nextPartitions[member])
                member = taker
            } else {
                guard let last = chain.popLast() else { return }
                nextMembers[group.cohortOfMember[member]] += 1
                member = holdings.owner(of: last)
            }
        }
        while let partition = chain.popLast() {
            let giver = holdings.owner(of: partition)
            nextPartitions[giver] = holdings.older(than: partition)
            holdings.give(partition, to: member)
            member = giver
        }
    }

    /// A member one step further from the donors that subscribes to `nextPartitions[giver]`, which this advances as needed.
    private mutating func nextTaker(from giver: Int) -> Int? {
        let distance = memberDistances[giver] + 1
        while case let partition = nextPartitions[giver], partition != Self.none {
            let topic = holdings.topic(of: partition)
            while topicDistances[topic] == distance, nextCohorts[topic] < group.cohortsOfTopic[topic].count {
                let cohort = Int(group.cohortsOfTopic[topic][nextCohorts[topic]])
                while cohortDistances[cohort] == distance, nextMembers[cohort] < group.membersOfCohort[cohort].count {
                    let member = group.membersOfCohort[cohort][nextMembers[cohort]]
                    if memberDistances[member] == distance { return member }
                    nextMembers[cohort] += 1
                }
                nextCohorts[topic] += 1
            }
            nextPartitions[giver] = holdings.older(than: partition)
        }
        return nil
    }
}

/// Each member's partitions as a doubly linked list, newest first.
private struct Holdings {
    /// Small and in one place, because the searches visit partitions in no order and mostly wait for memory.
    private struct Link {
        let topic: Int32
        var owner = Int32(IndexedGroup.none)
        var older = Int32(IndexedGroup.none)
        var newer = Int32(IndexedGroup.none)
    }

    private var links: [Link]
    private(set) var loads: [Int]
    private(set) var newest: [Int]

    init(_ group: IndexedGroup) {
        links = group.topicOfPartition.map { Link(topic: $0) }
        loads = Array(repeating: 0, count: group.memberCount)
        newest = Array(repeating: IndexedGroup.none, count: group.memberCount)
    }

    var owners: [Int] { links.map { Int($0.owner) } }

    func owner(of partition: Int) -> Int { Int(links[partition].owner) }

    func topic(of partition: Int) -> Int { Int(links[partition].topic) }

    func older(than partition: Int) -> Int { Int(links[partition].older) }

    mutating func give(_ partition: Int, to member: Int) {
        let link = links[partition]
        if link.owner != IndexedGroup.none {
            if link.newer == IndexedGroup.none {
                newest[Int(link.owner)] = Int(link.older)
            } else {
                links[Int(link.newer)].older = link.older
            }
            if link.older != IndexedGroup.none { links[Int(link.older)].newer = link.newer }
            loads[Int(link.owner)] -= 1
        }
        if newest[member] != IndexedGroup.none { links[newest[member]].newer = Int32(partition) }
        links[partition] = Link(topic: link.topic, owner: Int32(member), older: Int32(newest[member]))
        newest[member] = partition
        loads[member] += 1
    }
}
