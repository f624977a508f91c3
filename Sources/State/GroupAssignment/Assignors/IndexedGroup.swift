/// An `AssignmentInput` in the form that the assignors work on. Members and partitions are numbered from 0, and members with equal
/// subscriptions form a *cohort*, so that no work is proportional to members times topics.
struct IndexedGroup {
    /// Stands for no member, partition or rack.
    static let none = -1

    let input: AssignmentInput
    /// Each member's index in the input. Static members come first, by instance id, and then the others by member id, as in Kafka.
    let inputIndexes: [Int]
    private(set) var cohortOfMember: [Int] = []
    /// In ascending order, like the next two.
    private(set) var membersOfCohort = FlatLists()
    private(set) var topicsOfCohort: [[Int32]] = []
    private(set) var cohortsOfTopic = FlatLists()
    /// Empty for a topic without subscribers.
    private(set) var partitionsOfTopic: [Range<Int>] = []
    private(set) var topicOfPartition: [Int32] = []

    var memberCount: Int { inputIndexes.count }
    var partitionCount: Int { topicOfPartition.count }

    /// Hashes a subscription in one piece, which is several times faster than topic by topic.
    private struct Subscription: Hashable {
        let topics: [Int32]

        init(_ listed: [Int32]) {
            let isAscending = listed.indices.dropFirst().allSatisfy { listed[$0 - 1] < listed[$0] }
            guard !isAscending else {
                topics = listed
                return
            }
            var distinct: [Int32] = []
            distinct.reserveCapacity(listed.count)
            for topic in listed.sorted() where topic != distinct.last { distinct.append(topic) }
            topics = distinct
        }

        func hash(into hasher: inout Hasher) { topics.withUnsafeBytes { hasher.combine(bytes: $0) } }
    }

    init(_ input: AssignmentInput) {
        self.input = input
        let names = input.members.map { $0.instanceID ?? $0.id }
        // Most comparisons are decided by the first eight bytes, which is much faster than comparing strings.
        let starts = names.map { $0.utf8.prefix(8).enumerated().reduce(UInt64(0)) { $0 | UInt64($1.element) << (56 - 8 * $1.offset) } }
        let byName = names.indices.sorted { starts[$0] != starts[$1] ? starts[$0] < starts[$1] : names[$0] < names[$1] }
        inputIndexes = byName.filter { input.members[$0].instanceID != nil } + byName.filter { input.members[$0].instanceID == nil }
        formCohorts()
        membersOfCohort = FlatLists(inverting: cohortOfMember.lazy.map { CollectionOfOne(Int32($0)) }, count: topicsOfCohort.count)
        cohortsOfTopic = FlatLists(inverting: topicsOfCohort, count: input.topics.count)
        for (topic, cohorts) in cohortsOfTopic.enumerated() {
            let count = cohorts.isEmpty ? 0 : Int(input.topics[topic].partitionCount)
            partitionsOfTopic.append(partitionCount..<partitionCount + count)
            topicOfPartition += repeatElement(Int32(topic), count: count)
        }
    }

    private mutating func formCohorts() {
        var cohortOfEntry = [Int](repeating: Self.none, count: input.subscriptions.count)
        var cohorts: [Subscription: Int] = Dictionary(minimumCapacity: input.subscriptions.count)
        for index in inputIndexes {
            let entry = input.members[index].subscription
            if cohortOfEntry[entry] == Self.none {
                let subscription = Subscription(input.subscriptions[entry])
                // Inserting first hashes a new subscription only once.
                let known = cohorts.updateValue(topicsOfCohort.count, forKey: subscription)
                cohortOfEntry[entry] = known ?? topicsOfCohort.count
                if let known { cohorts[subscription] = known } else { topicsOfCohort.append(subscription.topics) }
            }
            cohortOfMember.append(cohortOfEntry[entry])
        }
    }

    /// The member that had each partition and still subscribes to it, or `none`.
    func previousOwners() -> [Int] {
        var owners = [Int](repeating: Self.none, count: partitionCount)
        var subscribingCohort = [Int](repeating: Self.none, count: input.topics.count)
        for (cohort, members) in membersOfCohort.enumerated() {
            for topic in topicsOfCohort[cohort] { subscribingCohort[Int(topic)] = cohort }
            for member in members.lazy.map(Int.init) {
                for claim in input.members[inputIndexes[member]].previous {
                    let topic = Int(claim.topic)
                    guard subscribingCohort.indices.contains(topic), subscribingCohort[topic] == cohort else { continue }
                    let partition = partitionsOfTopic[topic].lowerBound + Int(claim.partition)
                    if partitionsOfTopic[topic].contains(partition), owners[partition] == Self.none { owners[partition] = member }
                }
            }
        }
        return owners
    }

    func loads(of owners: [Int]) -> [Int] {
        var loads = [Int](repeating: 0, count: memberCount)
        for owner in owners { loads[owner] += 1 }
        return loads
    }

    /// Turns each partition's owner into each input member's partitions.
    func assignments(from owners: [Int]) -> [[AssignablePartition]] {
        var assignments = [[AssignablePartition]](repeating: [], count: memberCount)
        for (member, load) in loads(of: owners).enumerated() where load > 0 { assignments[inputIndexes[member]].reserveCapacity(load) }
        for (topic, partitions) in partitionsOfTopic.enumerated() {
            for partition in partitions {
                assignments[inputIndexes[owners[partition]]].append(
                    AssignablePartition(topic: Int32(topic), partition: Int32(partition - partitions.lowerBound)))
            }
        }
        return assignments
    }
}
