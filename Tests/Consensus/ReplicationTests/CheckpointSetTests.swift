import Synchronization
import Testing

@testable import Replication

@Suite struct CheckpointSetTests {
    private final class Trace: Sendable {
        let events = Mutex<[String]>([])

        func note(_ event: String) { events.withLock { $0.append(event) } }

        func checkpoint(_ name: String, stepsLeft: Int) -> Checkpoint {
            Checkpoint(step: {
                self.note(name)
                guard stepsLeft > 1 else { return .finished(CheckpointOutcome(isDurable: true)) }
                return .continues(self.checkpoint(name, stepsLeft: stepsLeft - 1))
            })
        }

        func member(_ name: String, steps: Int) -> CheckpointSet.Member {
            CheckpointSet.Member(checkpoint: checkpoint(name, stepsLeft: steps)) { _ in self.note("\(name) finished") }
        }
    }

    @Test func theCheckpointsOfASetTakeTheirStepsInTurns() {
        let trace = Trace()
        for job in CheckpointSet.jobs(for: [trace.member("a", steps: 3), trace.member("b", steps: 1), trace.member("c", steps: 2)]) {
            job()
        }
        #expect(trace.events.withLock { $0 } == ["a", "b", "b finished", "c", "a", "c", "c finished", "a", "a finished"])
    }

    @Test func manyCheckpointsFormSeveralSetsAndEachFinishesOnce() {
        let trace = Trace()
        let jobs = CheckpointSet.jobs(for: (0..<33).map { trace.member("\($0)", steps: 2) })
        #expect(jobs.count == 5)
        for job in jobs { job() }
        #expect(trace.events.withLock { $0 }.filter { $0.hasSuffix("finished") } == (0..<33).map { "\($0) finished" })
    }
}
