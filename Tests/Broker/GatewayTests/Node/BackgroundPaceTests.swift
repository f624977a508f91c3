import Environment
import Testing

@testable import Node

@Suite struct BackgroundPaceTests {
    private final class Service: CoreService {
        var turns = 0
        var due: Instant?

        func turn(at now: Instant) -> Instant? {
            turns += 1
            return due.flatMap { $0 > now ? $0 : nil }
        }
    }

    @Test func aBusyCoreSkipsBackgroundServicesButKeepsTheirDeadlinesAndMakesUpForIt() {
        let (service, start) = (Service(), Instant.origin + .seconds(1))
        let background = BackgroundServices(window: .milliseconds(10), [service])
        service.due = start + .milliseconds(3)
        for _ in 0..<100 { #expect(background.turn(at: start) == service.due) }
        #expect(service.turns == 4)
        #expect(background.turn(at: start + .milliseconds(3)) == nil && service.turns == 5)
        #expect(background.turn(at: start + .milliseconds(4)) == start + .milliseconds(10))
        #expect(background.turn(at: start + .milliseconds(10)) == nil && service.turns == 6)
    }

    @Test func anErasureRoundSpreadsManyCheckpointsOverAMinuteAndThenHurries() {
        let (times, step) = (ErasureTimes(limit: .seconds(600)), Duration.milliseconds(250))
        #expect(times.checkpoints(per: step, of: 1000, after: .seconds(1)) == 5)
        #expect(times.checkpoints(per: step, of: 1000, after: .seconds(60)) == .max)
        #expect(times.checkpoints(per: step, of: 100, after: .seconds(1)) == .max)
    }

    @Test func aCoreThatStaysBusyCallsBackgroundServicesOnceInAWindow() {
        let service = Service()
        let background = BackgroundServices(window: .milliseconds(10), [service])
        var calls: [Int] = []
        for (window, turns) in [50, 50, 3, 3].enumerated() {
            service.turns = 0
            for _ in 0..<turns { _ = background.turn(at: Instant.origin + .milliseconds(10 * window)) }
            calls.append(service.turns)
        }
        #expect(calls == [4, 1, 1, 3])
    }
}
