import Foundation
import Gateway
import Testing

struct PrincipalRulesTests {
    private static let rules = #"""
        RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L,
        RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?)$/$1@$2/,
        RULE:^cn=([a-z]+),dc=(.*)$/$2\/$1/U,
        DEFAULT
        """#

    @Test(arguments: [
        ("CN=Duke,OU=ServiceUsers,O=Org,C=US", "duke"),
        ("CN=Duke,OU=SME,O=mycp,L=Fulton", "Duke@SME"),
        ("cn=duke,dc=com", "COM/DUKE"),
        ("OU=JavaSoft,C=US", "OU=JavaSoft,C=US"),
    ])
    func theFirstRuleThatMatchesAllOfANameCounts(name: String, principal: String) throws {
        #expect(try PrincipalRules(Self.rules).apply(to: name) == principal)
    }

    @Test func aNameThatNoRuleMatchesHasNoPrincipal() throws {
        #expect(try PrincipalRules("RULE:^CN=(.*)$/$1/").apply(to: "O=x") == nil)
        #expect(try PrincipalRules("").apply(to: "O=x") == nil)
        #expect(try PrincipalRules("RULE:CN=a/x/").apply(to: "CN=ab") == nil, "a part of the name is not enough")
        #expect(PrincipalRules().apply(to: "O=x") == "O=x")
    }

    @Test(arguments: [
        (#"RULE:CN=(.*)/$1$2$0/"#, "a$2CN=a"),  // no second group: it stays as written
        (#"RULE:CN=(.*)/\$1-$12/"#, "$1-a2"),
        (#"RULE:CN=((a))/$2/ , DEFAULT"#, "a"),
        (#"  ,, RULE:.+/\/,/L,,"#, "/,"),
    ])
    func replacementsAreReadAsKafkaReadsThem(rule: String, result: String) throws {
        #expect(try PrincipalRules(rule).apply(to: "CN=a") == result)
    }

    @Test(arguments: [
        "default", "DEFAULT/L", "DEFAULTS", "RULE:CN=(.*)/$1", "rule:CN=(.*)/$1/", "RULE:^CN=(.*)$/$1/L/U", "RULE:a/b/LU", "RULE:(/x/",
        "CN=a",
        #"RULE:a/b\/"#,
    ])
    func anInvalidRuleIsRejected(text: String) {
        #expect(throws: PrincipalRules.Problem.self) { _ = try PrincipalRules(text) }
    }

    private struct Table: Decodable {
        struct Row: Decodable {
            var rule: String
            /// By the index of the name; nil: Kafka throws.
            var principals: [String: String]?
        }

        var names: [String]
        var rules: [Row]
    }

    /// Tests/Clients/security/test_principal_mapping.py checks the table against Kafka's `SslPrincipalMapper`.
    @Test func everyRuleGivesWhatKafkaGives() throws {
        let file = URL(fileURLWithPath: #filePath).appending(path: "../../../../Clients/principal_mapping.json").standardized
        let table = try JSONDecoder().decode(Table.self, from: try Data(contentsOf: file))
        #expect(table.rules.count > 80 && table.names.count > 20)
        for row in table.rules {
            guard let principals = row.principals else {
                #expect(throws: PrincipalRules.Problem.self, "\(row.rule)") { _ = try PrincipalRules(row.rule) }
                continue
            }
            let rules = try PrincipalRules(row.rule)
            for (index, name) in table.names.enumerated() {
                let (ours, kafkas) = (rules.apply(to: name), principals["\(index)"])
                #expect(ours.map { Array($0.unicodeScalars) } == kafkas.map { Array($0.unicodeScalars) }, "\(row.rule) of \(name)")
            }
        }
    }

    @Test(arguments: [#"(?U)\w+"#, #"(?d).*"#, #"(?i)(a)\1"#, #"\X"#, #"\p{InGreek}"#, #"\p{javaLowerCase}"#, #"a{2}{3}"#, #"\b{g}"#])
    func javaSyntaxWithoutAnExactTranslationIsRefused(pattern: String) throws {
        let problem = try #require(throws: PrincipalRules.Problem.self) { _ = try PrincipalRules("RULE:\(pattern)/x/") }
        #expect(problem.description.contains(pattern))
    }

    @Test func aSearchThatIsAbandonedRejectsTheClient() throws {
        let rules = try PrincipalRules(#"RULE:(?:\w+)+\d/digit/,DEFAULT"#)
        #expect(rules.apply(to: "aaa") == "aaa")
        #expect(rules.apply(to: String(repeating: "a", count: 60)) == nil)
    }
}
