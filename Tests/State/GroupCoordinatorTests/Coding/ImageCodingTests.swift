import Coordination
import Environment
import NIOCore
import Testing

@testable import GroupCoordinator

struct ImageCodingTests {
    /// Whether an image made at any index, brought through `snapshot`, and given what came after, ends where the one that lived on did.
    private func snapshotsServe(_ records: [GroupRecord], _ snapshot: (GroupsImage) throws -> GroupsImage) rethrows -> Bool {
        let live = GroupsImage(replaying: records)
        var image = GroupsImage()
        for (index, record) in records.enumerated() {
            var restored = try snapshot(image)
            for later in records[index...] { restored.replay(later) }
            if restored != live || restored.encoded != live.encoded { return false }
            image.replay(record)
        }
        return true
    }

    @Test func aSnapshotAtAnyIndexAndWhatFollowedEqualsWhatLivedOn() throws {
        for seed in GroupSeeds.chosen(1...10) {
            var make = RandomRecords(seed: seed)
            let serves = try snapshotsServe(make.records(120)) { try GroupsImage(encoded: $0.encoded) }
            #expect(serves, "\(GroupSeeds.repeatIt(seed, "ImageCodingTests"))")
        }
    }

    @Test func aSnapshotThatForgetsOffsetsMembersOrHistoryIsNoticed() {
        var make = RandomRecords(seed: 1)
        let records = make.records(120)
        func forgetting(_ forget: (inout GroupImage) -> Void) -> Bool {
            snapshotsServe(records) { image in
                var image = image
                for name in image.groups.names { forget(&image.groups[name]!) }
                return image
            }
        }
        #expect(forgetting { _ in })
        #expect(!forgetting { $0.offsets = OffsetTable() })
        #expect(!forgetting { $0.classic.members = [:] })
        #expect(!forgetting { $0.classic.history = [] })
        #expect(!forgetting { $0.classic.emptySince = nil })
        #expect(!forgetting { $0.classic.leader = nil })
        #expect(!forgetting { $0.classic.generation = 0 })
    }

    /// The coordinator asserts that there is no such group, so no stored byte may bring one about.
    @Test func anEmptyGroupWithMembersIsRejected() throws {
        var make = RandomRecords(seed: 1)
        let records = make.records(120)
        let images = records.indices.lazy.map { GroupsImage(replaying: Array(records[...$0])) }
        func groupWithMembers(in image: GroupsImage) -> String? {
            image.groups.names.first { image.groups[$0]?.classic.members.isEmpty == false }
        }
        var image = try #require(images.first { groupWithMembers(in: $0) != nil })
        let name = try #require(groupWithMembers(in: image))
        image.groups[name]?.classic.phase = .empty
        #expect(throws: EntryCodingError.self) { try GroupsImage(encoded: image.encoded) }
    }

    @Test func equalImagesGiveEqualBytesHoweverTheyCameAbout() {
        let now = WallTime(milliseconds: 1000)
        let partitions = ["a", "b", "c"].flatMap { topic in (0..<5).map { GroupPartition(topic: topic, partition: $0) } }
        func image(_ partitions: [GroupPartition], _ groups: [String]) -> GroupsImage {
            var image = GroupsImage()
            for group in groups {
                for partition in partitions {
                    let offset = CommittedOffset(offset: 1, leaderEpoch: -1, metadata: "", committedAt: now)
                    image.replay(GroupRecord(group: group, .offsets([GroupRecord.OffsetChange(partition, offset)], at: now)))
                }
            }
            return image
        }
        let groups = (0..<20).map { "group-\($0)" }
        var random = SeededRandom(seed: 3)
        let one = image(partitions, groups)
        for _ in 0..<10 {
            let other = image(partitions.shuffled(using: &random), groups.shuffled(using: &random))
            #expect(one == other)
            #expect(one.encoded == other.encoded)
        }
    }

    @Test func noPrefixOfAnImageIsAnImage() throws {
        var make = RandomRecords(seed: 4)
        let whole = GroupsImage(replaying: make.records(60)).encoded
        #expect(whole.readableBytes > 200)
        for length in 0..<whole.readableBytes {
            let prefix = try #require(whole.getSlice(at: whole.readerIndex, length: length))
            #expect(throws: EntryCodingError.self) { try GroupsImage(encoded: prefix) }
        }
    }

    @Test func anImageOfANewerVersionIsNamed() {
        let error = #expect(throws: EntryCodingError.self) { try GroupsImage(encoded: ByteBuffer(bytes: [9, 0])) }
        #expect(error?.description.contains("version 9") == true)
    }

    @Test func namesThatStandTwiceAreDamage() {
        var once = EntryWriter()
        GroupsImage(replaying: [GroupRecord(group: "g", .offsets([], at: WallTime(milliseconds: 5)))]).encode(into: &once)
        let group = Array(once.buffer.readableBytesView.dropFirst(2))
        #expect(throws: Never.self) { try GroupsImage(encoded: ByteBuffer(bytes: [1, 1] + group)) }
        #expect(throws: EntryCodingError.self) { try GroupsImage(encoded: ByteBuffer(bytes: [1, 2] + group + group)) }
    }

    @Test func damagedImagesGiveAnErrorOrAnImageAndNothingElse() throws {
        for seed in GroupSeeds.chosen(1...10) {
            var make = RandomRecords(seed: seed)
            let whole = GroupsImage(replaying: make.records(60)).encoded
            for _ in 0..<500 {
                do throws(EntryCodingError) {
                    let other = try GroupsImage(encoded: whole.damaged(using: &make.random))
                    #expect(try GroupsImage(encoded: other.encoded) == other)
                } catch { #expect(!error.description.isEmpty) }
            }
        }
    }
}
