import Environment
import Testing

struct LogLimiterTests {
    @Test func theFirstLineOfAPeriodCountsTheOmittedOnes() {
        let limiter = LogLimiter<AllLines>(lines: 2, per: .seconds(10))
        let lines = [0, 1, 2, 9, 10, 11, 12].map { (second: Int) in limiter.admit(at: .origin + .seconds(second))?.line("a") }
        #expect(lines == ["a", "a", nil, nil, "a (2 similar lines were omitted)", "a", nil])
    }

    @Test func aFullTableAdmitsANewKeyOnlyAfterAPeriodHasEnded() {
        let limiter = LogLimiter<String>(per: .seconds(600), keysMax: 2)
        let lines: [(String, Int)] = [("a", 0), ("a", 1), ("b", 2), ("c", 3), ("a", 599), ("a", 600), ("c", 601), ("c", 602), ("c", 603)]
        let admitted = lines.map { limiter.admit($0.0, at: .origin + .seconds($0.1)) != nil }
        #expect(admitted == [true, false, true, false, false, true, false, true, false])
        let omitted = limiter.forgetAll()
        #expect(omitted.byKey == ["a": 0, "c": 1] && omitted.ofOtherKeys == 2)
    }

    @Test func aTextIsLoggedOnceUntilItsKeyIsForgotten() {
        let limiter = LogLimiter<Int>(lines: 2, per: .seconds(60))
        #expect(["a", "a", "b", "c"].filter { limiter.admit(1, text: $0, at: .origin) != nil } == ["a", "b"])
        limiter.forget(1)
        #expect(limiter.admit(1, text: "a", at: .origin)?.omitted == 0)
    }

    @Test func aLineDoesNotCountTheRepetitionsOfAnotherText() {
        let limiter = LogLimiter<Int>(lines: 5, per: .seconds(60))
        #expect(["a", "a", "b"].map { limiter.admit(1, text: $0, at: .origin)?.omitted } == [0, nil, 0])
        #expect(limiter.forgetAll().byKey == [1: 1])
    }

    @Test func onlyAKeyThatUsesUpItsPeriodIsSilenced() {
        let limiter = LogLimiter<Int>(lines: 2, per: .seconds(1), thenSilentFor: .seconds(60))
        #expect([1, 1, 2].map { limiter.admit($0, at: .origin)?.isLast } == [false, true, false])
        #expect([1, 2].map { limiter.isExhausted($0, at: .origin + .seconds(59)) } == [true, false])
        #expect(limiter.admit(1, at: .origin + .seconds(60)) != nil)
    }
}
