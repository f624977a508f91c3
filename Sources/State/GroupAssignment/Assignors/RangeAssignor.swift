/// Kafka's `range` assignor: each subscriber of a topic gets a run of its partitions, and the first subscribers get one more.
enum RangeAssignor {
    static func owners(in group: IndexedGroup) -> [Int] {
        var owners = [Int](repeating: IndexedGroup.none, count: group.partitionCount)
        var unassigned = group.partitionsOfTopic
        var subscribersLeft = group.cohortsOfTopic.map { $0.reduce(0) { $0 + group.membersOfCohort.positions(of: Int($1)).count } }
        // A topic leaves its cohort's list when it is used up, so that the members who get nothing of it cost nothing.
        var openTopics = group.topicsOfCohort
        for (member, cohort) in group.cohortOfMember.enumerated() {
            for topic in openTopics[cohort].lazy.map(Int.init) where !unassigned[topic].isEmpty {
                let share = (unassigned[topic].count + subscribersLeft[topic] - 1) / subscribersLeft[topic]
                for partition in unassigned[topic].prefix(share) { owners[partition] = member }
                unassigned[topic].removeFirst(share)
                subscribersLeft[topic] -= 1
            }
            if Int32(member) != group.membersOfCohort[cohort].last { openTopics[cohort].removeAll { unassigned[Int($0)].isEmpty } }
        }
        if let racks = RackPreference(group) { preferRacks(racks, in: group, &owners) }
        return owners
    }

    /// Applications join topics of equal size by partition number. Such partitions therefore move together, and count as local only in
    /// a rack that has a replica of each.
    private static func preferRacks(_ racks: RackPreference, in group: IndexedGroup, _ owners: inout [Int]) {
        struct Division: Hashable {
            let partitionCount: Int
            let cohorts: ArraySlice<Int32>
        }
        var firstTopics: [Division: Range<Int>] = [:]
        var together = racks
        let models = zip(group.partitionsOfTopic, group.cohortsOfTopic).map { partitions, cohorts in
            let division = Division(partitionCount: partitions.count, cohorts: cohorts)
            let model = firstTopics[division] ?? partitions
            firstTopics[division] = model
            for (first, partition) in zip(model, partitions) { together.replicaRacks[first] &= racks.replicaRacks[partition] }
            return model
        }
        for (partitions, model) in zip(group.partitionsOfTopic, models) {
            if model == partitions { together.exchange(Array(partitions), &owners) }
            for (first, partition) in zip(model, partitions) { owners[partition] = owners[first] }
        }
    }
}
