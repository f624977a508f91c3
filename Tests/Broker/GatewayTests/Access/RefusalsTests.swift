import Authorization
import KafkaProtocol
import Testing

@testable import Gateway

@Suite struct RefusalsTests {
    private let fixture = GatewayFixture(partitions: 1)
    private let refusals = Refusals(isTrial: true)

    private func note(_ principal: String, _ topic: String) {
        let refusal = Refusal(principal: Name(principal), address: "198.51.100.7", operation: .describe, type: .topic, name: Name(topic))
        _ = refusals.note(refusal, in: fixture.environment)
    }

    @Test func aBusyClientDisplacesOnlyItsOwnOldestDenialsAndTheyAreCounted() {
        note("User:bob", "payroll")
        for number in 0..<3000 { note("User:monitor", "t\(number)") }
        let names = refusals.all.map(\.refusal.name.text)
        #expect(names.first == "t2999" && names.last == "payroll" && !names.contains("t0"))
        #expect(names.count <= Refusals.countMax && names.count + refusals.dropped == 3001)
    }

    @Test func longNamesAreShortened() throws {
        note("User:" + String(repeating: "p", count: 30_000), String(repeating: "é", count: 30_000))
        let kept = try #require(refusals.all.first).refusal
        #expect(kept.name.text.hasSuffix("... (60000 bytes)"))
        #expect(max(kept.name.text.utf8.count, kept.principal.text.utf8.count) < Refusals.nameBytesMax + 32)
    }
}
