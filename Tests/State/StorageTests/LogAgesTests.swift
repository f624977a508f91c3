import Environment
import Testing

@testable import Storage

@Suite struct LogAgesTests {
    private func end(_ ages: LogAges, after seconds: Int) -> Int64 { ages.end(atLeast: .seconds(160), before: .origin + .seconds(seconds)) }

    @Test func inheritedRecordsAreAsOldAsTheLeadership() {
        let ages = LogAges(end: 5, at: .origin)
        #expect(end(ages, after: 159) == 0)
        #expect(end(ages, after: 160) == 5)
    }

    @Test func agesAreNeverOverestimated() {
        var ages = LogAges(end: 0, at: .origin)
        // One record a second, and a look each second.
        for second in 1...1000 {
            ages.note(end: Int64(second), at: .origin + .seconds(second), upTo: .seconds(160))
            let reported = end(ages, after: second)
            #expect(reported <= max(0, second - 160))
            #expect(reported >= second - 160 - 10, "at most a sixteenth late")
        }
    }
}
