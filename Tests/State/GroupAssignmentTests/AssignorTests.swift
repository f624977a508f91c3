import Environment
import GroupAssignment
import Testing

@Suite struct AssignorTests {
    private func text(_ assignment: [[AssignablePartition]]) -> [String] {
        assignment.map { $0.map { "\($0.topic).\($0.partition)" }.joined(separator: " ") }
    }

    @Test(arguments: Assignor.allCases) func eachPartitionGoesToOneSubscriberWhateverTheOrderOfMembers(assignor: Assignor) {
        forEachSeed(100) { random, again in
            var input = AssignmentInput.random(sameSubscription: random.chance(0.3), withRacks: random.chance(0.5), using: &random)
            // Two members claim the same partitions, and one names its topics twice.
            input.members[input.members.count - 1].previous += input.members[0].previous
            input.subscriptions[0] += input.subscriptions[0]
            let assignment = assignor.assign(input)
            #expect(assignment.joined().sorted() == input.subscribedPartitions, again)
            for (member, partitions) in assignment.enumerated() {
                #expect(partitions == partitions.sorted() && partitions.allSatisfy { input.subscribes(member, to: $0.topic) }, again)
            }
            let order = input.members.indices.shuffled(using: &random)
            input.members = order.map { input.members[$0] }
            #expect(assignor.assign(input) == order.map { assignment[$0] }, again)
        }
    }

    @Test(arguments: Assignor.allCases) func aGroupMayHaveNoMembersOrNoTopics(assignor: Assignor) {
        #expect(assignor.assign(AssignmentInput(partitions: [3], subscriptions: [])) == [])
        #expect(assignor.assign(AssignmentInput(partitions: [], subscriptions: [[], []])) == [[], []])
    }

    @Test func uniformIsBalancedAndLeavesItsOwnResultAlone() {
        forEachSeed(300) { random, again in
            let input = AssignmentInput.random(sameSubscription: false, using: &random)
            let assignment = Assignor.uniform.assign(input)
            #expect(input.isBalanced(assignment), again)
            #expect(Assignor.uniform.assign(input.continuing(from: assignment)) == assignment, again)
        }
    }

    @Test func uniformMovesTheFewestPartitionsWhenSubscriptionsAreEqual() {
        forEachSeed(300) { random, again in
            let input = AssignmentInput.random(sameSubscription: true, using: &random)
            let existing = Set(input.subscribedPartitions)
            let (share, extras) = existing.count.quotientAndRemainder(dividingBy: input.members.count)
            let held = input.members.map { existing.intersection($0.previous).count }
            let assignment = Assignor.uniform.assign(input)
            #expect(assignment.allSatisfy { $0.count == share || $0.count == share + 1 }, again)
            #expect(
                input.keptCount(in: assignment) == held.reduce(0) { $0 + min($1, share) } + min(extras, held.count { $0 > share }), again)
        }
    }

    @Test func uniformMovesOnlyTheNewcomersShareWhenOtherMembersReadOtherTopics() {
        var input = AssignmentInput(partitions: [30, 30, 6], subscriptions: [[0, 1], [0, 1], [0, 1], [0, 1], [2], [2], [2]])
        input = input.continuing(from: Assignor.uniform.assign(input))
        input.members.append(.init(id: "newcomer", subscription: 0))
        let assignment = Assignor.uniform.assign(input)
        #expect(assignment.map(\.count) == [12, 12, 12, 12, 2, 2, 2, 12])
        #expect(input.keptCount(in: assignment) == 66 - 12)
    }

    @Test func uniformTakesLittleFromTheOthersWhenAMemberWithOtherTopicsJoins() {
        var (moved, received) = (0, 0)
        forEachSeed(300) { random, _ in
            var input = AssignmentInput.random(sameSubscription: false, using: &random)
            var newcomer = input.members.removeLast()
            newcomer.previous = []
            input = input.continuing(from: Assignor.uniform.assign(input))
            input.members.append(newcomer)
            let assignment = Assignor.uniform.assign(input)
            moved += input.members.reduce(0) { $0 + $1.previous.count } - input.keptCount(in: assignment)
            received += assignment[assignment.count - 1].count
        }
        // Moves along chains take partitions that the newcomer does not get.
        #expect(moved <= received * 3 / 2)
    }

    @Test func uniformBalancesAlongAChainOfAThousandMembers() {
        // Member i reads topics i - 1 and i. The first has both partitions of its two topics, and the last has none.
        var input = AssignmentInput(partitions: Array(repeating: 1, count: 1000), subscriptions: (0..<1000).map { [$0, min($0 + 1, 999)] })
        input.members[0].previous = [.init(topic: 0, partition: 0)]
        for member in 0..<999 { input.members[member].previous.append(.init(topic: Int32(member + 1), partition: 0)) }
        #expect(Assignor.uniform.assign(input).allSatisfy { $0.count == 1 })
    }

    @Test func rangeGivesRunsToStaticMembersFirst() {
        var input = AssignmentInput(partitions: [5, 5, 3], subscriptions: [[0, 1, 2], [0, 1], [0, 1, 2]])
        input.members[2].instanceID = "z"
        #expect(text(Assignor.range.assign(input)) == ["0.2 0.3 1.2 1.3 2.2", "0.4 1.4", "0.0 0.1 1.0 1.1 2.0 2.1"])
    }

    /// The rule of Kafka's `RangeAssignor`: each subscriber gets the quotient, and the first ones get one more until the remainder is used.
    @Test func rangeDividesEachTopicAsKafkaDoes() {
        forEachSeed(100) { random, again in
            let input = AssignmentInput.random(sameSubscription: random.chance(0.3), using: &random)
            var expected = [[AssignablePartition]](repeating: [], count: input.members.count)
            for topic in 0..<Int32(input.topics.count) {
                let subscribers = input.members.indices.filter { input.subscribes($0, to: topic) }
                var rest = input.subscribedPartitions.filter { $0.topic == topic }[...]
                let (share, extras) = rest.count.quotientAndRemainder(dividingBy: max(1, subscribers.count))
                for (place, member) in subscribers.enumerated() {
                    let count = share + (place < extras ? 1 : 0)
                    expected[member] += rest.prefix(count)
                    rest = rest.dropFirst(count)
                }
            }
            #expect(Assignor.range.assign(input) == expected, again)
        }
    }

    @Test func roundRobinGivesEachPartitionToTheNextSubscriber() {
        forEachSeed(100) { random, again in
            let input = AssignmentInput.random(sameSubscription: random.chance(0.3), using: &random)
            var (expected, member) = ([[AssignablePartition]](repeating: [], count: input.members.count), -1)
            for partition in input.subscribedPartitions {
                repeat { member = (member + 1) % expected.count } while !input.subscribes(member, to: partition.topic)
                expected[member].append(partition)
            }
            #expect(Assignor.roundRobin.assign(input) == expected, again)
        }
    }

    @Test(arguments: Assignor.allCases) func racksNeverChangeTheBalance(assignor: Assignor) {
        var gained = 0
        forEachSeed(100) { random, again in
            let input = AssignmentInput.random(sameSubscription: random.chance(0.3), withRacks: true, using: &random)
            var withoutRacks = input
            withoutRacks.racks = []
            let (preferred, plain) = (assignor.assign(input), assignor.assign(withoutRacks))
            #expect(preferred.map(\.count).sorted() == plain.map(\.count).sorted(), again)
            gained += input.localCount(in: preferred) - input.localCount(in: plain)
        }
        #expect(gained > 0)
    }

    @Test(arguments: Assignor.allCases) func allPartitionsAreLocalIfABalancedAssignmentAllowsIt(assignor: Assignor) {
        forEachSeed(100) { random, again in
            let (members, share) = (Int.random(in: 1...8, using: &random), Int.random(in: 1...4, using: &random))
            var input = AssignmentInput(partitions: [Int32(members * share)], subscriptions: Array(repeating: [0], count: members))
            input.racks = ["a", "b", "c", "d", "e"]
            for member in 0..<members { input.members[member].rack = input.racks[member % 5] }
            input.topics[0].replicaRacks = (0..<members * share).shuffled(using: &random).map {
                1 << ($0 % members % 5) | 1 << Int.random(in: 0..<5, using: &random)
            }
            let assignment = assignor.assign(input)
            #expect(input.localCount(in: assignment) == members * share, again)
            #expect(assignor.assign(input.continuing(from: assignment)) == assignment, again)
        }
    }

    @Test func uniformPrefersAnIdleMemberInTheReplicasRack() {
        var input = AssignmentInput(partitions: [1], subscriptions: [[0], [0]])
        (input.racks, input.topics[0].replicaRacks) = (["a", "b"], [0b10])
        (input.members[0].rack, input.members[1].rack) = ("a", "b")
        #expect(text(Assignor.uniform.assign(input)) == ["", "0.0"])
    }

    @Test func rangeKeepsEquallyNumberedPartitionsTogetherAcrossRacks() {
        var input = AssignmentInput(partitions: [2, 2], subscriptions: [[0, 1], [0, 1]])
        (input.racks, input.topics[0].replicaRacks, input.topics[1].replicaRacks) = (["a", "b"], [0b10, 0b01], [0b11, 0b11])
        (input.members[0].rack, input.members[1].rack) = ("a", "b")
        #expect(text(Assignor.range.assign(input)) == ["0.1 1.1", "0.0 1.0"])
    }
}
