package import GroupAssignment

/// Times an assignor on a generated group, in this process.
package struct AssignmentBench {
    package struct Step {
        package let name: String
        /// The median of the runs.
        package let time: Duration
        /// Partitions that were taken from a member that is still in the group.
        package let moved: Int
        package let loads: ClosedRange<Int>
    }

    private var input: AssignmentInput

    /// - Parameters:
    ///   - topicsPerMember: How many topics each member picks, differently from the others. nil subscribes all members to all topics.
    ///   - racks: Members are spread over this many racks, and each partition has replicas in one of them.
    package init(members: Int, partitions: Int, topics: Int, topicsPerMember: Int?, racks: Int) {
        var random = SystemRandomNumberGenerator()
        var shuffled = Array(0..<Int32(topics))
        let subscriptions =
            topicsPerMember.map { count in
                (0..<members).map { _ in
                    for index in 0..<count { shuffled.swapAt(index, Int.random(in: index..<topics, using: &random)) }
                    return shuffled.prefix(count).sorted()
                }
            } ?? [shuffled]
        input = AssignmentInput(
            topics: (0..<topics).map { topic in
                let count = (partitions + topics - 1 - topic) / topics
                return .init(partitionCount: Int32(count), replicaRacks: racks == 0 ? [] : (0..<count).map { 1 << (($0 + topic) % racks) })
            },
            subscriptions: subscriptions,
            members: (0..<members).map {
                .init(
                    id: String(random.next(), radix: 36) + String(random.next(), radix: 36), rack: racks == 0 ? nil : "rack-\($0 % racks)",
                    subscription: $0 % subscriptions.count)
            },
            racks: (0..<racks).map { "rack-\($0)" })
    }

    /// Assigns from nothing, and then after each change of the membership. The group needs at least two members.
    package mutating func run(_ assignor: Assignor, runs: Int) -> [Step] {
        var steps = [measure("first assignment", assignor, runs: runs)]
        for (count, leaving, joining) in [(1, "one leaves", "one joins"), (input.members.count / 2, "half leave", "as many join")] {
            var absent = Array(input.members.suffix(count))
            input.members.removeLast(count)
            steps.append(measure(leaving, assignor, runs: runs))
            for index in absent.indices { absent[index].previous = [] }
            input.members += absent
            steps.append(measure(joining, assignor, runs: runs))
        }
        return steps
    }

    private mutating func measure(_ name: String, _ assignor: Assignor, runs: Int) -> Step {
        var assignment: [[AssignablePartition]] = []
        let times = (0..<runs).map { _ in ContinuousClock().measure { assignment = assignor.assign(input) } }.sorted()
        var moved = 0
        for (member, partitions) in assignment.enumerated() {
            moved += Set(input.members[member].previous).subtracting(partitions).count
            input.members[member].previous = partitions
        }
        let loads = assignment.map(\.count)
        return Step(name: name, time: times[runs / 2], moved: moved, loads: (loads.min() ?? 0)...(loads.max() ?? 0))
    }
}
