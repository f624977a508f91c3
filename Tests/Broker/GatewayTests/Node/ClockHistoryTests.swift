import Environment
import Testing

@testable import Node

/// Which timestamps a node corrects, after its clock has jumped.
@Suite struct ClockHistoryTests {
    private static let hour: Int64 = 3_600_000
    private static let start: Int64 = 1_800_000_000_000
    private static let errors: [Int64] = [0, -2 * hour, -100 * hour, 1000 - start]

    /// A clock whose error the test sets, and which is read once a minute.
    private struct Machine {
        var history = ClockHistory(ClockHistory.Saved(), at: .origin)
        var elapsed: Int64 = 0
        /// Each reading, and the right time of it.
        var readings: [(shown: Int64, actual: Int64)] = []

        mutating func run(minutes: Int, error: Int64, isConfirmed: Bool = true) {
            for _ in 0..<minutes {
                elapsed += 60_000
                readings.append((start + elapsed + error, start + elapsed))
                history.note(WallTime(milliseconds: start + elapsed + error), isConfirmed: isConfirmed, at: now)
            }
        }

        mutating func restart(downFor minutes: Int64) {
            let text = history.saved(at: now).text
            elapsed += minutes * 60_000
            history = ClockHistory(ClockHistory.Saved(text: text), at: now)
        }

        var now: Instant { Instant.origin + .milliseconds(elapsed) }
    }

    @Test(arguments: 1...200 as ClosedRange<UInt64>) func noReadingEndsUpEarlierThanItWasTaken(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var machine = Machine()
        machine.run(minutes: 5, error: 0)
        // No clock tells a node for how long it was stopped.
        var downtime: Int64 = 0
        for _ in 0..<6 {
            if Bool.random(using: &random) {
                let minutes = Int64.random(in: 0...10, using: &random)
                machine.restart(downFor: minutes)
                downtime += minutes + 1
            }
            let error = Self.errors[Int.random(in: Self.errors.indices, using: &random)]
            machine.run(minutes: Int.random(in: 1...200, using: &random), error: error)
        }
        machine.run(minutes: 1, error: 0)
        let early = machine.readings.filter { machine.history.corrections.actualTime(of: $0.shown) < $0.actual - downtime * 60_000 }
        #expect(early.isEmpty, "seed \(seed)")
    }

    @Test func onlyTheReadingsOfTheFaultAreCorrected() {
        var machine = Machine()
        machine.run(minutes: 600, error: 0)
        machine.run(minutes: 2, error: 1000 - Self.start)
        #expect(machine.history.suspectedLag == Self.start - 1000 && machine.history.corrections.periods.isEmpty)
        machine.run(minutes: 600, error: 0)
        #expect(machine.readings.allSatisfy { machine.history.corrections.actualTime(of: $0.shown) == $0.actual })
    }

    @Test func aNewNodeKnowsThat1970IsWrong() {
        var machine = Machine()
        machine.run(minutes: 2, error: 1000 - Self.start)
        machine.run(minutes: 2, error: 0)
        #expect(machine.readings.allSatisfy { machine.history.corrections.actualTime(of: $0.shown) == $0.actual })
    }

    @Test func aJumpForwardAndADowntimeCorrectNothing() {
        var machine = Machine()
        machine.run(minutes: 5, error: 0)
        machine.restart(downFor: 1000)
        machine.run(minutes: 5, error: 0)
        machine.run(minutes: 5, error: 100 * Self.hour)
        #expect(machine.history.corrections.periods.isEmpty && machine.history.suspectedLag == nil)
    }

    /// A clock that was 45 s fast is set right. Neither a long downtime nor a clock that is far ahead makes more of that.
    @Test(arguments: [false, true]) func aCorrectionIsAtMostWhatTheClockWentBackBy(restarts: Bool) {
        var machine = Machine()
        machine.run(minutes: 5, error: 45_000)
        machine.run(minutes: 5, error: 0)
        machine.run(minutes: 1, error: 1000 * Self.hour, isConfirmed: false)
        #expect(machine.history.corrections.periods.isEmpty && machine.history.suspectedLag == 45_000)
        if restarts { machine.restart(downFor: 30_000) }
        machine.run(minutes: 1, error: restarts ? 0 : 1000 * Self.hour)
        #expect(machine.history.corrections.periods.map(\.lag) == [45_000])
    }

    @Test func aStartIn1970AfterALongDowntimeIsCorrectedInFull() {
        var machine = Machine()
        machine.run(minutes: 5, error: 0)
        machine.restart(downFor: 30_000)
        machine.run(minutes: 2, error: -Self.start)
        machine.run(minutes: 2, error: 0)
        #expect(machine.readings.allSatisfy { machine.history.corrections.actualTime(of: $0.shown) == $0.actual })
    }

    @Test func anUnconfirmedClockThatIsAheadMakesNoOtherSuspect() {
        var machine = Machine()
        machine.run(minutes: 5, error: 0)
        machine.run(minutes: 1, error: 100 * Self.hour, isConfirmed: false)
        machine.run(minutes: 5, error: 0)
        #expect(machine.history.suspectedLag == nil)
    }

    @Test func aClockThatRunsEvenlyForAMonthIsRight() {
        var machine = Machine()
        machine.run(minutes: 5, error: 100 * Self.hour)
        machine.run(minutes: 31 * 24 * 60, error: 0)
        #expect(machine.history.suspectedLag == nil && machine.history.corrections.periods.isEmpty)
    }

    @Test func theReportsOfOneFaultAreJoinedAndNonsenseIsIgnored() {
        var history = ClockHistory(ClockHistory.Saved(text: "latest x\ncorrected 1 2\nsuspected 1 2 \(Int64.max)\n"), at: .origin)
        history.learn([.init(first: 10, last: 20, lag: Self.hour), .init(first: 15, last: 30, lag: Self.hour + 5)])
        history.learn([.init(first: .min, last: .max, lag: .max), .init(first: 5, last: 4, lag: 1), .init(first: 1, last: 2, lag: -1)])
        #expect(history.corrections.periods == [.init(first: 10, last: 30, lag: Self.hour + 5)] && history.suspectedLag == nil)
    }
}
