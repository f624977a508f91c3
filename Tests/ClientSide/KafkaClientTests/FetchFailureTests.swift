import KafkaProtocol
import Testing

@testable import KafkaClient

@Suite struct FetchFailureTests {
    private let start = ContinuousClock.now
    private let timeout = Duration.seconds(3)

    /// Other partitions may fill the responses for longer than the timeout.
    @Test(arguments: [ErrorCode.notLeaderOrFollower, .kafkaStorageError]) func anEmptyResponseEndsAShortFailure(code: ErrorCode) {
        var reader = PartitionReader(TopicPartition("t", 0), at: 0)
        _ = reader.noteFailure(code, at: start, retryTimeout: timeout)
        reader.noteSuccess(fetchingFrom: 0, readableEnd: 9)
        #expect(reader.failingSince == nil)
        let duration = reader.noteFailure(.notLeaderOrFollower, at: start + timeout, retryTimeout: timeout)
        #expect(duration == .zero)
    }

    @Test func storageErrorsAtOneOffsetAddUpAcrossEmptyResponses() {
        var reader = PartitionReader(TopicPartition("t", 0), at: 0)
        for elapsed in [.zero, .seconds(1), timeout] {
            let duration = reader.noteFailure(.kafkaStorageError, at: start + elapsed, retryTimeout: timeout)
            #expect(duration == elapsed)
            reader.noteSuccess(fetchingFrom: 0, readableEnd: 9)
        }
        #expect(reader.failingSince == start)
        reader.noteSuccess(fetchingFrom: 0, readableEnd: 0)
        #expect(reader.failingSince == nil)
    }
}
