import Environment
import GroupAssignment
import Testing

@Suite struct TopicExpressionTests {
    @Test(
        arguments: [
            ("orders", ["orders"], ["orders2", "my-orders", "Orders"]),
            ("", [], ["a"]),
            ("(^a.*)|(^b)", ["a", "abc", "b"], ["bc", "ca"]),
            ("(?:a)|(?:b+)$", ["a", "bb"], ["ab"]),
            (#"logs\.[a-c]{2,3}-\d+?"#, ["logs.ab-1", "logs.abc-12"], ["logsxab-1", "logs.a-1", "logs.abca-1"]),
            ("(?i:a)b(?i)c|d", ["AbC", "D"], ["ABC"]),
            (#"(?i)[^k]\x{17F}"#, ["aS"], ["Ks"]),
            (#"[[:upper:]_-]\pL\P{Lu}\p{^Greek}"#, ["-aaa", "AB1."], ["aaaa", "A1aa", "AaAa"]),
            (#".*\beu\b.*"#, ["eu", "a.eu-1"], ["a_eu", "euro"]),
            (#"\A\Qa.b\E\x2d\055(?P<n>c)(?<m>d)?\z"#, ["a.b--c"], ["axb--c"]),
            ("a{,2}|[]x]", ["a{,2}", "x"], ["a"]),
            (".*", ["a"], ["é", "a\n"]),
        ] as [(String, [String], [String])])
    func anExpressionMatchesWholeNames(text: String, matching: [String], others: [String]) throws {
        #expect(try TopicExpression(text).filter(others + matching) == matching)
    }

    /// Kafka uses RE2/J 1.8. These are the kinds of expression on which it, RE2 and this engine have differed.
    @Test(
        arguments: [
            // As in both: a repetition applies to the operand before a flag.
            ("ab(?i)*c", ["ac", "abbC"], ["aBc"]),
            // As in RE2/J, while RE2 rejects them.
            (#"\é|a"#, ["a"], []), ("(a{2}){1000}|b", ["b"], ["aa"]),
            // As in RE2, while RE2/J rejects them.
            ("a{?", ["a", "a{"], []), (#"\P{Yezidi}"#, ["a"], []), ("[[:]", [":"], []),
            // As in RE2. RE2/J ignores the flag for this one class.
            (#"(?i)\p{Ll}"#, ["a", "A"], ["1"]),
        ] as [(String, [String], [String])])
    func anExpressionOnWhichEnginesDifferIsAccepted(text: String, matching: [String], others: [String]) throws {
        try anExpressionMatchesWholeNames(text: text, matching: matching, others: others)
    }

    @Test(arguments: [
        // As in both.
        ("[[:a b:]]", "unknown character"),
        // As in RE2/J, while RE2 accepts them.
        (#"\C"#, "escape"), (#"\p{Toto}"#, "unknown Unicode"),
        // Both accept these. The first would let a short expression copy its code thousands of times.
        ("a+(?i)+", "nothing to repeat"), (String(repeating: "[a-z]{1,249}", count: 50), "20000 instructions"),
    ])
    func anExpressionOnWhichEnginesDifferIsRejected(text: String, reason: String) {
        anInvalidExpressionIsRejectedWithItsReason(text: text, reason: reason)
    }

    @Test(arguments: [
        (#"(a)\1"#, #"RE2 does not support backreferences: `\1` at character 4"#), ("a(?!b)", "lookahead"), ("(?<=a)b", "lookbehind"),
        ("(?>a)", "atomic"), ("a*+", "possessive"), ("a{1001}", "above 1000"), ("a{99999999999999999999}", "above 1000"),
        ("a{3,2}", "minimum"), ("*", "nothing to repeat"), ("(a", "missing closing )"), ("a)", "no parenthesis"),
        ("[a", "missing closing ]"), ("[b-a]", "range"), (#"\p{Klingon}"#, "unknown Unicode"), ("[[:big:]]", "unknown character"),
        (#"a\"#, "backslash"), (#"\y"#, "escape"), (#"\xg"#, "hexadecimal"), ("(?x)", "unknown flag"), ("(?P<a>)(?P<a>)", "same name"),
        ("((a{1000}){1000}){1000}", "20000 instructions"),
    ])
    func anInvalidExpressionIsRejectedWithItsReason(text: String, reason: String) {
        let error = #expect(throws: TopicExpression.Invalid.self) { try TopicExpression(text) }
        #expect(error?.description.contains(reason) == true)
    }

    @Test func lengthAndNestingAreLimited() {
        anInvalidExpressionIsRejectedWithItsReason(text: String(repeating: "(", count: 2000), reason: "nested")
        anInvalidExpressionIsRejectedWithItsReason(text: String(repeating: "a", count: 40_000), reason: "the limit is 32768")
    }

    /// A backtracking engine would not finish.
    @Test func ambiguityDoesNotMakeMatchingExponential() throws {
        let name = String(repeating: "a", count: 249)
        #expect(try !TopicExpression("((a*)*|a+)*(a?){200}b").matches(name))
        #expect(try TopicExpression("(a?){249}a{249}").matches(name))
    }

    @Test func aSearchEndsAtItsLimit() throws {
        var random = SeededRandom(seed: 1)
        let names = (0..<1000).map { _ in String((0..<40).map { _ in random.chance(0.5) ? "a" : "b" }) }
        let costly = try TopicExpression(".*a.{30}").search(names, stepsMax: 500_000)
        #expect(!costly.isComplete && (500_000..<550_000).contains(costly.steps))
        #expect(!costly.matches.isEmpty && names.filter { $0.dropLast(30).last == "a" }.starts(with: costly.matches))
        let ordinary = try TopicExpression(".*ab").search(names, stepsMax: 100_000)
        #expect(ordinary.isComplete && ordinary.matches == names.filter { $0.dropLast().last == "a" && $0.last == "b" })
    }

    @Test func resultsStayCorrectWhenTheCacheOverflows() throws {
        // Each of these 12,000 characters leads to a new state, and the cache holds about 4,000.
        var random = SeededRandom(seed: 1)
        let names = (0..<60).map { _ in String((0..<200).map { _ in random.chance(0.5) ? "a" : "b" }) }
        #expect(try TopicExpression(".*a.{30}").filter(names) == names.filter { $0.dropLast(30).last == "a" })
    }

    /// A random expression's text, and the positions in a name at which a match that starts at one of the given positions can end.
    private func randomExpression(depth: Int, _ random: inout SeededRandom) -> (text: String, ends: ([Character], Set<Int>) -> Set<Int>) {
        guard depth > 0, random.chance(0.8) else {
            if random.chance(0.1) { return ("$", { name, starts in starts.filter { $0 == name.count } }) }
            let (text, members) = [("a", "a"), ("b", "b"), (".", "ab-"), ("[^a]", "b-"), (#"\w"#, "ab")].randomElement(using: &random)!
            return (text, { name, starts in Set(starts.filter { $0 < name.count && members.contains(name[$0]) }.map { $0 + 1 }) })
        }
        let (first, second) = (randomExpression(depth: depth - 1, &random), randomExpression(depth: depth - 1, &random))
        if random.chance(0.4) { return (first.text + second.text, { second.ends($0, first.ends($0, $1)) }) }
        if random.chance(0.4) { return ("(\(first.text)|\(second.text))", { first.ends($0, $1).union(second.ends($0, $1)) }) }
        let repetitions = [("*", 0...6), ("+", 1...6), ("?", 0...1), ("{0}", 0...0), ("{2,}", 2...6), ("{1,3}?", 1...3)]
        let (suffix, counts) = repetitions.randomElement(using: &random)!
        return (
            "(?:\(first.text))\(suffix)",
            { name, starts in
                var (current, ends) = (starts, counts.contains(0) ? starts : [])
                for count in 1...6 where count <= counts.upperBound {
                    current = first.ends(name, current)
                    if counts.contains(count) { ends.formUnion(current) }
                }
                return ends
            }
        )
    }

    @Test func randomExpressionsMatchAsTheirDefinitionsSay() throws {
        var matched = 0
        try forEachSeed(200) { random, again in
            let (text, ends) = randomExpression(depth: 3, &random)
            let names = (0..<12).map { index in String((0...index / 3).map { _ in "ab-".randomElement(using: &random)! }) }
            let expected = names.filter { ends(Array($0), [0]).contains($0.count) }
            let expression = try TopicExpression(text)
            #expect(expression.filter(names) == expected, again)
            matched += expected.count
        }
        #expect(matched > 0)
    }

    @Test func arbitraryTextCompilesWithinTheLimitOrIsRejected() {
        let pieces = #"( ) ( ) [ ] [^ { } {2} {9, {999} , | * + ? \ \p \x \Q \E (? (?P< > : [: :] - ^ $ . a b i L 0 7 é K"#.split(
            separator: " ")
        var (compiled, rejected) = (0, 0)
        forEachSeed(3000) { random, again in
            let text = (0..<Int.random(in: 1...10, using: &random)).map { _ in pieces.randomElement(using: &random)! }.joined()
            do {
                let expression = try TopicExpression(text)
                #expect(expression.size <= TopicExpression.maximumSize, again)
                #expect(expression.filter(["a", "ab", "b-0"]) == ["a", "ab", "b-0"].filter(expression.matches), again)
                compiled += 1
            } catch {
                rejected += 1
            }
        }
        #expect(compiled > 0 && rejected > 0)
    }
}

extension TopicExpression {
    fileprivate func filter(_ names: [String]) -> [String] { search(names, stepsMax: .max).matches }

    fileprivate func matches(_ name: String) -> Bool { !filter([name]).isEmpty }
}
