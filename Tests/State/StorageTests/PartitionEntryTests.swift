import Environment
import NIOCore
import Testing

@testable import Storage

/// The bytes of a partition's log entries are a released format.
@Suite struct PartitionEntryTests {
    private static func bytes(kind: UInt8, value: Int64, payload: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        var buffer = ByteBuffer(bytes: [kind, 1])
        buffer.writeInteger(value)
        buffer.writeImmutableBuffer(payload)
        return buffer
    }

    private static let commandsWithoutPayload: [(entry: PartitionEntry, kind: UInt8, value: Int64)] = [
        (.retention(.advanceLogStart(77)), 1, 77),
        (.producers(.expireProducers(before: -1)), 2, -1),
        (.producers(.expireProducers(before: -1 << 61)), 2, -1 << 61),
        (.retention(.noteArrival(time: 5)), 2, Int64.min / 2 + 5),
        (.compaction(.noteCleaned(upTo: 77)), 3, 77),
        (.producers(.evictProducers(below: 77)), 12, 77),
        (.retention(.rollSegment), 13, 0),
        (.abortIndex(.indexAborted), 14, 0),
    ]

    private func expect(_ entry: PartitionEntry, isEncodedAs bytes: ByteBuffer) {
        #expect(entry.encoded == bytes)
        #expect(PartitionEntry(decoding: bytes) == entry)
    }

    @Test func aCommandWithoutPayloadIsItsKindAndValue() {
        for (entry, kind, value) in Self.commandsWithoutPayload {
            expect(entry, isEncodedAs: Self.bytes(kind: kind, value: value))
            #expect(PartitionEntry(decoding: Self.bytes(kind: kind, value: value, payload: ByteBuffer(bytes: [0]))) == nil)
        }
    }

    @Test func batchesAndMarkersKeepTheirBytes() {
        let payload = ByteBuffer(bytes: [0, 1, 2])
        expect(.batch(payload), isEncodedAs: payload)
        expect(.openingBatch(OpeningBatchCommand(number: 3, batch: payload)), isEncodedAs: Self.bytes(kind: 15, value: 3, payload: payload))
        expect(.marker(MarkerCommand(serial: .max, batch: payload)), isEncodedAs: Self.bytes(kind: 4, value: -1, payload: payload))
    }

    @Test func unknownKindsAndVersionsAndTruncatedEntriesAreRejected() {
        for kind in Array(5...11) + Array(16...UInt8.max) { #expect(PartitionEntry(decoding: Self.bytes(kind: kind, value: 0)) == nil) }
        #expect(PartitionEntry(decoding: ByteBuffer(bytes: [1, 2, 0, 0, 0, 0, 0, 0, 0, 0])) == nil)
        #expect(PartitionEntry(decoding: ByteBuffer(bytes: [1, 1, 0])) == nil)
        #expect(PartitionEntry(decoding: ByteBuffer()) == nil)
    }
}
