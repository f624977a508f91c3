import RecordFormats

/// Recognises the operators of other query languages in a filter, which would otherwise become part of a name or a value.
enum FilterTypos {
    private static let signs = ["=", "==", "!=", "<", "<=", ">", ">="]
    private static let intended = ["=>": ">=", "=<": "<=", "<>": "!=", "=!": "!=", "!==": "!=", "===": "=", ">>": ">", "<<": "<"]
    private static let choices = "=, !=, <, <=, > or >="

    /// Rejects an operator that does not exist. Some would match every record, such as `id<>5`, so a hint for an empty result is too late.
    static func checkOperators(in condition: String) throws {
        for (name, sign) in comparisons(in: condition) where !name.isEmpty && !sign.isEmpty && !signs.contains(sign) {
            let joined = sign.filter { $0 != " " }
            let advice = (signs.contains(joined) ? joined : intended[joined]) ?? choices
            throw FormatError("\(sign) is not an operator: use \(advice) to compare, or put the value in quotes")
        }
    }

    /// A field's name may contain any character, so these conditions are valid.
    static func hint(forCondition condition: String) -> String? {
        let suspect = comparisons(in: condition).first { name, sign in
            sign.isEmpty ? name.contains { " :~≠≤≥&|".contains($0) } : name.last.map(":~^*$".contains) == true
        }
        return suspect.map { "'\($0.name)' was read as the name of a field: use \(choices) to compare, and && or || to join conditions" }
    }

    static func hint(forHeader header: String) -> String? {
        let name = header.prefix { $0 != "=" }
        let rest = header.dropFirst(name.count)
        let advice = "a header filter is NAME or NAME=VALUE"
        if rest.hasPrefix("==") { return "'\(rest.dropFirst())' was read as the header's value: \(advice)" }
        let isSuspect = rest.isEmpty ? name.contains { " :~<>".contains($0) } : name.last.map(" !~<>".contains) == true
        return isSuspect ? "'\(name)' was read as the header's name: \(advice)" : nil
    }

    /// Each comparison's field, and all operator characters that follow it.
    private static func comparisons(in condition: String) -> [(name: String, sign: String)] {
        let unquoted = condition.replacing(/([<>=]) *(?:"[^"]*"|'[^']*')/) { "\($0.1)''" }
        return unquoted.replacing("||", with: "&&").split(separator: "&&").map { comparison in
            let name = comparison.prefix { !"!<>=".contains($0) }
            let sign = comparison.dropFirst(name.count).prefix { "!<>=~ ".contains($0) }
            return (name.split(separator: " ").joined(separator: " "), sign.split(separator: " ").joined(separator: " "))
        }
    }
}
