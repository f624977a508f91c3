import Environment
import KafkaProtocol
import Testing

@testable import Authorization

@Suite("What a client may do")
struct RightsTests {
    private static func rules(_ rules: AccessRule...) -> AccessRules {
        var all = AccessRules()
        for rule in rules { all.insert(rule) }
        return all
    }

    private static func rights(
        of principal: String = "User:alice", at address: String = "10.1.2.3", _ rules: AccessRules,
        _ settings: Authorizer.Settings = .init()
    ) -> Rights {
        var authorizer = Authorizer(settings)
        return authorizer.rights(of: Name(principal), at: address, by: rules, version: 1)
    }

    /// Few names and letters, so that patterns meet.
    private static func randomRule(_ random: inout SeededRandom) -> AccessRule {
        let names = ["*", "a", "ab", "abc", "b", "ba", "kafka-cluster"]
        let hosts = ["*", "*", "*", "10.1.2.3", "10.0.0.0/8", "::1", "nowhere", "10.1.2.3/40"]
        let type = ResourceType.allCases.randomElement(using: &random) ?? .topic
        return AccessRule(
            Int.random(in: 0..<4, using: &random) == 0 ? .deny : .allow, AccessOperation.allCases.randomElement(using: &random) ?? .all,
            on: ResourcePattern(type, names.randomElement(using: &random) ?? "a", isPrefix: Bool.random(using: &random)),
            to: ["User:*", "User:alice", "User:bob"].randomElement(using: &random) ?? "", from: hosts.randomElement(using: &random) ?? "*")
    }

    @Test("is what the rules say, looked at one by one", arguments: 0..<40)
    func isWhatTheRulesSay(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var rules = AccessRules()
        for _ in 0..<Int.random(in: 0...60, using: &random) { rules.insert(Self.randomRule(&random)) }
        for _ in 0..<Int.random(in: 0...10, using: &random) {
            if let one = rules.inOrder.randomElement(using: &random) { rules.remove(one) }
        }
        var settings = Authorizer.Settings()
        settings.sharesUnruled = seed % 3 == 0
        let all = rules.inOrder
        #expect(all.count == rules.count && all.allSatisfy(rules.contains))
        var authorizer = Authorizer(settings)
        for principal in ["User:alice", "User:bob", "User:carol"].map({ Name($0) }) {
            for address in ["10.1.2.3", "::1", "::ffff:10.1.2.3", "192.168.0.1"] {
                let rights = authorizer.rights(of: principal, at: address, by: rules, version: 1)
                for type in ResourceType.allCases {
                    for name in ["a", "ab", "abcd", "b", "c", "kafka-cluster"] {
                        for operation in AccessOperation.allCases {
                            let expected = AccessRule.explanation(for: principal, at: address, operation, on: type, name, by: all, settings)
                            #expect(
                                rights.allow(operation, on: type, name) == expected.isAllowed,
                                "seed \(seed): \(principal.text) at \(address), \(operation) on \(type) \(name): \(expected)")
                        }
                    }
                }
            }
        }
    }

    @Test func readImpliesDescribe() {
        let rights = Self.rights(Self.rules(AccessRule(.allow, .read, on: ResourcePattern(.topic, "orders"), to: "User:alice")))
        #expect(rights.operations(on: .topic, "orders") == OperationSet(.read, .describe))
        #expect(rights.operations(on: .topic, "order").isEmpty)
        #expect(rights.operations(on: .group, "orders").isEmpty)
    }

    @Test func aDenialDeniesNoMoreThanItSays() {
        let topic = ResourcePattern(.topic, "orders")
        let rights = Self.rights(
            Self.rules(AccessRule(.allow, .all, on: topic, to: "User:alice"), AccessRule(.deny, .read, on: topic, to: "User:*")))
        #expect(!rights.allow(.read, on: .topic, "orders"))
        #expect(rights.allow(.describe, on: .topic, "orders"))
    }

    @Test func superUsersMayDoEverything() {
        var settings = Authorizer.Settings()
        settings.superUsers = [Name("User:alice")]
        let denial = AccessRule(.deny, .all, on: ResourcePattern(.topic, "*"), to: "User:*")
        #expect(Self.rights(Self.rules(denial), settings).allow(.write, on: .topic, "orders"))
        #expect(!Self.rights(of: "User:Alice", Self.rules(denial), settings).allow(.write, on: .topic, "orders"))
    }

    @Test("to write somewhere is to write a topic that may be, and is not denied")
    func writesSomewhere() {
        func mayWrite(_ rules: AccessRule...) -> Bool {
            var all = AccessRules()
            for rule in rules { all.insert(rule) }
            return Self.rights(all).allowSomewhere(.write, on: .topic)
        }
        func rule(_ permission: Permission, _ name: String, prefix: Bool = false) -> AccessRule {
            AccessRule(permission, .write, on: ResourcePattern(.topic, name, isPrefix: prefix), to: "User:alice")
        }
        #expect(!mayWrite())
        #expect(mayWrite(rule(.allow, "orders")))
        #expect(!mayWrite(rule(.allow, "orders"), rule(.deny, "orders")))
        #expect(!mayWrite(rule(.allow, "orders"), rule(.deny, "*")))
        #expect(!mayWrite(rule(.allow, "orders"), rule(.deny, "ord", prefix: true)))
        #expect(mayWrite(rule(.allow, "orders", prefix: true), rule(.deny, "orders")))
        #expect(mayWrite(rule(.allow, "*"), rule(.deny, "ord", prefix: true)))
    }

    @Test func aRuleThatIsGoneCountsNoMore() {
        let rule = AccessRule(.allow, .read, on: ResourcePattern(.topic, "orders"), to: "User:alice")
        var rules = Self.rules(rule)
        var authorizer = Authorizer(.init())
        #expect(authorizer.rights(of: rule.principal, at: "::1", by: rules, version: 1).allow(.read, on: .topic, "orders"))
        rules.remove(rule)
        #expect(rules.count == 0 && rules.inOrder.isEmpty)
        #expect(!authorizer.rights(of: rule.principal, at: "::1", by: rules, version: 2).allow(.read, on: .topic, "orders"))
    }

    @Test(
        "a name of an operation is read in every spelling",
        arguments: [("Read", AccessOperation.read), ("describe-configs", .describeConfigs), ("IDEMPOTENT_WRITE", .idempotentWrite)])
    func operationNames(text: String, operation: AccessOperation) {
        #expect(AccessOperation(name: text) == operation)
        #expect(AccessOperation(name: "\(operation)") == operation)
        #expect(AccessOperation(name: "reed") == nil)
    }
}
