/// Maps the name in a client's certificate to a principal name, like Kafka's `ssl.principal.mapping.rules` (KIP-371).
///
/// Rules are separated by commas. The first rule whose pattern matches the entire name applies. `DEFAULT` keeps the name unchanged.
/// `RULE:PATTERN/REPLACEMENT/` builds it from the pattern's groups (`$1`, `${name}`). A trailing `L` or `U` converts it to lower or upper
/// case. Patterns and replacements are Java's. A rule that cannot be evaluated exactly as Java does is rejected.
package struct PrincipalRules: Sendable {
    package struct Problem: Error, Hashable, Sendable, CustomStringConvertible {
        /// What was expected, and what was given.
        package var description: String
    }

    private enum Rule {
        case unchanged
        case pattern(JavaPattern, JavaReplacement, Letters?)
    }

    private enum Letters: Unicode.Scalar { case lower = "L", upper = "U" }

    /// Scalars, because a slash and a combining accent after it are one `Character`.
    private typealias Text = Substring.UnicodeScalarView

    private var rules: [Rule] = []

    /// Keeps every name unchanged.
    package init() { rules = [.unchanged] }

    package init(_ text: String) throws(Problem) {
        var rest = text[...].unicodeScalars
        while true {
            rest = rest.drop { $0 == "," || $0.properties.isWhitespace }
            if rest.isEmpty { return }
            let start = rest
            if rest.starts(with: "DEFAULT".unicodeScalars) {
                rest = rest.dropFirst("DEFAULT".count)
                rules.append(.unchanged)
            } else if rest.starts(with: "RULE:".unicodeScalars) {
                rest = rest.dropFirst("RULE:".count)
                guard let expression = Self.part(&rest), let replacement = Self.part(&rest) else { throw Self.malformed(start) }
                let letters = rest.first.flatMap(Letters.init)
                if letters != nil { rest = rest.dropFirst() }
                let pattern = try JavaPattern(expression)
                rules.append(.pattern(pattern, try JavaReplacement(replacement, for: pattern), letters))
            }
            rest = rest.drop(while: \.properties.isWhitespace)
            guard rest.startIndex > start.startIndex, rest.isEmpty || rest.first == "," else { throw Self.malformed(start) }
        }
    }

    /// Returns the principal name, or nil if no rule matches.
    package func apply(to name: String) -> String? {
        do throws(JavaPattern.TooExpensive) {
            return try firstResult(for: name)
        } catch {
            // The rule might have matched, so a later one must not decide.
            return nil
        }
    }

    private func firstResult(for name: String) throws(JavaPattern.TooExpensive) -> String? {
        let bytes = Array(name.utf8)
        for rule in rules {
            guard case .pattern(let pattern, let replacement, let letters) = rule else { return name }
            guard try pattern.matchesWhole(bytes) else { continue }
            let result = String(decoding: try pattern.replacingAll(in: bytes) { replacement.expanded(with: $0, of: bytes) }, as: UTF8.self)
            return switch letters {
            case nil: result
            case .lower: result.lowercasedAsInJava
            case .upper: result.uppercased()
            }
        }
        return nil
    }

    /// Consumes the text through the next unescaped slash, and returns it without that slash.
    private static func part(_ rest: inout Text) -> String? {
        var index = rest.startIndex
        while index < rest.endIndex, rest[index] != "/" {
            if rest[index] == "\\" { index = rest.index(after: index) }
            if index < rest.endIndex { index = rest.index(after: index) }
        }
        guard index < rest.endIndex else { return nil }
        defer { rest = rest[rest.index(after: index)...] }
        return String(rest[..<index])
    }

    private static func malformed(_ rule: Text) -> Problem {
        Problem(description: "DEFAULT, or RULE:PATTERN/REPLACEMENT/ optionally followed by L or U, but got: \(String(rule))")
    }
}
