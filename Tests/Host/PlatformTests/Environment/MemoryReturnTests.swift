import Testing

@testable import Platform

struct MemoryReturnTests {
    @Test func memoryGoesBackOnceWhenABurstIsOver() {
        var memory = MemoryReturn(bytesMin: 100)
        let uses = [0, 50, 500, 900, 400, 20, 20, 20, 90, 20, 20, 130, 10, 10, 10]
        #expect(uses.map { memory.isDue(using: $0) }.enumerated().filter(\.element).map(\.offset) == [6, 13])
    }
}
