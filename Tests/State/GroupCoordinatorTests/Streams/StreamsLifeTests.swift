import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// Random lives of a streams group with slow members, lost responses, changing topics and settings, and failovers.
struct StreamsLifeTests {
    private final class Life {
        let coordinator = TestCoordinator.forStreams(partitions: 3, standbys: 1)
        var random: SeededRandom
        var members: [TestStreamsMember] = []
        private var serial = 0

        private let hasStaticMembers: Bool
        private(set) var restarts = 0

        init(seed: UInt64, hasStaticMembers: Bool = true) {
            random = SeededRandom(seed: seed)
            self.hasStaticMembers = hasStaticMembers
            if hasStaticMembers { coordinator.featureLevel = .staticStreamsMembers }
        }

        func step() {
            let member = members.randomElement(using: &random)
            serial += 1
            switch Int.random(in: 0..<30, using: &random) {
            case 0, 1: add()
            case 2:
                member?.leave()
                members.removeAll { $0 === member }
            case 3: if serial % 3 == 0 { grow(["t", "regrouped", "changes"].shuffled(using: &random)) }
            case 4: if serial % 3 == 0 { failOver() }
            case 5: if serial % 2 == 0 { coordinator.metadata.change { $0.standbys = serial % 3 } }
            case 6, 7, 8:
                #expect(member?.beat(isLost: true).isNone ?? true)
                if serial % 2 == 0 { member?.reconnect() }
            case 9: coordinator.advance(.milliseconds(50))
            case 17..<20 where member?.instance != nil: if let member { restart(member) }
            case 10..<17: member?.finishSwitch()
            default: #expect(member?.beat().isNone ?? true, "a living member keeps its place")
            }
        }

        func add() {
            serial += 1
            let process = UInt16.random(in: 1...4, using: &random)
            let member = TestStreamsMember(coordinator, "m\(serial)", process: "p\(process)")
            (member.topology, member.port) = (.regrouping, process)
            if hasStaticMembers, serial % 4 != 0 { member.instance = "i\(serial)" }
            members.append(member)
            #expect(member.beat().isNone)
        }

        /// The successor may have another member id, and be in another process. The others go on meanwhile.
        private func restart(_ member: TestStreamsMember) {
            #expect(member.stop().isNone)
            members.removeAll { $0 === member }
            members.randomElement(using: &random)?.beat()
            let process = Bool.random(using: &random) ? member.process : "p\(Int.random(in: 1...4, using: &random))"
            let successor = TestStreamsMember(coordinator, serial % 3 == 0 ? member.id : "m\(serial)", process: process)
            (successor.topology, successor.port, successor.instance) = (member.topology, member.port, member.instance)
            successor.reconnect()
            members.append(successor)
            #expect(successor.beat().isNone)
            restarts += 1
        }

        func failOver() {
            coordinator.changeLeader()
            for member in members { member.reconnect() }
        }

        /// The group is not ready while the topics differ.
        private func grow(_ topics: [String]) {
            for topic in topics {
                coordinator.metadata.change { $0.topics[topic]?.partitionCount += 1 }
                if Bool.random(using: &random) { members.randomElement(using: &random)?.beat() }
            }
        }

        /// No task is active twice, and no process has a task in two threads.
        var isSafe: Bool {
            let used = members.map { ($0.process, $0.running.union($0.starting ?? []).union($0.told)) }
            let active = used.flatMap { $1.filter { !$0.isStandby } }
            let hosted = used.flatMap { process, tasks in Set(tasks.map(\.asActive)).map { "\(process) \($0.subtopology) \($0.partition)" }
            }
            return Set(active).count == active.count && Set(hosted).count == hosted.count
        }

        var activeTasks: [Set<StreamsTask>] { members.map { $0.running.filter { !$0.isStandby } } }
    }

    @Test(arguments: GroupSeeds.chosen(1...40), [false, true])
    func noTaskHasTwoOwnersAndTheGroupConverges(seed: UInt64, hasStaticMembers: Bool) throws {
        let life = Life(seed: seed, hasStaticMembers: hasStaticMembers)
        for _ in 0..<300 {
            life.step()
            try #require(life.isSafe)
        }
        life.add()
        life.coordinator.settle(life.members)
        let group = try #require(life.coordinator.streamsGroup)
        try #require(group.state == .stable && life.isSafe)
        let before = life.activeTasks
        let share = group.layout.taskCount / before.count
        #expect(before.joined().count == group.layout.taskCount && before.allSatisfy { (share...share + 1).contains($0.count) })
        let standbys = min(life.coordinator.metadata.catalog.standbys, Set(life.members.map(\.process)).count - 1)
        #expect(life.members.flatMap(\.running).count(where: \.isStandby) == standbys * Int(group.layout.taskCounts[1]))

        let records = life.coordinator.log.count
        life.failOver()
        life.coordinator.settle(life.members)
        #expect(life.coordinator.log.count == records && life.activeTasks == before, "a failover changes nothing")

        life.add()
        life.coordinator.settle(life.members)
        #expect(zip(life.activeTasks, before).allSatisfy { $0.isSubset(of: $1) }, "only the newcomer gains tasks")
    }

    @Test(arguments: GroupSeeds.chosen(1...3))
    func aSnapshotAtAnyPointAndTheRecordsAfterItGiveTheSameImage(seed: UInt64) throws {
        let life = Life(seed: seed)
        for _ in 0..<200 { life.step() }
        while life.restarts == 0 { life.step() }
        life.members.first?.leave(shutsDown: true)
        var image = GroupsImage()
        for record in life.coordinator.log {
            try #require(try GroupRecord(encoded: record.encoded) == record)
            image.replay(record)
            image = try GroupsImage(encoded: image.encoded)
        }
        #expect(image.groups == life.coordinator.committed.groups)
    }

    @Test func damagedRecordsAndSnapshotsGiveAnErrorOrAValue() throws {
        let life = Life(seed: 1)
        for _ in 0..<150 { life.step() }
        let snapshot = life.coordinator.committed.encoded
        var image = GroupsImage()
        for record in life.coordinator.log {
            for _ in 0..<20 {
                guard let other = try? GroupRecord(encoded: record.encoded.damaged(using: &life.random)) else { continue }
                var copy = image
                copy.replay(other)
                #expect(try GroupRecord(encoded: other.encoded) == other)
            }
            image.replay(record)
        }
        for _ in 0..<300 {
            guard let other = try? GroupsImage(encoded: snapshot.damaged(using: &life.random)) else { continue }
            #expect(try GroupsImage(encoded: other.encoded) == other)
        }
    }
}
