import Environment
import Foundation
import GroupAssignment
import Testing

/// Runs `body` for each seed. `MARTLET_SEEDS=A..B` runs other seeds than those of every test run.
func forEachSeed(_ count: UInt64, _ body: (inout SeededRandom, Comment) throws -> Void) rethrows {
    let bounds = (ProcessInfo.processInfo.environment["MARTLET_SEEDS"] ?? "").split(separator: ".").compactMap { UInt64($0) }
    for seed in bounds.count == 2 ? bounds[0]...bounds[1] : 1...count {
        var random = SeededRandom(seed: seed)
        try body(&random, "repeat: MARTLET_SEEDS=\(seed)..\(seed) scripts/test-module GroupAssignment")
    }
}

extension AssignmentInput {
    /// Members `m0`, `m1` and so on, each with its own list of topics.
    init(partitions: [Int32], subscriptions: [[Int32]]) {
        self.init(
            topics: partitions.map { Topic(partitionCount: $0) }, subscriptions: subscriptions,
            members: subscriptions.indices.map { Member(id: "m\($0)", subscription: $0) })
    }

    /// The previous assignment is arbitrary, and includes partitions that do not exist or that the member does not subscribe to.
    static func random(sameSubscription: Bool, withRacks: Bool = false, using random: inout SeededRandom) -> AssignmentInput {
        let partitions = (0..<Int.random(in: 1...8, using: &random)).map { _ in Int32.random(in: 0...12, using: &random) }
        let (topics, share) = (Array(0..<Int32(partitions.count)), Double.random(in: 0.1...0.8, using: &random))
        let subscriptions = (0..<Int.random(in: 1...10, using: &random)).map { _ in
            topics.shuffled(using: &random).filter { _ in sameSubscription || random.chance(share) }
        }
        var input = AssignmentInput(partitions: partitions, subscriptions: subscriptions)
        let owners = Int.random(in: 1...subscriptions.count, using: &random)
        for topic in 0...Int32(partitions.count) {
            for partition in 0..<Int32(13) where random.chance(share + 0.2) {
                input.members[Int.random(in: 0..<owners, using: &random)].previous.append(.init(topic: topic, partition: partition))
            }
        }
        guard withRacks else { return input }
        input.racks = ["a", "b", "c", "d"]
        for member in input.members.indices { input.members[member].rack = (input.racks + ["other", nil]).randomElement(using: &random)! }
        for topic in input.topics.indices {
            input.topics[topic].replicaRacks = (0..<partitions[topic]).map { _ in random.next() & random.next() & 15 }
        }
        return input
    }

    func subscribes(_ member: Int, to topic: Int32) -> Bool { subscriptions[members[member].subscription].contains(topic) }

    var subscribedPartitions: [AssignablePartition] {
        (0..<Int32(topics.count)).filter { topic in members.indices.contains { subscribes($0, to: topic) } }.flatMap { topic in
            (0..<topics[Int(topic)].partitionCount).map { AssignablePartition(topic: topic, partition: $0) }
        }
    }

    func continuing(from assignment: [[AssignablePartition]]) -> AssignmentInput {
        var next = self
        for member in members.indices { next.members[member].previous = assignment[member] }
        return next
    }

    func localCount(in assignment: [[AssignablePartition]]) -> Int {
        zip(members, assignment).reduce(0) { sum, pair in
            guard let rack = pair.0.rack.flatMap(racks.firstIndex) else { return sum }
            return sum + pair.1.count { topics[Int($0.topic)].replicaRacks[Int($0.partition)] >> rack & 1 == 1 }
        }
    }

    func keptCount(in assignment: [[AssignablePartition]]) -> Int {
        zip(members, assignment).reduce(0) { $0 + Set($1.0.previous).intersection($1.1).count }
    }

    /// Whether no chain of moves leads from a member to one with at least two partitions fewer.
    func isBalanced(_ assignment: [[AssignablePartition]]) -> Bool {
        members.indices.allSatisfy { donor in
            var (reached, pending) = (Set([donor]), [donor])
            while let giver = pending.popLast() {
                for taker in members.indices where assignment[giver].contains(where: { subscribes(taker, to: $0.topic) }) {
                    if reached.insert(taker).inserted { pending.append(taker) }
                }
            }
            return reached.allSatisfy { assignment[$0].count >= assignment[donor].count - 1 }
        }
    }
}
