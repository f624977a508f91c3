import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Testing

@testable import KafkaClient

struct ShareRecordTests {
    /// Reads a batch with the offsets 0 to 4.
    private func read(_ ranges: [ClosedRange<Int64>], isDamaged: Bool = false) throws -> AcquiredBatches {
        var builder = RecordBatchBuilder()
        for number in 0..<5 { try builder.append(key: nil, value: ByteBuffer(string: "\(number)"), timestamp: 1) }
        var bytes = try builder.finish()
        if isDamaged { bytes.setInteger(UInt8(9), at: bytes.writerIndex - 2) }
        var data = ShareFetchResponse.Partition.with { $0.records = bytes }
        data.acquiredRecords = ranges.map { range in
            .with { ($0.firstOffset, $0.lastOffset, $0.deliveryCount) = (range.lowerBound, range.upperBound, 2) }
        }
        return AcquiredBatches(data, of: TopicPartition("t", 0), at: TopicIDPartition(topic: .zero, index: 0), session: 1)
    }

    @Test func onlyAcquiredRecordsAreReturnedAndOffsetsWithoutOneAreGaps() throws {
        let acquired = try read([1...1, 3...7])
        #expect(acquired.records.map(\.text) == ["1", "3", "4"] && acquired.records.allSatisfy { $0.deliveryCount == 2 })
        #expect(acquired.skipped == [AcknowledgedRun(first: 5, last: 7)])
    }

    @Test func aDamagedBatchIsReportedAndReleased() throws {
        let acquired = try read([0...4], isDamaged: true)
        #expect(acquired.records.isEmpty && acquired.failure != nil)
        #expect(acquired.skipped == [AcknowledgedRun(first: 0, last: 4, type: .release)])
    }

    @Test func aSessionNamesOnlyChangesAndMarksRenewals() {
        let address = BrokerAddress(host: "127.0.0.1", port: 1)
        let session = LeaderSession(1, at: address, of: ShareGroupMember(KafkaClient(bootstrap: [address]), group: "g", topics: ["t"]))
        let (first, second) = (TopicIDPartition(topic: .zero, index: 0), TopicIDPartition(topic: .zero, index: 1))
        let (opening, next) = (session.fetchRequest(for: [first, second]), session.fetchRequest(for: [first]))
        #expect(opening.shareSessionEpoch == 0 && opening.topics.map(\.partitions.count) == [2])
        #expect(next.topics.isEmpty && next.forgottenTopicsData.map(\.partitions) == [[1]])
        session.unsent[first] = [AcknowledgedRun(first: 7, last: 7, type: .renew)]
        let (renewal, closing) = (session.acknowledgeRequest(closing: false), session.acknowledgeRequest(closing: true))
        #expect(renewal.isRenewAck && renewal.shareSessionEpoch == 2)
        #expect(renewal.topics.flatMap(\.partitions).flatMap(\.acknowledgementBatches).map(\.acknowledgeTypes) == [[4]])
        #expect(!closing.isRenewAck && closing.shareSessionEpoch == -1 && closing.topics.isEmpty)
    }

    @Test func acknowledgementsAreSortedAndARecordsLatestOneCounts() {
        let given: [(Int64, AcknowledgeType)] = [(2, .renew), (1, .accept), (5, .accept), (2, .accept), (3, .reject)]
        let merged = AcknowledgedRun.merged(given.map { AcknowledgedRun(first: $0.0, last: $0.0, type: $0.1) })
        #expect(merged.map { $0.first...$0.last } == [1...2, 3...3, 5...5] && merged.map(\.type) == [.accept, .reject, .accept])
    }
}
