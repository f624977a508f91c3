import Testing

@testable import RecordLog

@Suite struct WriteStepsTests {
    private func steps(_ group: Int = 4096, delaying bytes: Int64) -> WriteSteps {
        var steps = WriteSteps(directory: "partitions/\(group)")
        steps.delayedBytesMax = bytes
        return steps
    }

    @Test(arguments: [4096, 4097, 5000]) func withoutADelayEachCompletePageIsWrittenBackOnce(group: Int) {
        let steps = steps(group, delaying: 0)
        var end: Int64 = 0
        for position in stride(from: Int64(0), to: 10_000_000, by: 33_333) {
            let due = steps.completedSteps(by: position..<position + 33_333)
            #expect(due.lowerBound == end && due.count <= 256 << 10)
            end = due.upperBound
            #expect(end.isMultiple(of: 4096) && end <= position + 33_333)
        }
        #expect(end > 9_000_000)
    }

    @Test func eachStepHasOneWrite() {
        let steps = steps(delaying: 64 << 10)
        var written: Int64 = 0
        var writes = 0
        for position in stride(from: Int64(0), to: 655_360, by: 1024) {
            let append = position..<position + 1024
            guard !steps.delays(append, after: Int(position - written)) else { continue }
            written = append.upperBound
            writes += 1
        }
        #expect(writes == 10)
    }

    @Test func logsThatGrowTogetherTakeTurns() {
        let all = (4096..<5096).map { steps($0, delaying: 64 << 10) }
        for position in stride(from: Int64(0), to: 300_000, by: 2000) {
            let append = position..<position + 2000
            #expect(all.count { !$0.delays(append, after: 0) } <= 50)
            #expect(all.count { !$0.completedSteps(by: append).isEmpty } <= 50)
        }
    }
}
