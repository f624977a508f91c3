import Testing

@testable import Bench

@Suite struct DeliveryTimesTests {
    @Test func aStallCountsForEveryRecordThatWasDueMeanwhile() {
        var times = DeliveryTimes(rate: 1000, measuredFrom: 0)
        times.noteWritten(0..<1000, in: 0, due: 0)
        #expect(times.undelivered == 1000)
        times.noteRead(upTo: 1000, in: 0, at: 1_000_000_000)
        let summary = LatencySummary(times.latencies)
        #expect(times.undelivered == 0 && summary.count == 1000)
        #expect(summary.max == 1000)
        #expect(abs(summary.p50 - 500) < 20)
    }

    @Test func aRecordMayArriveBeforeItsAcknowledgementAndTheWarmUpDoesNotCount() {
        var times = DeliveryTimes(rate: 1000, measuredFrom: 1_000_000)
        times.noteRead(upTo: 7, in: 3, at: 4_000_000)
        times.noteRead(upTo: 9, in: 3, at: 90_000_000)
        times.noteWritten(5..<7, in: 3, due: 0)
        #expect(times.undelivered == 0 && times.latencies.count == 1 && times.latencies.maxNanoseconds == 3_000_000)
    }
}
