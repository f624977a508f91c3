import Environment
package import GroupAssignment
package import KafkaClient

/// Times an assignor on a generated group, in this process. The same options always give the same group.
package struct AssignmentBench {
    package struct Options: Sendable {
        package var assignor = Assignor.uniform
        package var members = 10_000
        /// The total over all topics.
        package var partitions = 100_000
        package var topics = 1000
        /// How many topics each member picks at random. nil subscribes all members to all topics.
        package var topicsPerMember: Int?
        /// Members are spread over this many racks, and each partition has replicas in one of them.
        package var racks = 0
        package var runs = 5

        package init() {}

        fileprivate func validate() throws(KafkaClientError) {
            func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
            try require((2...100_000).contains(members), "--members must be between 2 and 100000")
            try require((1...2_000_000).contains(partitions), "--partitions must be between 1 and 2000000")
            try require((1...partitions).contains(topics), "--topics must be between 1 and --partitions")
            try require((1...topics).contains(topicsPerMember ?? 1), "--topics-per-member must be between 1 and --topics")
            try require(members * (topicsPerMember ?? 1) <= 20_000_000, "--members times --topics-per-member must be at most 20000000")
            try require((0...64).contains(racks), "--racks must be between 0 and 64")
            try require((1...1000).contains(runs), "--runs must be between 1 and 1000")
        }
    }

    package struct Step: Codable {
        /// The median of the runs.
        package var ms: Double
        /// Partitions that were taken from a member that is still in the group.
        package var moved: Int
        /// The fewest and the most partitions of a member.
        package var leastLoad: Int
        package var mostLoad: Int
    }

    package struct Report: Codable {
        package var mode = "assignment"
        package var assignor: String
        package var members: Int
        package var partitions: Int
        /// No member has partitions yet.
        package var first: Step
        package var oneLeaves: Step
        package var oneJoins: Step
        package var halfLeave: Step
        package var halfJoin: Step
    }

    private let options: Options
    private var input: AssignmentInput

    package init(_ options: Options) throws(KafkaClientError) {
        try options.validate()
        self.options = options
        var random = SeededRandom(seed: 1)
        var topics = Array(0..<Int32(options.topics))
        var subscriptions = [topics]
        if let count = options.topicsPerMember {
            subscriptions = (0..<options.members).map { _ in
                for index in 0..<count { topics.swapAt(index, Int.random(in: index..<topics.count, using: &random)) }
                return topics.prefix(count).sorted()
            }
        }
        let racks = (0..<options.racks).map { "rack-\($0)" }
        input = AssignmentInput(
            topics: Share.of(options.partitions, among: options.topics).map { count in
                let replicaRacks = racks.isEmpty ? [] : (0..<count).map { _ in UInt64(1) << Int.random(in: racks.indices, using: &random) }
                return AssignmentInput.Topic(partitionCount: Int32(count), replicaRacks: replicaRacks)
            },
            subscriptions: subscriptions,
            members: (0..<options.members).map { number in
                AssignmentInput.Member(
                    id: String(random.next(), radix: 36) + String(random.next(), radix: 36),
                    rack: racks.isEmpty ? nil : racks[number % racks.count], subscription: number % subscriptions.count)
            },
            racks: racks)
    }

    /// Each step starts from the assignment of the step before.
    package mutating func run() -> Report {
        let first = measure()
        let (oneLeaves, oneJoins) = measureLeaveAndReturn(of: 1)
        let (halfLeave, halfJoin) = measureLeaveAndReturn(of: options.members / 2)
        return Report(
            assignor: options.assignor.rawValue, members: options.members, partitions: options.partitions, first: first,
            oneLeaves: oneLeaves, oneJoins: oneJoins, halfLeave: halfLeave, halfJoin: halfJoin)
    }

    private mutating func measureLeaveAndReturn(of count: Int) -> (Step, Step) {
        var absent = Array(input.members.suffix(count))
        input.members.removeLast(count)
        let leaving = measure()
        for index in absent.indices { absent[index].previous = [] }
        input.members += absent
        return (leaving, measure())
    }

    private mutating func measure() -> Step {
        var assignment: [[AssignablePartition]] = []
        let times = (0..<options.runs).map { _ in ContinuousClock().measure { assignment = options.assignor.assign(input) } }.sorted()
        var moved = 0
        for (member, partitions) in assignment.enumerated() {
            moved += Set(input.members[member].previous).subtracting(partitions).count
            input.members[member].previous = partitions
        }
        let loads = assignment.map(\.count)
        return Step(
            ms: rounded(times[times.count / 2] / .milliseconds(1), 2), moved: moved, leastLoad: loads.min() ?? 0, mostLoad: loads.max() ?? 0
        )
    }
}
