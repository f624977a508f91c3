import Coordination
import Testing

@testable import ShareDelivery

@Suite struct UnreadBacklogTests {
    @Test func aKeyThatWaitsOnlyForAReadOfTheLogHasAnAvailableRecord() throws {
        let queue = TestQueue(keys: String(repeating: "a", count: 2000))
        let first = try queue.fetch()
        #expect(!queue.description.unfinished.contains { $0.state == .available })
        try queue.acknowledge(first, .accept)
        // As while tiered storage is down.
        queue.readsPerFetch = 0
        while let offset = try queue.fetch().first { try queue.acknowledge([offset], .accept) }
        let described = queue.description
        try #require(described.lag > 1)
        #expect(described.unfinished.map(\.state) == [.available, .blocked])
        #expect(described.unfinished.map(\.firstOffset) == [described.startOffset, described.startOffset + 1])
    }
}
