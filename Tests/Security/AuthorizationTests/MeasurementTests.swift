import Authorization
import Environment
import Foundation
import KafkaProtocol
import Testing

/// Times, not laws: `MARTLET_MEASURE=<rounds> swift test -c release --filter DecisionMeasurementTests` prints them. Without the variable a
/// few rounds run, so that this keeps working.
@Suite(.serialized) struct DecisionMeasurementTests {
    private static let rounds = ProcessInfo.processInfo.environment["MARTLET_MEASURE"].flatMap { Int($0) } ?? 100

    @Test(arguments: [1, 10_000]) func aDecision(rules count: Int) {
        var rules = AccessRules()
        for number in 0..<count {
            let resource = ResourcePattern(.topic, "team-\(number).", isPrefix: number.isMultiple(of: 2))
            rules.insert(AccessRule(.allow, .read, on: resource, to: "User:alice"))
        }
        var authorizer = Authorizer(Authorizer.Settings())
        let rights = authorizer.rights(of: Name("User:alice"), at: "10.0.0.1", by: rules, version: 1)
        var allowed = 0
        let begin = ContinuousClock.now
        for round in 0..<Self.rounds where rights.allow(.read, on: .topic, round.isMultiple(of: 2) ? "team-0.orders" : "elsewhere") {
            allowed += 1
        }
        let each = (ContinuousClock.now - begin) / .nanoseconds(1) / Double(Self.rounds)
        print("a decision with \(count) rules: \(Int(each)) ns")
        #expect(allowed == (Self.rounds + 1) / 2)
    }
}
