import Testing

@testable import Platform

struct MemoryReturnTests {
    @Test func memoryGoesBackOnceWhenABurstIsOver() {
        var memory = MemoryReturn(bytesMin: 100)
        let uses = [0, 50, 500, 900, 400, 20, 20, 20, 90, 20, 20, 130, 10, 10, 10]
        #expect(uses.map { memory.isDue(using: $0, process: nil) }.enumerated().filter(\.element).map(\.offset) == [6, 13])
    }

    /// The checks at which memory is returned, if none of them finds records in memory.
    /// - Parameter kept: the size of the process after a return.
    private func returns(sizes: [Int], kept: Int, busyUntil: Int = 0) -> [Int] {
        var memory = MemoryReturn(bytesMin: 100)
        var due: [Int] = []
        for (check, size) in sizes.enumerated() {
            let time = MemoryReturn.interval * min(check, busyUntil)
            guard memory.isDue(using: 0, process: ProcessUsage(anonymousBytes: size, processorTime: time)) else { continue }
            memory.noteReturn(process: ProcessUsage(anonymousBytes: kept, processorTime: time))
            due.append(check)
        }
        return due
    }

    @Test func aBurstBetweenTwoChecksIsFoundOnceTheProcessHasStoppedGrowing() {
        #expect(returns(sizes: [10, 150, 300, 301, 10, 10, 90, 90], kept: 10) == [3])
    }

    @Test func aBusyProcessKeepsItsMemory() {
        #expect(returns(sizes: [10, 300, 300, 300, 300, 10], kept: 10, busyUntil: 3) == [4])
    }

    @Test func memoryThatIsInUseCausesOnlyOneReturn() {
        #expect(returns(sizes: [10, 300, 300, 300, 350, 350, 100, 250, 250], kept: 300) == [2, 8])
    }

    @Test func memoryThatExpiredTablesHaveFreedGoesBackWithinFiveMinutes() {
        let sizes = Array(repeating: 300, count: 130)
        #expect(returns(sizes: sizes, kept: 300) == [1, 61, 121])
        #expect(returns(sizes: sizes, kept: 300, busyUntil: 130).isEmpty)
        #expect(returns(sizes: Array(repeating: 90, count: 130), kept: 90).isEmpty)
    }

    @Test func theUsageOfThisProcessIsKnown() throws {
        let usage = try #require(ProcessUsage.current())
        #expect(usage.anonymousBytes > 0 && usage.processorTime > .zero)
    }
}
