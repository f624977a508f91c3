import Environment
import KafkaProtocol
import Testing

@testable import ShareDelivery

/// Locks last 30 s, and all records are in one batch.
@Suite struct WorkerPaceTests {
    private let queue = TestQueue(records: 20000, batchSize: 20000)

    /// Fetches, works for a time that depends on the number of records, and accepts them.
    /// - Returns: their number.
    @discardableResult private func poll(by worker: UInt64 = 1, milliseconds: (Int64) -> Int64) throws -> Int {
        let offsets = try queue.fetch(by: worker, max: 500, isStrict: false)
        let duration = milliseconds(Int64(offsets.count))
        queue.milliseconds += duration
        try queue.settle()
        let accept = { try queue.acknowledge(offsets, .accept, by: worker) }
        if duration < 30000 { try accept() } else { #expect(throws: AcknowledgementError.self, performing: accept) }
        return offsets.count
    }

    @Test func aFetchGetsWhatItsWorkerFinishesInAboutHalfTheLock() throws {
        #expect(try (0..<4).map { _ in try poll { $0 * 40 } } == [32, 256, 391, 391])
        #expect(try queue.fetch(by: 2, max: 100).count == 100, "a strict limit is the worker's choice")
    }

    @Test func aNewWorkerStartsLowerAfterALockHasExpired() throws {
        #expect(try poll { $0 * 1000 } == 32)
        #expect(try poll(by: 2) { $0 * 1000 } == 4)
    }

    @Test func aLateAcknowledgementShowsHowSlowAWorkerIs() throws {
        #expect(try (0..<4).map { _ in try poll { $0 * 4000 } } == [32, 3, 5, 5])
    }

    @Test func aWorkerWhoseLockHasExpiredGetsOneRecordUntilItAcknowledges() throws {
        try queue.fetch(isStrict: false)
        queue.milliseconds += 31000
        #expect(try queue.fetch(isStrict: false) == [0])
    }

    @Test func aWorkerThatRunsLongJobsInParallelGetsEverMoreAlsoAfterAPause() throws {
        #expect(try (0..<4).map { _ in try poll { _ in 20000 } } == [32, 40, 50, 62])
        try poll { _ in 40000 }
        #expect(try (0..<3).map { _ in try poll { _ in 20000 } } == [48, 60, 75])
    }

    @Test func aSmallPollThatIsInTimeLowersNothing() throws {
        try poll { _ in 5000 }
        let offsets = try queue.fetch(max: 1)
        queue.milliseconds += 5000
        try queue.acknowledge(offsets, .accept)
        #expect(try poll { _ in 5000 } == 112)
    }

    @Test func aWorkerThatRenewsItsLocksGetsWholeBatches() throws {
        try queue.acknowledge(queue.fetch(isStrict: false), .renew)
        let next = try queue.fetch(max: 500, isStrict: false)
        #expect(next.count == 20000 - 32)
    }

    @Test func aNewWorkerDoesNotInheritTheSpeedOfTheLastOne() throws {
        try poll { _ in 10 }
        queue.dispatcher.release(session: 1, at: queue.time)
        #expect(try poll(by: 2) { $0 * 500 } == 32)
    }

    @Test func aWorkerThatWasSlowWithOneRecordGetsFewOfABurst() throws {
        let offsets = try queue.fetch(max: 1)
        queue.milliseconds += 2000
        try queue.acknowledge(offsets, .accept)
        #expect(try (0..<2).map { _ in try poll { $0 * 2000 } } == [8, 8])
    }

    @Test func quickReleasesDuringAnOutageRaiseNoLimit() throws {
        try poll { $0 * 500 }
        for _ in 0..<2 { try queue.acknowledge(queue.fetch(max: 500, isStrict: false), .release) }
        #expect(try poll { $0 * 500 } == 46)
    }

    @Test func aFetchThatHasReachedItsPaceTakesNothingFromFurtherPartitions() {
        var allowance = FetchAllowance(records: 500, bytes: .max)
        let holder = LockHolder(member: Name("w1"), session: 1)
        let taken = queue.dispatcher.acquire(
            from: [queue.window], below: .max, for: holder, within: &allowance, queue.state, at: queue.time)
        #expect(taken.recordCount == 32)
        #expect(allowance.isUsedUp)
    }
}
