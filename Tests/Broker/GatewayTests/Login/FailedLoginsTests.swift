import Environment
import Testing

@testable import Gateway

struct FailedLoginsTests {
    private let failures = FailedLogins()

    @Test func aRepeatedFailureIsLoggedOnceAMinuteWithItsCount() {
        let notes = (0..<100).map { _ in failures.note("wrong password", from: "a", at: .origin) }
        #expect(notes.count { $0.line != nil } == 1 && notes[0].line != nil && notes.count(where: \.opensWindow) == 1)
        #expect(failures.note("wrong password", from: "b", at: .origin) == ("wrong password", false))
        #expect(failures.endWindow() == ["99 more failed authentications from a in the last minute"])
        #expect(failures.note("wrong password", from: "a", at: .origin) == ("wrong password", true))
        #expect(failures.endWindow().isEmpty)
    }

    @Test func manyNamesAndAddressesCostABoundedNumberOfLines() {
        var logged = 0
        for address in 0..<150 {
            for user in 0..<20 where failures.note("user \(user)", from: "\(address)", at: .origin).line != nil { logged += 1 }
        }
        let lines = failures.endWindow()
        #expect(logged == FailedLogins.addressesMax * FailedLogins.causesMax && lines.count == FailedLogins.addressesMax + 1)
        #expect(logged + lines.reduce(0) { $0 + (Int($1.prefix(while: \.isNumber)) ?? 0) } == 3000)
    }
}
