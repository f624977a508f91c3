import Coordination
import Environment
import NIOCore
import Testing

@testable import GroupCoordinator

struct RecordCodingTests {
    @Test func aRecordComesBackAsItWas() throws {
        for seed in GroupSeeds.chosen(1...20) {
            var make = RandomRecords(seed: seed)
            for record in make.records(200) {
                let back = try GroupRecord(encoded: record.encoded)
                try #require(back == record, "\(GroupSeeds.repeatIt(seed, "RecordCodingTests"))")
                try #require(back.encoded == record.encoded)
            }
        }
    }

    @Test func recordsStandBehindEachOtherInOneEntry() throws {
        var make = RandomRecords(seed: 5)
        let records = make.records(50)
        var writer = EntryWriter()
        for record in records { record.encode(into: &writer) }
        var reader = EntryReader(writer.buffer)
        for record in records { #expect(try GroupRecord(from: &reader) == record) }
        #expect(reader.buffer.readableBytes == 0)
    }

    @Test func aTypicalCommitTakesLessThanHundredBytes() {
        let now = WallTime(milliseconds: 1_795_000_000_123)
        let change = GroupRecord.OffsetChange(
            GroupPartition(topic: "orders.payments.accepted-v2", partition: 11),
            CommittedOffset(offset: 123_456_789_012, leaderEpoch: 7, metadata: "", committedAt: now))
        let record = GroupRecord(group: "billing-service-consumers-eu-west", .offsets([change], at: now))
        #expect(record.encoded.readableBytes == 83)
        #expect(record.encoded.readableBytes < 100)
    }

    @Test func partitionsOfATopicNameItOnce() {
        let now = WallTime(milliseconds: 1_795_000_000_123)
        let topic = String(repeating: "t", count: 200)
        let changes = (0..<50).map {
            GroupRecord.OffsetChange(
                GroupPartition(topic: topic, partition: $0), CommittedOffset(offset: 5, leaderEpoch: -1, metadata: "", committedAt: now))
        }
        #expect(GroupRecord(group: "g", .offsets(changes, at: now)).encoded.readableBytes < 600)
    }

    @Test func noPrefixOfARecordIsARecord() throws {
        var make = RandomRecords(seed: 2)
        for record in make.records(300) {
            let whole = record.encoded
            for length in 0..<whole.readableBytes {
                let prefix = try #require(whole.getSlice(at: whole.readerIndex, length: length))
                #expect(throws: EntryCodingError.self) { try GroupRecord(encoded: prefix) }
            }
        }
    }

    @Test func anUnknownKindOrVersionIsNamed() {
        let unknown = #expect(throws: EntryCodingError.self) { try GroupRecord(encoded: ByteBuffer(bytes: [99, 1, 1, 0x67])) }
        #expect(unknown?.description.contains("kind 99") == true)
        let newer = #expect(throws: EntryCodingError.self) { try GroupRecord(encoded: ByteBuffer(bytes: [7, 9, 1, 0x67])) }
        #expect(newer?.description.contains("kind 7 has version 9") == true)
    }

    @Test func announcedLengthsAreCheckedBeforeMemoryIsTaken() {
        // A commit that announces 2^60 topics, partitions or bytes of name.
        let huge: [UInt8] = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10]
        for start: [UInt8] in [[5, 1], [5, 1, 1, 0x67, 0], [5, 1, 1, 0x67, 0, 1, 1, 0x74], [3, 1, 1, 0x67, 0], [2, 1, 1, 0x67, 2, 0]] {
            #expect(throws: EntryCodingError.self) { try GroupRecord(encoded: ByteBuffer(bytes: start + huge)) }
        }
    }

    @Test func textThatIsNotUTF8IsRefused() {
        #expect(throws: EntryCodingError.self) { try GroupRecord(encoded: ByteBuffer(bytes: [7, 1, 1, 0xFF])) }
    }

    @Test func damagedBytesGiveAnErrorOrARecordAndNothingElse() throws {
        for seed in GroupSeeds.chosen(1...20) {
            var make = RandomRecords(seed: seed)
            var understood = 0
            for record in make.records(100) {
                for _ in 0..<20 {
                    let bytes = record.encoded.damaged(using: &make.random)
                    do throws(EntryCodingError) {
                        let other = try GroupRecord(encoded: bytes)
                        // What was understood can be replayed, written and read again.
                        var image = GroupsImage(replaying: [record])
                        image.replay(other)
                        #expect(try GroupRecord(encoded: other.encoded) == other)
                        understood += 1
                    } catch { #expect(!error.description.isEmpty) }
                }
            }
            #expect(understood > 0 && understood < 2000)
        }
    }
}

extension ByteBuffer {
    /// One to three bytes changed, cut out or put in.
    func damaged(using random: inout SeededRandom) -> ByteBuffer {
        var bytes = Array(readableBytesView)
        for _ in 0..<Int.random(in: 1...3, using: &random) where !bytes.isEmpty {
            let position = Int.random(in: 0..<bytes.count, using: &random)
            switch Int.random(in: 0...3, using: &random) {
            case 0: bytes.remove(at: position)
            case 1: bytes.insert(UInt8(truncatingIfNeeded: random.next()), at: position)
            case 2: bytes[position] ^= 1 << UInt8.random(in: 0...7, using: &random)
            default: bytes[position] = UInt8(truncatingIfNeeded: random.next())
            }
        }
        return ByteBuffer(bytes: bytes)
    }
}
