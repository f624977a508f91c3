import Environment
import KafkaProtocol
import NIOCore
import Testing

@testable import ShareDelivery

@Suite struct StoredBacklogTests {
    /// The first record of key `a` is locked, and all records of `b` are accepted.
    private func blocked(pairs: Int = 100, parkedRangesMax: Int = 2) throws -> TestQueue {
        let keys = String(repeating: "ab", count: pairs)
        let queue = TestQueue(keys: keys, readSize: 20, keyedMax: 16) { $0.parkedRangesMax = parkedRangesMax }
        try #require(try queue.fetch(by: 9, max: 1) == [0])
        try #require(try drain(queue) == Array(stride(from: 1, to: Int64(2 * pairs), by: 2)))
        return queue
    }

    private func drain(_ queue: TestQueue) throws -> [Int64] {
        var accepted: [Int64] = []
        while case let offsets = try queue.fetch(), !offsets.isEmpty {
            try #require(queue.violations == [])
            try queue.acknowledge(offsets, .accept)
            accepted += offsets
        }
        return accepted
    }

    private func evens(from start: Int64 = 0) -> [Int64] { Array(stride(from: start, to: 200, by: 2)) }

    @Test(arguments: [100, 1000]) func theStateDoesNotGrowWithAnInterleavedBacklog(pairs: Int) throws {
        let queue = try blocked(pairs: pairs)
        var stored = ByteBuffer()
        queue.table.encode(into: &stored)
        #expect(stored.readableBytes < 100)
        #expect(queue.state.byteCount + queue.dispatcher.byteCount < 4096)
        #expect(queue.description.lag == Int64(pairs))
    }

    @Test func aNewLeaderDeliversTheBacklogOnceAndInOrder() throws {
        let queue = try blocked()
        try queue.failOver()
        #expect(try drain(queue) == evens())
        #expect(queue.state == DeliveryState(epoch: 1, end: 200))
    }

    @Test func rangesFromBeforeTheFeatureLevelAreStoredByTheNextLeader() throws {
        let queue = try blocked(parkedRangesMax: .max)
        try #require(queue.state.rangeCount == 100 && !queue.table.hasStoredBacklogs)
        queue.configure { $0.parkedRangesMax = 2 }
        try queue.failOver()
        #expect(try queue.fetch() == [0])
        #expect(queue.state.rangeCount == 4)
        #expect(queue.description.lag == 100)
    }

    @Test func theBacklogIsDeliveredAfterOrderingIsTurnedOff() throws {
        let queue = try blocked()
        queue.configure { $0.ordersByKey = false }
        #expect(try drain(queue).sorted() == evens(from: 2))
        #expect(queue.description.lag == 1)
    }

    @Test(arguments: [Int64(100), 200]) func deletedRecordsOfABacklogAreCountedAndLeaveTheLag(logStart: Int64) throws {
        let queue = try blocked()
        try queue.failOver()
        var counter = DeletedRecordCounter()
        counter.proposed(.trim(below: logStart), queue.dispatcher, queue.state)
        let deleted = counter.committed(.trim(below: logStart))
        queue.logStart = logStart
        #expect(deleted == logStart / 2)
        #expect(queue.description.lag == 100 - deleted)
        #expect(try drain(queue) == evens(from: logStart))
        #expect(queue.description.lag == 0)
    }

    @Test func aResetDropsTheBacklog() throws {
        var table = try blocked().table
        try #require(table.hasStoredBacklogs)
        table.replay(DeliveryCommand(group: Name("g"), epoch: 2, action: .reset(startOffset: 50)))
        #expect(table[Name("g")] == DeliveryState(epoch: 2, end: 50))
    }

    @Test(arguments: [2, 4, 100]) func aRecoveryPointLosesNoRecordOfABacklog(rangesMax: Int) throws {
        let state = try blocked().state
        let saved = SavedDeliveries.encode(state, rangesMax: rangesMax)
        let restored = TestQueue(keys: String(repeating: "ab", count: 100), readSize: 20)
        try restored.commit(#require(SavedDeliveries.action(restoring: saved, in: 0..<200)))
        try restored.failOver()
        #expect((restored.state == state) == (rangesMax == 100))
        #expect(try drain(restored).filter { $0.isMultiple(of: 2) } == evens())
    }

    @Test func aLargeReadIsStoredInSeveralEntries() throws {
        let queue = TestQueue(batchSize: 1000, keys: String(repeating: "a-", count: 21000), keyedMax: 16) { $0.parkedRangesMax = 2 }
        queue.delaysCommits = true
        try queue.fetch(max: 1)
        #expect(queue.dispatcher.planner.uncommittedCount == 2)
        try queue.commitPending()
        #expect(queue.state.backlogs.spanCount == 1)
        #expect(queue.state.backlogs.recordCount == 20996)
    }

    @Test func damagedBytesAreRejectedOrCanBeReplayed() throws {
        let queue = try blocked()
        let move = BacklogMove(key: 1, isStoring: true, span: 200..<210, offsets: [200..<202, 209..<210])
        let moved = DeliveryCommand(group: Name("g"), epoch: 1, action: .moveBacklogs([move])).encoded
        let saved = SavedDeliveries.encode(queue.state, rangesMax: 100)
        var random = SeededRandom(seed: 1)
        for round in 0..<2000 {
            var raw = Array((round.isMultiple(of: 2) ? moved : saved).readableBytesView)
            raw[Int.random(in: raw.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            guard let command = DeliveryCommand(decoding: ByteBuffer(bytes: raw)) else { continue }
            var table = queue.table
            table.replay(DeliveryCommand(group: Name("g"), epoch: 1, action: command.action))
            var bytes = ByteBuffer()
            table.encode(into: &bytes)
            #expect(DeliveryTable(reading: &bytes) == table)
        }
    }

    /// With failovers, redrives, changed settings, commits that take time, and in odd seeds deleted records.
    @Test(arguments: UInt64(1)...40) func deliveriesAndLagAgreeWithAModel(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let keys = (0..<150).map { _ in "aaaabbc-".randomElement(using: &random) ?? "-" }
        let queue = TestQueue(keys: String(keys), readSize: Int64.random(in: 5...40, using: &random), keyedMax: 16) {
            $0.parkedRangesMax = 2
            $0.deliveryCountLimit = 1000
        }
        var unfinished = Set<Int64>(0..<150)
        var held = try queue.fetch()
        try #require(queue.state.hasStoredBacklogs)
        queue.readsPerFetch = 1
        queue.delaysCommits = true
        queue.onCommit = { action in
            guard case .change(let changes) = action else { return }
            for change in changes {
                if change.status.isFinished { unfinished.subtract(change.offsets) } else { unfinished.formUnion(change.offsets) }
            }
        }
        for step in 0..<9000 where step < 500 || queue.state.startOffset < 150 {
            if random.chance(0.3) { try queue.commitPending() }
            switch Int.random(in: step < 500 ? 0..<60 : 8..<60, using: &random) {
            case 0:
                held = []
                try queue.failOver()
            case 1 where seed % 2 == 1: queue.logStart = min(held.min() ?? 150, queue.logStart + 15)
            case 2...4: _ = try queue.redrive(queue.state.failed.runs.map(\.range.lowerBound))
            case 5, 6: queue.configure { $0.ordersByKey = random.chance(0.8) }
            case 7: queue.configure { $0.readsCommitted.toggle() }
            case 8...35:
                for offset in try queue.fetch(max: 4) {
                    let key = keys[Int(offset)]
                    let ahead = held + unfinished.filter { $0 >= queue.logStart && $0 < offset }
                    try #require(unfinished.contains(offset) && !held.contains(offset))
                    try #require(!queue.rules.ordersByKey || key == "-" || !ahead.contains { keys[Int($0)] == key })
                    held.append(offset)
                }
                try #require(queue.violations == [])
                if queue.logStart == 0 { try #require(queue.state.lag(in: 0..<150) == Int64(unfinished.count)) }
            default:
                held.shuffle(using: &random)
                guard let offset = held.popLast() else { continue }
                try queue.acknowledge([offset], [.accept, .accept, .release, .reject].randomElement(using: &random) ?? .accept)
            }
        }
        #expect(unfinished.allSatisfy { $0 < queue.logStart })
        #expect(queue.description.lag == 0)
    }
}
