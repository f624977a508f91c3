import Environment
import Testing

@testable import ShareDelivery

@Suite struct KeyOrderTests {
    @Test func theBacklogOfOneKeyTakesNoMemoryAndDelaysNoOtherKey() throws {
        let queue = TestQueue(batchSize: 1000, keys: String(repeating: "a", count: 5000) + "bc", readSize: 1000)
        #expect(try queue.fetch() == [0, 5000, 5001])
        #expect(queue.dispatcher.byteCount < 64 << 10)
        #expect(queue.dispatcher.busiestKeyOffset == 0)
    }

    @Test func aBacklogIsReadAgainInOrder() throws {
        let queue = TestQueue(keys: String(repeating: "ab", count: 20), readSize: 7, keyedMax: 16)
        for first in stride(from: Int64(0), to: 40, by: 2) {
            #expect(try queue.fetch() == [first, first + 1])
            #expect(queue.dispatcher.keyedCount <= 8)
            #expect(queue.description.unfinished.dropFirst().allSatisfy { $0.state == .blocked })
            try queue.acknowledge([first, first + 1], .accept)
        }
        #expect(queue.description.lag == 0)
    }

    @Test func aRedrivenRecordGoesFirstOnceItsKeyIsNotHeld() throws {
        let queue = TestQueue(keys: "aaa")
        try queue.acknowledge(queue.fetch(), .reject)
        #expect(try queue.fetch() == [1])
        #expect(try queue.redrive([0]) == [.redriven])
        queue.configure { $0.backoffMax = .seconds(1) }
        #expect(try queue.fetch(by: 2) == [])
        #expect(queue.description.unfinished.first?.blockedBy == 1)
        try queue.acknowledge([1], .release)
        #expect(try queue.fetch(by: 2) == [0])
    }

    @Test func aRecordThatWasLockedBeforeOrderingWasEnabledBlocksItsKey() throws {
        let queue = TestQueue(keys: "abba", readSize: 1) { $0.ordersByKey = false }
        try queue.fetch()
        try queue.acknowledge([0, 1, 2], .release)
        queue.configure { $0.ordersByKey = true }
        #expect(try queue.fetch(by: 2, max: 2) == [1])
        try queue.acknowledge([3], .accept)
        #expect(try queue.fetch(by: 2) == [0])
    }

    /// With failovers, redrives, deleted records, changed settings, and keys that are read only bit by bit.
    @Test(arguments: UInt64(1)...4) func onlyTheOldestRecordOfAKeyThatIsNotHeldIsDelivered(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let keys = (0..<60).map { _ in "aaaabbc-".randomElement(using: &random) ?? "-" }
        let queue = TestQueue(keys: String(keys), readSize: 7, keyedMax: 16) {
            ($0.backoff, $0.lockDuration) = (.milliseconds(3), .seconds(999))
        }
        (queue.readsPerFetch, queue.delaysCommits) = (1, true)
        var held: [Int64] = []
        for step in 0..<5000 where step < 300 || queue.state.startOffset < 60 {
            queue.milliseconds += 1
            if random.chance(0.3) { try queue.commitPending() }
            switch Int.random(in: step < 300 ? 0..<60 : 10..<60, using: &random) {
            case 0:
                held = []
                try queue.failOver()
            // The key of a deleted record cannot be read.
            case 1: queue.logStart = min(held.min() ?? 60, queue.logStart + 1)
            case 2...5:
                _ = try queue.redrive(
                    [Int64.random(in: queue.logStart...max(queue.logStart, queue.state.end), using: &random)], isForced: true)
            case 6, 7: queue.configure { $0.ordersByKey = random.chance(0.7) }
            case 8: queue.configure { $0.readsCommitted.toggle() }
            case 9: queue.configure { $0.backoff = .milliseconds(Int64.random(in: 0...20, using: &random)) }
            case 10...35:
                for offset in try queue.fetch(max: 3) {
                    let key = keys[Int(offset)]
                    let unfinished = (queue.logStart..<offset).filter { queue.state.status(at: $0) != nil }
                    try #require(!held.contains(offset))
                    try #require(!queue.rules.ordersByKey || key == "-" || !(held + unfinished).contains { keys[Int($0)] == key })
                    held.append(offset)
                }
                try #require(queue.violations == [])
            default:
                held.shuffle(using: &random)
                guard let offset = held.popLast() else { continue }
                try queue.acknowledge([offset], [.accept, .accept, .release, .undelivered].randomElement(using: &random) ?? .accept)
            }
        }
        #expect(queue.description.lag == 0)
    }
}
