import Coordination
import Environment
import KafkaProtocol
import TestTraits
import Testing

@testable import GroupCoordinator

/// Random lives of a shard against a model that knows what was acknowledged and when it may be forgotten.
@Suite(.slow) struct RandomLifeTests {
    private struct Kept: Equatable {
        var offset: Int64
        var dueAt: WallTime
    }

    private struct Life {
        let host: OffsetsHost
        var random: SeededRandom
        /// What was committed, by group and partition.
        var model: [String: [GroupPartition: Kept]] = [:]
        var nextOffset: Int64 = 0
        let names = ["a", "b", "c", "d"]
        let topics = ["t", "u", "topic-with-a-longer-name"]

        mutating func step() throws {
            let group = names[Int.random(in: 0..<names.count, using: &random)]
            let topic = topics[Int.random(in: 0..<topics.count, using: &random)]
            let partition = GroupPartition(topic: topic, partition: Int32.random(in: 0..<4, using: &random))
            switch Int.random(in: 0..<20, using: &random) {
            case 0..<8:
                nextOffset += 1
                let retention: Int64 = random.chance(0.3) ? .random(in: 0...20_000_000, using: &random) : -1
                let codes = try host.commit(group, [(topic, partition.partition, nextOffset)], version: 3, retention: retention)
                try #require(codes == [.none])
                let due = host.wallTime.milliseconds + (retention >= 0 ? retention : 7 * 86_400_000)
                model[group, default: [:]][partition] = Kept(offset: nextOffset, dueAt: WallTime(milliseconds: due))
            case 8..<11:
                forgetWhatIsGone(group)
                let expected: [ErrorCode] = host.committed.groups[group] == nil ? [.groupIdNotFound] : [.none, .none]
                try #require(try host.deleteOffsets(group, [(topic, [partition.partition])]) == expected)
                model[group]?[partition] = nil
            case 11:
                _ = try host.deleteGroup(group)
                model[group] = nil
            case 12:
                host.metadata.change { $0.topics[topic] = nil }
                host.groups.offsets.origins.scheduleScan()
                // The offsets go in the turns that follow at once.
                try host.advance(.zero)
                for name in names { model[name] = model[name]?.filter { $0.key.topic != topic } }
            case 13..<16: try host.advance(.seconds(Int.random(in: 0...50_000, using: &random)))
            case 16: try host.changeLeader()
            default: break
            }
            for name in names { try check(name) }
            try #require(host.differences == 0)
        }

        /// What is due may be there or not.
        mutating func forgetWhatIsGone(_ group: String) {
            let now = host.wallTime
            model[group] = model[group]?.filter {
                host.committed.groups[group]?.offsets[$0.key.topic, $0.key.partition] != nil || $0.value.dueAt > now
            }
        }

        mutating func check(_ group: String) throws {
            forgetWhatIsGone(group)
            var fetched: [GroupPartition: Int64] = [:]
            for topic in try host.fetch(group).topics {
                for partition in topic.partitions {
                    fetched[GroupPartition(topic: topic.name, partition: partition.partitionIndex)] = partition.committedOffset
                }
            }
            try #require(fetched == (model[group] ?? [:]).mapValues(\.offset))
        }
    }

    private func live(_ seed: UInt64) throws -> Life {
        var random = SeededRandom(seed: seed)
        var limits = GroupLimits()
        limits.offsetsRemovedMax = Int.random(in: 1...8, using: &random)
        let host = OffsetsHost(limits: limits, seed: random.next())
        var life = Life(host: host, random: random)
        for _ in 0..<300 { try life.step() }
        return life
    }

    @Test func acknowledgedOffsetsAreFetchedUntilTheyExpireOrAreDeleted() throws {
        for seed in GroupSeeds.chosen(1...5) {
            do {
                let life = try live(seed)
                // The log alone says the same.
                #expect(GroupsImage(replaying: life.host.log) == life.host.committed)
                // And in the end nothing is left.
                try life.host.advance(.seconds(31 * 86_400))
                #expect(life.host.committed.groups.isEmpty)
            } catch {
                Issue.record("\(error)\n\(GroupSeeds.repeatIt(seed, "RandomLifeTests"))")
            }
        }
    }
}
