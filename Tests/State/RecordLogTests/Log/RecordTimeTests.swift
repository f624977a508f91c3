import Environment
import KafkaRecords
import NIOCore
import SimulatedDisk
import Testing

@testable import RecordLog

@Suite struct RecordTimeTests {
    /// Ten batches of three records, a second apart; the newest record of each is half a second younger than its first.
    private func fixture(tail: Int, segmentBytes: Int64 = 1 << 20) throws -> LogFixture {
        let fixture = try LogFixture(.small(segmentBytes: segmentBytes, tailBytes: tail))
        for number in 0..<10 {
            let time = 1000 * Int64(number + 1)
            try fixture.log.append([try TestBatch(at: Int64(number) * 3, timestamps: [time, time + 500, time + 100]).log])
        }
        return fixture
    }

    @Test func aDeleteHorizonIsNotTheTimeOfARecord() throws {
        var options = RecordBatchBuilder.Options()
        options.deleteHorizon = 9000
        var builder = RecordBatchBuilder(options)
        try builder.append(key: ByteBuffer(string: "k"), value: nil, timestamp: 1000)
        #expect(try RecordBatchHeader(parsing: builder.finish()).time(at: 0).milliseconds == 1000)
    }

    @Test(arguments: [(0, Int64(1 << 20)), (1 << 20, 1 << 20), (0, 300)])
    func aRecordHasTheTimeOfItsBatch(_ tail: Int, _ segmentBytes: Int64) throws {
        let log = try fixture(tail: tail, segmentBytes: segmentBytes).log
        #expect(try log.time(ofRecordAt: 0, readingFiles: true) == RecordTime(milliseconds: 1000, isExact: true))
        #expect(try log.time(ofRecordAt: 1, readingFiles: true) == RecordTime(milliseconds: 1500, isExact: true))
        #expect(try log.time(ofRecordAt: 27, readingFiles: true) == RecordTime(milliseconds: 10_000, isExact: true))
        #expect(try log.time(ofRecordAt: 30, readingFiles: true) == nil)
        log.advanceLogStart(to: 6)
        #expect(
            try log.time(ofRecordAt: 0, readingFiles: true) == RecordTime(milliseconds: 3000, isExact: true), "what is gone is not read")
    }

    @Test func withoutFilesTheTimeIsNeverYounger() throws {
        for segmentBytes in [Int64(300), 1 << 20] {
            let log = try fixture(tail: 0, segmentBytes: segmentBytes).log
            for offset in Int64(0)..<30 {
                let exact = try #require(try log.time(ofRecordAt: offset, readingFiles: true))
                let near = try #require(try log.time(ofRecordAt: offset, readingFiles: false))
                #expect(
                    !near.isExact && near.milliseconds > 0 && near.milliseconds <= exact.milliseconds + 500, "\(offset): \(near), \(exact)")
            }
        }
    }
}
