import Testing

@testable import Simulator

@Suite struct TopicHistoryTests {
    private func madeAt10() -> TopicHistory {
        let history = TopicHistory()
        history.add("t")
        history.begins("t", exists: true, at: 5)
        history.settles("t", changed: true, at: 10)
        return history
    }

    @Test func aRequestAfterAChangeSeesIt() throws {
        let history = madeAt10()
        try history.told("t", exists: true, by: 0, invoked: 11)
        #expect(throws: SimulationFailure.self) { try history.told("t", exists: false, by: 0, invoked: 11) }
    }

    @Test func aRequestDuringAChangeSeesEitherState() throws {
        let history = madeAt10()
        for exists in [true, false] { try history.told("t", exists: exists, by: 0, invoked: 9) }
        history.begins("t", exists: false, at: 20)
        for exists in [true, false] { try history.told("t", exists: exists, by: 0, invoked: 30) }
    }

    @Test func aRejectedChangeHasNoEffect() throws {
        let history = madeAt10()
        history.begins("t", exists: false, at: 20)
        history.settles("t", changed: false, at: 25)
        #expect(throws: SimulationFailure.self) { try history.told("t", exists: false, by: 0, invoked: 21) }
    }

    @Test func ofAForgottenNameNothingIsWrong() throws {
        let history = madeAt10()
        history.forget("t")
        try history.told("t", exists: false, by: 0, invoked: 50)
        #expect(history.names.isEmpty)
    }
}
