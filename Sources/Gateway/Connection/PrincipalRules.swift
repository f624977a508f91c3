import Synchronization

/// How a name in a client's certificate becomes the name of its principal: Kafka's `ssl.principal.mapping.rules` (KIP-371).
///
/// Rules are separated by commas; the first whose pattern matches all of the name counts. `DEFAULT` takes the name as it is;
/// `RULE:PATTERN/REPLACEMENT/` makes one of the pattern's groups (`$1`), with `L` or `U` behind it in lower or upper case.
public struct PrincipalRules: Sendable {
    public struct Problem: Error, Hashable, Sendable, CustomStringConvertible {
        public var description: String
    }

    private enum Rule {
        case unchanged
        case pattern(Pattern)
    }

    private enum Letters: Character { case lower = "L", upper = "U" }

    private final class Pattern: Sendable {
        // A Regex is not Sendable; one handshake at a time uses it.
        private let expression: Mutex<Regex<AnyRegexOutput>>
        private let replacement: Substring
        private let letters: Letters?

        init(_ text: Substring, _ replacement: Substring, _ letters: Letters?) throws(Problem) {
            do {
                expression = Mutex(try Regex(String(text)).matchingSemantics(.unicodeScalar))
            } catch {
                throw Problem(description: "\(text) is not a valid regular expression: \(error)")
            }
            self.replacement = replacement
            self.letters = letters
        }

        func apply(to name: String) -> String? {
            let replaced = expression.withLock { expression -> String? in
                guard name.wholeMatch(of: expression) != nil else { return nil }
                var (text, end) = ("", name.startIndex)
                for match in name.matches(of: expression) {
                    text += name[end..<match.range.lowerBound] + expanded(match.output)
                    end = match.range.upperBound
                }
                return text + name[end...]
            }
            return switch letters {
            case nil: replaced
            case .lower: replaced?.lowercased()
            case .upper: replaced?.uppercased()
            }
        }

        /// The replacement with its `$1` filled in; a number that no group has stays as it is written.
        private func expanded(_ groups: AnyRegexOutput) -> String {
            var (text, rest) = ("", replacement)
            while let character = rest.popFirst() {
                if character == "\\", let literal = rest.popFirst() {
                    text.append(literal)
                } else if character == "$", let first = rest.first?.wholeNumberValue, first < groups.count {
                    rest.removeFirst()
                    var number = first
                    while let digit = rest.first?.wholeNumberValue, number * 10 + digit < groups.count {
                        number = number * 10 + digit
                        rest.removeFirst()
                    }
                    text += groups[number].substring ?? ""
                } else {
                    text.append(character)
                }
            }
            return text
        }
    }

    private var rules: [Rule] = []

    /// Takes every name as it is.
    public init() { rules = [.unchanged] }

    public init(_ text: String) throws(Problem) {
        var rest = text[...]
        while true {
            while let first = rest.first, first == "," || first.isWhitespace { rest.removeFirst() }
            if rest.isEmpty { return }
            let start = rest
            if rest.hasPrefix("DEFAULT") {
                rest.removeFirst("DEFAULT".count)
                rules.append(.unchanged)
            } else if rest.hasPrefix("RULE:") {
                rest.removeFirst("RULE:".count)
                guard let pattern = Self.part(&rest), let replacement = Self.part(&rest) else { throw Self.malformed(start) }
                let letters = rest.first.flatMap(Letters.init)
                if letters != nil { rest.removeFirst() }
                rules.append(.pattern(try Pattern(pattern, replacement, letters)))
            }
            while let first = rest.first, first.isWhitespace { rest.removeFirst() }
            guard rest.startIndex > start.startIndex, rest.isEmpty || rest.first == "," else { throw Self.malformed(start) }
        }
    }

    /// The principal's name for a name; nil if no rule matches it.
    public func apply(to name: String) -> String? {
        for rule in rules {
            switch rule {
            case .unchanged: return name
            case .pattern(let pattern): if let result = pattern.apply(to: name) { return result }
            }
        }
        return nil
    }

    /// Takes all before the next slash that has no backslash before it, and the slash.
    private static func part(_ rest: inout Substring) -> Substring? {
        var index = rest.startIndex
        while index < rest.endIndex, rest[index] != "/" {
            if rest[index] == "\\" { index = rest.index(after: index) }
            if index < rest.endIndex { index = rest.index(after: index) }
        }
        guard index < rest.endIndex else { return nil }
        defer { rest = rest[rest.index(after: index)...] }
        return rest[..<index]
    }

    private static func malformed(_ rule: Substring) -> Problem {
        Problem(description: "expected DEFAULT, or RULE:PATTERN/REPLACEMENT/ optionally followed by L or U, but got: \(rule)")
    }
}
