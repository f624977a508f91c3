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
    // Where each member, topic and cohort continues to look for a chain. What lies before has led nowhere in this search. A
    // member goes through its holdings from the newest down.
    private var nextPartitions: [Int]
    private var nextCohorts: [Int]
    private var nextMembers: [Int]
    private var reachedTopics: [Int] = []
    /// The givers of the chain that is being built. Each gives the partition that `nextPartitions` has for it.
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
        holdings = Holdings(group, previousOwners: previousOwners)
        topicDistances = Array(repeating: Self.none, count: group.cohortsOfTopic.count)
        cohortDistances = Array(repeating: Self.none, count: group.membersOfCohort.count)
        memberDistances = Array(repeating: Self.none, count: group.memberCount)
        nextCohorts = topicDistances
        nextMembers = cohortDistances
        nextPartitions = memberDistances

        // A member gives up first what it got last: partitions that are new to it, then those from other racks.
        var remote: [Int] = []
        for (partition, owner) in previousOwners.enumerated() where owner != Self.none {
            if racks?.isLocal(partition, to: owner) == false { remote.append(partition) } else { give(partition, to: owner) }
        }
        for partition in remote { give(partition, to: previousOwners[partition]) }
        placeUnowned()
    }

    private mutating func give(_ partition: Int, to member: Int) {
        holdings.give(Holdings.Held(partition: Int32(partition), topic: group.topicOfPartition[partition]), to: member)
    }

    /// Gives each partition without an owner to the least loaded of a few subscribers. Any would do, but this leaves less to balance.
    private mutating func placeUnowned() {
        var turns = [Int](repeating: 0, count: group.membersOfCohort.count)
        var turn = 0
        for partition in previousOwners.indices where previousOwners[partition] == Self.none {
            let cohorts = group.cohortsOfTopic.positions(of: Int(group.topicOfPartition[partition]))
            var best = Self.none
            for _ in 0..<min(4, cohorts.count) {
                turn += 1
                let cohort = group.cohortsOfTopic.item(at: cohorts.lowerBound + turn % cohorts.count)
                let members = group.membersOfCohort.positions(of: cohort)
                let member = group.membersOfCohort.item(at: members.lowerBound + turns[cohort] % members.count)
                if best == Self.none || holdings.loads[member] < holdings.loads[best] { best = member }
            }
            turns[group.cohortOfMember[best]] += 1
            give(partition, to: best)
        }
    }

    private mutating func balance() {
        var regions = [Array(0..<group.memberCount)]
        while let region = regions.popLast() {
            let loads = region.map { holdings.loads[$0] }
            guard let least = loads.min(), let most = loads.max(), most - least > 1 else { continue }
            let level = max(least + 1, loads.reduce(0, +) / loads.count)
            regions += raise(region, to: level)
            for member in region { cohortDistances[group.cohortOfMember[member]] = Self.outside }
        }
    }

    /// Moves partitions from members above the level to members below it, until no chain is left.
    /// - Returns: The regions that remain to be balanced.
    private mutating func raise(_ region: [Int], to level: Int) -> [[Int]] {
        var donors = region
        while region.contains(where: { holdings.loads[$0] < level }) {
            donors = donors.filter { holdings.loads[$0] > level }
            guard search(from: donors, in: region, forLoadBelow: level) else {
                // The members that the remaining donors reach have at least `level` partitions, and the others at most that many. No
                // chain between the two sets can improve the balance.
                return [region.filter { memberDistances[$0] == Self.none }, region.filter { memberDistances[$0] != Self.none }]
            }
            drain(donors, to: level)
        }
        return [region]
    }

    /// The distance of cohorts in other regions, which keeps a search out of them.
    private static let outside = Int.max

    /// Measures the distances from the donors, breadth first.
    /// - Returns: Whether a chain leads to a member with fewer than `level` partitions.
    private mutating func search(from donors: [Int], in region: [Int], forLoadBelow level: Int) -> Bool {
        for member in region {
            memberDistances[member] = Self.none
            cohortDistances[group.cohortOfMember[member]] = Self.none
        }
        for topic in reachedTopics { topicDistances[topic] = Self.none }
        reachedTopics.removeAll(keepingCapacity: true)
        for donor in donors { memberDistances[donor] = 0 }
        var queue = donors
        var visited = 0
        while visited < queue.count {
            let member = queue[visited]
            visited += 1
            // Once all members are reached, the most distant ones have nobody to pass a partition to. They are usually the majority.
            if queue.count == region.count, memberDistances[member] == memberDistances[queue[queue.count - 1]] { break }
            for index in (0..<holdings.loads[member]).reversed() {
                let topic = Int(holdings[member, index].topic)
                if topicDistances[topic] == Self.none { reach(topic, at: memberDistances[member] + 1, &queue, of: region.count) }
            }
        }
        for member in queue { nextPartitions[member] = holdings.loads[member] - 1 }
        return queue.contains { holdings.loads[$0] < level }
    }

    private mutating func reach(_ topic: Int, at distance: Int, _ queue: inout [Int], of memberCount: Int) {
        let cohorts = group.cohortsOfTopic.positions(of: topic)
        topicDistances[topic] = distance
        nextCohorts[topic] = cohorts.lowerBound
        reachedTopics.append(topic)
        guard queue.count < memberCount else { return }
        for position in cohorts {
            let cohort = group.cohortsOfTopic.item(at: position)
            guard cohortDistances[cohort] == Self.none else { continue }
            let members = group.membersOfCohort.positions(of: cohort)
            cohortDistances[cohort] = distance
            nextMembers[cohort] = members.lowerBound
            for position in members {
                let member = group.membersOfCohort.item(at: position)
                guard memberDistances[member] == Self.none else { continue }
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
            for donor in active where previousOwners[Int(holdings[donor, load - 1].partition)] != donor {
                moveAlongChain(from: donor, toLoadBelow: level)
            }
            for donor in active where holdings.loads[donor] == load { moveAlongChain(from: donor, toLoadBelow: level) }
            active.removeAll { holdings.loads[$0] == load }
        }
    }

    /// Follows increasing distances, depth first. Changes nothing if no such chain is left.
    private mutating func moveAlongChain(from donor: Int, toLoadBelow level: Int) {
        var member = donor
        while holdings.loads[member] >= level {
            if let taker = nextTaker(from: member) {
                chain.append(member)
                member = taker
            } else {
                guard let giver = chain.popLast() else { return }
                nextMembers[group.cohortOfMember[member]] += 1
                member = giver
            }
        }
        while let giver = chain.popLast() {
            let held = holdings.take(nextPartitions[giver], from: giver)
            holdings.give(held, to: member)
            nextPartitions[giver] -= 1
            member = giver
        }
    }

    /// A member one step further from the donors that subscribes to `nextPartitions[giver]`, which this advances as needed.
    private mutating func nextTaker(from giver: Int) -> Int? {
        let distance = memberDistances[giver] + 1
        while nextPartitions[giver] >= 0 {
            let topic = Int(holdings[giver, nextPartitions[giver]].topic)
            while topicDistances[topic] == distance, nextCohorts[topic] < group.cohortsOfTopic.positions(of: topic).upperBound {
                let cohort = group.cohortsOfTopic.item(at: nextCohorts[topic])
                while cohortDistances[cohort] == distance, nextMembers[cohort] < group.membersOfCohort.positions(of: cohort).upperBound {
                    let member = group.membersOfCohort.item(at: nextMembers[cohort])
                    if memberDistances[member] == distance { return member }
                    nextMembers[cohort] += 1
                }
                nextCohorts[topic] += 1
            }
            nextPartitions[giver] -= 1
        }
        return nil
    }
}
