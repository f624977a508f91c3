import Environment
import NIOCore
import Testing

@testable import Storage

/// When records without timestamps came.
@Suite struct ArrivalTimesTests {
    @Test func anOffsetWasReachedWhenTheNextEntrySays() {
        var times = ArrivalTimes()
        times.note(100, at: 10)
        times.note(200, at: 20)
        #expect(times.time(below: 10) == 100)
        #expect(times.time(below: 11) == 200)
        #expect(times.time(below: 21) == nil)
        times.removeBelow(10)
        #expect(times.time(below: 5) == 200)
    }

    @Test func entriesStayFewAndNeverGiveTooEarlyATime() {
        var times = ArrivalTimes()
        for offset in 1...10_000 as ClosedRange<Int64> {
            times.note(offset * 10, at: offset)
            #expect(times.time(below: offset) == offset * 10)
        }
        #expect(times.entries.count <= ArrivalTimes.countMax)
        for offset in 1...10_000 as ClosedRange<Int64> { #expect(times.time(below: offset) ?? 0 >= offset * 10) }
    }

    @Test func anImageKeepsThem() {
        var image = PartitionImage()
        image.arrivals.note(1_700_000_000_000, at: 7)
        let batch = ProducerState.Batch(firstSequence: 0, lastSequence: 0, firstOffset: 0, lastOffset: 0, timestamp: 5)
        image.producers.note(batch, producer: 3, epoch: 1)
        #expect(PartitionImage(decoding: image.encoded(at: FeatureLevel(1))) == image)
        image.producers.replay(.expireProducers(before: .max))
        #expect(image.arrivals.time(below: 7) == 1_700_000_000_000)
    }

    /// Nodes of the first release know no such entry: to them it is an expiry of producers.
    @Test func anOlderNodeReadsAnExpiryThatConcernsNobody() throws {
        var bytes = RetentionCommand.noteArrival(time: 1_700_000_000_000).frame.encoded
        let numbers = bytes.readMultipleIntegers(as: (UInt8, UInt8, Int64).self)
        let (kind, version, before) = try #require(numbers)
        #expect(kind == 2 && version == 1)
        #expect(before < Int64.min / 8)
    }
}
