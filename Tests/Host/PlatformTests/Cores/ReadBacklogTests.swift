import NIOCore
import Testing

@testable import Platform

@Suite struct ReadBacklogTests {
    private let start: NIODeadline = .uptimeNanoseconds(0)

    @Test func socketsTakeTurnsAndOneSliceIsScheduledAtATime() {
        var backlog = ReadBacklog<String>()
        var schedules: [Bool] = [backlog.add("a", at: start), backlog.add("b", at: start)]
        var order: [String?] = [backlog.take()]
        schedules += [backlog.add("a", at: start), backlog.endSlice(at: start)]
        order += [backlog.take(), backlog.take(), backlog.take()]
        schedules += [backlog.endSlice(at: start), backlog.add("b", at: start)]
        #expect(order == ["a", "b", "a", nil])
        #expect(schedules == [true, false, false, true, false, true])
    }

    @Test(arguments: [(0, 200), (3000, 1500), (1_000_000, 4000)] as [(Int64, Int64)])
    func aSliceGrowsWithTheWaitForIt(waitedMicroseconds: Int64, sliceMicroseconds: Int64) {
        var backlog = ReadBacklog<String>()
        _ = backlog.add("a", at: start)
        let now = start + .microseconds(waitedMicroseconds)
        #expect(backlog.endOfSlice(beginningAt: now) == now + .microseconds(sliceMicroseconds))
    }
}
