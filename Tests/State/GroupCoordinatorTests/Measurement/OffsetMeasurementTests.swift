import Coordination
import Environment
import Foundation
import KafkaMessages
import KafkaProtocol
import NIOCore
import TestTraits
import Testing

@testable import GroupCoordinator

/// Times and bytes, not laws: `MARTLET_MEASURE=<rounds> scripts/swift test --filter OffsetMeasurementTests` prints
/// them. Without the variable a few rounds run, so that this keeps working.
@Suite(.slow, .serialized) struct OffsetMeasurementTests {
    private static let chosen = ProcessInfo.processInfo.environment["MARTLET_MEASURE"].flatMap { Int($0) }
    private static let rounds = chosen ?? 100
    private static let groups = chosen == nil ? 200 : 10_000

    /// Groups of one member and five committed partitions each.
    private static func image() -> GroupsImage {
        var image = GroupsImage()
        for index in 0..<groups {
            let group = GroupsImage.withMember(of: name(index), sessionTimeoutMilliseconds: 1_800_000)
            image.groups[name(index)] = group.groups[name(index)]
            let changes = (0..<5).map {
                GroupRecord.OffsetChange(
                    GroupPartition(topic: "orders.payments.accepted-v2", partition: Int32($0)),
                    CommittedOffset(
                        offset: 123_456_789, leaderEpoch: 3, metadata: "", committedAt: WallTime(milliseconds: 1_790_000_000_000)))
            }
            image.replay(GroupRecord(group: name(index), .offsets(changes, at: WallTime(milliseconds: 1_790_000_000_000))))
        }
        return image
    }

    private static func coordinator() -> ConsumerGroups {
        let metadata = TestMetadata()
        metadata.ensure(["orders.payments.accepted-v2"])
        return ConsumerGroups(settings: GroupSettings(), limits: GroupLimits(), random: SeededRandom(seed: 1)) { metadata.catalog }
    }

    private static func name(_ index: Int) -> String { "billing-service-consumers-\(index)" }

    private static func commit(_ index: Int, partitions: Int32 = 1) -> OffsetCommitRequest {
        .with {
            $0.groupId = name(index)
            $0.generationIdOrMemberEpoch = 3
            $0.memberId = "a"
            $0.topics = [
                .with {
                    $0.name = "orders.payments.accepted-v2"
                    $0.partitions = (0..<partitions).map { partition in
                        .with {
                            $0.partitionIndex = partition
                            $0.committedOffset = 123_456_789
                            $0.committedLeaderEpoch = 3
                        }
                    }
                }
            ]
        }
    }

    @Test func aCommit() throws {
        for partitions: Int32 in [1, 5] {
            let logic = Self.coordinator()
            var committed = Self.image()
            logic.lead(committed, at: Instant(nanoseconds: 0), in: TestCluster())
            let requests = (0..<min(Self.groups, 1000)).map { Self.commit($0, partitions: partitions) }
            var answered = 0
            var bytes = 0
            for step in ["decide", "decide and encode", "decide, encode, replay what is committed, answer"] {
                // The first write to a shared image copies it.
                committed.replay(GroupRecord(group: Self.name(0), .offsets([], at: WallTime(milliseconds: 0))))
                Self.measure("OffsetCommit of \(partitions): \(step)", rounds: Self.rounds) { round in
                    var decision = GroupDecision(
                        now: Instant(nanoseconds: Int64(round)), wallTime: WallTime(milliseconds: 1_790_000_000_000 + Int64(round)))
                    logic.offsets.commit(
                        requests[round % requests.count], version: 9, from: OffsetsHost.client, reply: { _ in answered += 1 }, &decision)
                    if step == "decide" { return }
                    var writer = EntryWriter(capacity: 256)
                    for record in decision.records { record.encode(into: &writer) }
                    bytes = writer.buffer.readableBytes
                    if step == "decide and encode" { return }
                    for record in decision.records { committed.replay(record) }
                    for answer in decision.answers { answer() }
                }
            }
            #expect(answered == Self.rounds)
            print("  \(bytes) bytes of log")
        }
    }

    @Test func aCommitOnAFollower() throws {
        var image = Self.image()
        let records = (0..<min(Self.groups, 1000)).map {
            GroupRecord.commit(Self.name($0), "orders.payments.accepted-v2", at: WallTime(milliseconds: 1_790_000_000_000)).encoded
        }
        try Self.measure("decode and replay a commit", rounds: Self.rounds) { round in
            var reader = EntryReader(records[round % records.count])
            image.replay(try GroupRecord(from: &reader))
        }
        #expect(image.groups.count == Self.groups)
    }

    @Test func aFetch() throws {
        let logic = Self.coordinator()
        logic.lead(Self.image(), at: Instant(nanoseconds: 0), in: TestCluster())
        let request = OffsetFetchRequest.OffsetFetchRequestGroup.with {
            $0.groupId = Self.name(17)
            $0.topics = [
                .with {
                    $0.name = "orders.payments.accepted-v2"
                    $0.partitionIndexes = [0, 1, 2, 3, 4]
                }
            ]
        }
        var sum: Int64 = 0
        Self.measure("OffsetFetch of 5", rounds: Self.rounds) { _ in
            var decision = GroupDecision(now: Instant(nanoseconds: 0), wallTime: WallTime(milliseconds: 0))
            logic.offsets.fetch(
                request, version: 8, requireStable: false, reply: { sum += (try? $0.get())?.topics[0].partitions[4].committedOffset ?? 0 },
                &decision)
            for answer in decision.answers { answer() }
        }
        #expect(sum == 123_456_789 * Int64(Self.rounds))
    }

    @Test func tenThousandGroupsWithFiftyThousandOffsets() throws {
        let made = Self.image()
        // Simple groups, as the offsets alone weigh.
        for withMembers in [false, true] {
            var source = made
            if !withMembers { for name in made.groups.names { source.groups[name]?.forgetMembership() } }
            var encoded = ByteBuffer()
            Self.measure("encode an image of \(Self.groups) groups", rounds: 1) { _ in encoded = source.encoded }
            let before = Self.resident
            var image = GroupsImage()
            try Self.measure("decode it", rounds: 1) { _ in image = try GroupsImage(encoded: encoded) }
            let once = Self.resident - before
            // A leader's pending image, after every offset was committed anew there and in the committed one.
            var pending = image
            for index in 0..<Self.groups {
                for partition: Int32 in 0..<5 {
                    let record = GroupRecord.commit(
                        Self.name(index), "orders.payments.accepted-v2", partition: partition, at: WallTime(milliseconds: 1_790_000_000_000)
                    )
                    pending.replay(record)
                    image.replay(record)
                }
            }
            let twice = Self.resident - before
            print(
                "  \(withMembers ? "with a member each" : "offsets alone"): \(encoded.readableBytes / 1024) KiB encoded; in memory once "
                    + "\(once / 1024) KiB, \(once / Self.groups) bytes a group; twice, nothing shared: \(twice / 1024) KiB")
            #expect(pending == image)
        }
    }

    @Test func aLookAtAllGroups() throws {
        let logic = Self.coordinator()
        var image = Self.image()
        let topic = try #require(logic.state.catalog.topic(named: "orders.payments.accepted-v2"))
        let origin = OffsetOrigin(topicID: topic.id, metadataVersion: logic.state.catalog.version)
        for name in image.groups.names {
            image.groups[name]?.forgetMembership()
            // The scan would log the origin of offsets that have none.
            image.replay(GroupRecord(group: name, .offsetOrigin(origin, topic: topic.name)))
        }
        logic.lead(image, at: Instant(nanoseconds: 0), in: TestCluster())
        Self.measure("look for what expires among \(Self.groups) groups", rounds: 1) { _ in
            var decision = GroupDecision(
                now: Instant(nanoseconds: 700_000_000_000), wallTime: WallTime(milliseconds: 1_790_000_700_000))
            logic.timePassed(topics: TestCluster(), &decision)
            #expect(decision.records.isEmpty)
        }
    }

    private static func measure<E: Error>(_ what: String, rounds: Int, _ body: (Int) throws(E) -> Void) throws(E) {
        let start = cpuNanoseconds()
        for round in 0..<rounds { try body(round) }
        let each = (cpuNanoseconds() - start) / UInt64(rounds)
        print("\(what): \(each < 1_000_000 ? "\(each) ns" : "\(each / 1_000_000) ms") of CPU")
    }

    /// Of this thread alone: others measure, too.
    private static func cpuNanoseconds() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }

    /// Resident memory, in bytes: what was freed before and is used again does not show.
    private static var resident: Int {
        let fields = (try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8))?.split(separator: " ") ?? []
        return fields.count > 1 ? (Int(fields[1]) ?? 0) * 4096 : 0
    }
}

extension GroupImage {
    fileprivate mutating func forgetMembership() {
        let offsets = offsets
        self = GroupImage()
        self.offsets = offsets
        classic.emptySince = WallTime(milliseconds: 1_790_000_000_000)
    }
}
