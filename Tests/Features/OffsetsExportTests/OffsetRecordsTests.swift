import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import PeerCalls
import Testing

@testable import GroupCoordinator
@testable import OffsetsExport

/// The records of a group, and the way from a shard's image to the topic.
struct OffsetRecordsTests {
    private static let time = WallTime(milliseconds: 0x0102)
    private static let groupKey = "0002" + "000167"

    private static func offsetKey(_ partition: Int) -> String { "0001" + "000167" + "000174" + "0000000\(partition)" }

    private func hex(_ bytes: ByteBuffer) -> String { bytes.hexDump(format: .compact) }

    private func change(_ partition: Int32, to offset: Int64, expiresAt: WallTime? = nil) -> GroupRecord.OffsetChange {
        let committed = CommittedOffset(offset: offset, leaderEpoch: 7, metadata: "m", committedAt: Self.time, expiresAt: expiresAt)
        return GroupRecord.OffsetChange(GroupPartition(topic: "t", partition: partition), committed)
    }

    private func image(_ changes: GroupRecord.Change..., of group: String = "g", after former: GroupsImage = GroupsImage()) -> GroupsImage {
        var image = former
        for change in changes { image.replay(GroupRecord(group: group, change)) }
        return image
    }

    /// Each as `KEY=VALUE`, or as the key alone if it is a tombstone.
    private func records(from old: GroupsImage = GroupsImage(), to new: GroupsImage) -> [String] {
        OffsetRecords.changes(of: "g", from: old.groups["g"], to: new.groups["g"]).flatMap { $0() }.map { record in
            hex(record.key) + (record.value.map { "=" + hex($0) } ?? "")
        }
    }

    private func generation(metadata: Bytes) -> GroupRecord.Change {
        let member = MemberImage(
            id: "a", instanceID: "i", clientID: "c", clientHost: "h", sessionTimeoutMilliseconds: 1, rebalanceTimeoutMilliseconds: 2,
            protocols: [MemberProtocol(name: "other", metadata: [0xFF]), MemberProtocol(name: "r", metadata: metadata)])
        let fact = RebalanceFact(generation: 3, begunAt: Self.time, causes: [], joinMilliseconds: 0, lastToJoin: nil, members: 1)
        return .generation(
            GroupRecord.Generation(number: 3, protocolType: "p", protocolName: "r", leader: "a", members: [member], fact: fact))
    }

    @Test func anOffsetHasVersion3OrVersion1IfItExpiresByItself() {
        let offsets = [change(0, to: 5), change(1, to: 6, expiresAt: WallTime(milliseconds: 9))]
        let expected: [String] = [
            [Self.offsetKey(0), "=", "0003", "0000000000000005", "00000007", "00016d", "0000000000000102"].joined(),
            [Self.offsetKey(1), "=", "0001", "0000000000000006", "00016d", "0000000000000102", "0000000000000009"].joined(),
            [Self.groupKey, "=", "0001", "0000", "00000000", "ffff", "ffff", "00000000"].joined(),
        ]
        #expect(records(to: image(.offsets(offsets, at: Self.time))) == expected)
    }

    @Test func onlyChangedOffsetsAreWrittenAndRemovedOnesGetTombstones() {
        let old = image(.offsets([0, 1, 2, 4].map { change($0, to: 5) }, at: Self.time))
        let removed = [0, 4].map { GroupPartition(topic: "t", partition: $0) }
        let new = image(.offsets([change(2, to: 6), change(3, to: 6)], at: Self.time), .offsetsRemoved(removed), after: old)
        let written = records(from: old, to: new)
        #expect(written.map { String($0.prefix { $0 != "=" }) } == [0, 2, 3, 4].map(Self.offsetKey))
        #expect(written.map { $0.contains("=") } == [false, true, true, false])
        #expect(records(from: new, to: image(.deleted, after: new)) == [1, 2, 3].map(Self.offsetKey) + [Self.groupKey])
    }

    @Test func aClassicGroupHasItsMembersWithTheSubscriptionOfTheChosenProtocol() {
        let group = image(generation(metadata: [0xAA]), .assignment(generation: 3, byMember: ["a": [0xBB]], syncMilliseconds: 0))
        let header: String = [Self.groupKey, "=", "0001", "000170", "00000003", "000172", "000161"].joined()
        let member: String = ["000161", "000163", "000168", "00000002", "00000001", "00000001aa", "00000001bb"].joined()
        #expect(records(to: group) == [header + "00000001" + member])
        let large = image(generation(metadata: Bytes(repeating: 1, count: OffsetRecords.groupValueBytesMax)))
        #expect(records(to: large) == [header + "00000000"])
    }

    @Test func aMemberOfTheConsumerProtocolIsWrittenLikeAClassicConsumer() throws {
        let topic = AssignedTopic(id: KafkaUUID(high: 1, low: 2), name: "t", partitionCount: 3)
        var progress = Reconciliation<GroupTopicPartition>()
        progress.assigned = [0, 2].map { .init(item: GroupTopicPartition(topic: topic.id, partition: $0), since: 1) }
        let target = ConsumerChange.Target(epoch: 1, assignor: "range", metadataVersion: 1, topics: [topic], members: [], fact: nil)
        let info = ConsumerMemberInfo(subscription: TopicSubscription(names: [Name("t")], pattern: nil))
        let group = image(
            .consumer(.begun(epoch: 1, at: Self.time)), .consumer(.member("a", info)), .consumer(.target(target)),
            .consumer(.progress(member: "a", progress, isAway: false)))
        let subscription: String = ["0000", "00000001", "000174", "ffffffff"].joined()
        let assignment: String = ["0000", "00000001", "000174", "00000002", "00000000", "00000002", "ffffffff"].joined()
        let value = try #require(records(to: group).first)
        #expect(value.hasPrefix(Self.groupKey + "=00010008" + hex(ByteBuffer(string: "consumer"))))
        #expect(value.hasSuffix(["0000000d", subscription, "00000019", assignment].joined()))
    }

    @Test func aMemberOfAStreamsGroupOwnsThePartitionsOfItsActiveTasks() throws {
        let part = StreamsTopology.Subtopology(
            id: "0", sources: ["t"], repartitionSources: [], repartitionSinks: [], changelogs: [], copartitionGroups: [])
        let tasks = [StreamsTask(subtopology: 0, partition: 2), StreamsTask(subtopology: 0, partition: 1, isStandby: true)]
        let progress = Reconciliation(epoch: 1, previousEpoch: 0, assigned: tasks.map { .init(item: $0, since: 1) }, revoking: [])
        let group = image(
            .streams(.begun(StreamsTopology(epoch: 0, subtopologies: [part]), at: Self.time)),
            .streams(.inputs(StreamsInputs(partitionCounts: [3]), metadataVersion: 1)),
            .streams(.member("a", StreamsMemberInfo(processID: "p"))), .streams(.progress(member: "a", progress)))
        let assignment: String = ["0000", "00000001", "000174", "00000001", "00000002", "ffffffff"].joined()
        #expect(try #require(records(to: group).first).hasSuffix("00000015" + assignment))
    }

    @Test func shareGroupsAndTheOffsetsOfOpenTransactionsHaveNoRecords() {
        #expect(records(to: image(.share(.created))).isEmpty)
        let transaction = GroupTransaction(producerID: 1, number: 1)
        let open = image(.transactionalOffsets([change(0, to: 5)], in: transaction, at: Self.time))
        #expect(records(to: open).isEmpty)
        #expect(records(to: image(.transactionEnded(transaction, commits: false, at: Self.time), after: open)).isEmpty)
        #expect(records(to: image(.transactionEnded(transaction, commits: true, at: Self.time), after: open)).count == 2)
    }

    @Test func aGroupWithAnOverlongIDIsLeftOut() {
        let group = image(.offsets([change(0, to: 5)], at: Self.time)).groups["g"]
        let longest = String(repeating: "g", count: OffsetRecords.groupIDBytesMax)
        let records = OffsetRecords.changes(of: longest, from: nil, to: group).flatMap { $0() }
        #expect(records.map { OffsetRecords.group(of: $0.key) } == [longest, longest])
        #expect(OffsetRecords.changes(of: longest + "g", from: nil, to: group).isEmpty)
        #expect(OffsetRecords.group(of: ByteBuffer(bytes: [0, 2, 0, 9, 1])) == nil)
    }

    /// What a new feed makes the writer append, one record in each response.
    private func list(_ image: GroupsImage, into contents: inout ShardContents, responsesMax: Int = .max) -> [OffsetsTopicRecord] {
        var feed = ShardFeed()
        var appended: [OffsetsTopicRecord] = []
        var count = 0
        repeat {
            var allowance = 1
            let records = feed.takeRecords(from: image, within: &allowance)
            #expect(records.count <= 1)
            appended += contents.apply(
                GroupChanges(shard: RaftGroupID(1), token: 1, beginsListing: count == 0, hasMore: feed.hasMore, records: records))
            count += 1
        } while (feed.hasMore || contents.isSweeping) && count < responsesMax
        return appended
    }

    @Test func aListRepeatsNoRecordAndDeletesMissingKeysOnlyAtItsEnd() {
        let commit = GroupRecord.Change.offsets([change(0, to: 5), change(1, to: 5)], at: Self.time)
        let both = image(commit, after: image(commit, of: "other"))
        var contents = ShardContents()
        #expect(list(both, into: &contents).count == 6)
        #expect(list(both, into: &contents).isEmpty)
        let one = image(.deleted, after: both)
        #expect(list(one, into: &contents, responsesMax: 2).isEmpty)
        let tombstones = list(one, into: &contents)
        #expect(tombstones.map { hex($0.key) } == [Self.offsetKey(0), Self.offsetKey(1), Self.groupKey])
        #expect(tombstones.allSatisfy { $0.value == nil })
        #expect(list(one, into: &contents).isEmpty)
    }
}
