import Environment
import Testing

@testable import RecordLog

@Suite struct AbortIndexFormatTests {
    private let index = AbortIndex(
        offsets: 10..<50, completeBelow: 70,
        spans: [
            AbortedSpan(producerID: 3, firstOffset: 12, markerOffset: 14), AbortedSpan(producerID: 1, firstOffset: 10, markerOffset: 60),
        ])

    @Test func anyChangedOrMissingByteIsNoticed() {
        let bytes = index.encoded(for: "a")
        #expect(AbortIndex(decoding: bytes, for: "a") == index)
        for position in bytes.indices {
            var changed = bytes
            changed[position] ^= 0x10
            #expect(AbortIndex(decoding: changed, for: "a") == nil && AbortIndex(decoding: Array(bytes[..<position]), for: "a") == nil)
        }
    }

    @Test func aFileFromAnotherPartitionIsNotUsed() {
        #expect(AbortIndex(decoding: index.encoded(for: "partitions/4096/0.txnindex"), for: "partitions/4097/0.txnindex") == nil)
    }

    @Test func anIndexIsOutdatedWhenLaterMarkersOrRecordsMatter() {
        #expect(index.covers(10..<50, markersBelow: 70))
        #expect(!index.covers(10..<50, markersBelow: 71))
        #expect(index.covers(10..<60, markersBelow: 50))
        #expect(!index.covers(10..<60, markersBelow: 51))
        #expect(!index.covers(11..<50, markersBelow: 50))
    }
}
