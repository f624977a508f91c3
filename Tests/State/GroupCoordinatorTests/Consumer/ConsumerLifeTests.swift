import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Random lives of a group with members of both protocols, lost responses, changing topics and failovers.
struct ConsumerLifeTests {
    private final class Life {
        let coordinator: TestCoordinator
        var random: SeededRandom
        var consumers: [TestConsumer] = []
        /// What each consumer reads from. It follows the assignment, with a delay, when the consumer acknowledges.
        var reading: [String: Set<GroupTopicPartition>] = [:]
        var classics: [TestMember] = []
        private var serial = 0

        init(seed: UInt64) {
            random = SeededRandom(seed: seed)
            var limits = GroupLimits()
            limits.inlineAssignmentMax = seed % 2 == 0 ? 0 : 2000
            coordinator = TestCoordinator.withTopic(partitions: 7, limits: limits)
            coordinator.metadata.change { $0.timing.sessionTimeout = .seconds(1000) }
        }

        func step() {
            let consumer = consumers.randomElement(using: &random)
            serial += 1
            switch Int.random(in: 0..<20, using: &random) {
            case 0, 1: add()
            case 2:
                guard let consumer else { return }
                reading[consumer.id] = nil
                consumer.leave()
                consumers.removeAll { $0 === consumer }
            case 3: coordinator.metadata.create("t\(serial)", partitions: 2)
            case 4: if serial % 3 == 0 { coordinator.changeLeader() }
            case 5:
                guard let consumer, consumer.epoch > 0 else { return }
                consumer.isDeaf = true
                consumer.send()
                coordinator.perform { $0.releaseHeartbeat(of: consumer.id, in: "g", &$1) }
                consumer.isDeaf = false
                consumer.reconnect()
            case 6, 7: coordinator.runJobs()
            case 8:
                if classics.count < 2, !consumers.isEmpty { classics.append(TestMember(coordinator, connection: UInt64(serial))) }
                if coordinator.consumerGroup?.members.isEmpty == false { classics.randomElement(using: &random)?.rejoin() }
            case 9: coordinator.advance(.milliseconds(50))
            default: if let consumer { beat(consumer) }
            }
        }

        private func add() {
            let consumer = TestConsumer(coordinator, "m\(serial)", traits: serial % 3 == 0 ? [] : .toleratesShortIntervals)
            consumer.assignor = "uniform"
            if serial % 2 == 0 { consumer.expression = "t.*" }
            consumers.append(consumer)
            consumer.join()
        }

        func beat(_ consumer: TestConsumer) {
            coordinator.perform { $0.releaseHeartbeat(of: consumer.id, in: "g", &$1) }
            reading[consumer.id] = Set(consumer.assigned)
            let code = (consumer.epoch == 0 ? consumer.join() : consumer.acknowledge()).value?.errorCode
            #expect(code?.isNone ?? true, "a living member keeps its place")
        }

        var hasSingleOwners: Bool {
            let owned = consumers.flatMap { (reading[$0.id] ?? []).union($0.assigned) }
            return Set(owned).count == owned.count
        }
    }

    @Test func noPartitionHasTwoOwnersAndTheGroupConverges() throws {
        for seed in GroupSeeds.chosen(1...12) {
            let (life, comment) = (Life(seed: seed), Comment("\(GroupSeeds.repeatIt(seed, "ConsumerLifeTests"))"))
            for _ in 0..<250 {
                life.step()
                try #require(life.hasSingleOwners, comment)
            }
            for classic in life.classics { classic.leave() }
            for _ in 0..<8 {
                life.coordinator.advance(.seconds(1))
                life.coordinator.runJobs()
                for consumer in life.consumers { life.beat(consumer) }
            }
            guard !life.consumers.isEmpty else { continue }
            let group = try #require(life.coordinator.consumerGroup, comment)
            #expect(group.isStable && life.hasSingleOwners, comment)
            #expect(
                life.consumers.reduce(0) { $0 + $1.assigned.count } == group.topics.values.reduce(0) { $0 + Int($1.partitionCount) },
                comment)
        }
    }

    // KAFKA-21117, KAFKA-20254, KAFKA-19862: in Kafka, a group fails to load after its log was compacted.
    @Test func aSnapshotAtAnyPointAndTheRecordsAfterItGiveTheSameImage() throws {
        for seed in GroupSeeds.chosen(1...3) {
            let life = Life(seed: seed)
            for _ in 0..<150 { life.step() }
            for consumer in life.consumers { consumer.leave() }
            for _ in 0..<2 { for classic in life.classics { classic.rejoin() } }
            var image = GroupsImage()
            for record in life.coordinator.log {
                try #require(try GroupRecord(encoded: record.encoded) == record)
                image.replay(record)
                image = try GroupsImage(encoded: image.encoded)
            }
            #expect(image.groups == life.coordinator.committed.groups)
        }
    }

    @Test func damagedRecordsAndSnapshotsGiveAnErrorOrAValue() throws {
        let life = Life(seed: 1)
        for _ in 0..<100 { life.step() }
        let snapshot = life.coordinator.committed.encoded
        var (image, accepted) = (GroupsImage(), 0)
        for record in life.coordinator.log {
            for _ in 0..<10 {
                guard let other = try? GroupRecord(encoded: record.encoded.damaged(using: &life.random)) else { continue }
                accepted += 1
                // Replay must cope with whatever decodes.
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
        #expect(accepted > 0)
    }
}
