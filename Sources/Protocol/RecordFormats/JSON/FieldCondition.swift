/// Comparisons of a JSON document's fields, joined by `&&` and `||`. `&&` binds more tightly.
package struct FieldCondition: Sendable {
    private let alternatives: [[FieldComparison]]

    /// - Throws: a `FormatError`.
    package init(_ text: String) throws {
        alternatives = try Self.split(text[...], at: "||").map { try Self.split($0, at: "&&").map { try FieldComparison(String($0)) } }
    }

    /// - Parameter bare: the same document without the names of union branches. A path may then have these names or omit them.
    package func holds(for document: JSONValue, bare: JSONValue? = nil) -> Bool {
        alternatives.contains { all in all.allSatisfy { $0.holds(for: document) || bare.map($0.holds(for:)) == true } }
    }

    /// Skips quoted values. A quote opens one only after a comparison sign, so that `name=O'Brien` needs none.
    private static func split(_ text: Substring, at separator: String) throws -> [Substring] {
        var parts: [Substring] = []
        var start = text.startIndex
        var rest = text
        var followsSign = false
        while let character = rest.first {
            if rest.hasPrefix(separator) {
                parts.append(text[start..<rest.startIndex])
                rest = rest.dropFirst(separator.count)
                start = rest.startIndex
            } else if followsSign, "\"'".contains(character) {
                guard let end = rest.dropFirst().firstIndex(of: character) else { throw FormatError("a quote is not closed") }
                rest = rest[end...].dropFirst()
            } else {
                rest = rest.dropFirst()
            }
            if character != " " { followsSign = "<>=".contains(character) }
        }
        return parts + [text[start...]]
    }
}

/// A condition on a field of a JSON document, such as `customer.id=42`, `total>=100` or `coupon` for a field that must exist.
///
/// A path continues into every item of an array, unless it names an index: `items.sku`, `items[0].sku`. One matching item is enough.
private struct FieldComparison: Sendable {
    /// The signs of two characters come first, because the first that matches is used.
    private static let signs = ["!=", "<=", ">=", "==", "=", "<", ">"]

    /// Every step begins with a dot.
    private let path: [UInt8]
    private let sign: String?
    private let operand: String
    /// An operand in quotes is never a number.
    private let isQuoted: Bool

    /// - Throws: a `FormatError`.
    init(_ text: String) throws {
        let name = text.prefix { !"!<>=".contains($0) }
        let rest = text.dropFirst(name.count)
        let sign = Self.signs.first { rest.hasPrefix($0) }
        var path: [UInt8] = []
        for byte in Self.trimmed(name).utf8 where byte != UInt8(ascii: "]") { path.append(byte == UInt8(ascii: "[") ? Self.dot : byte) }
        if path.starts(with: "$.".utf8) { path.removeFirst() }
        guard !path.isEmpty, sign != nil || rest.isEmpty else {
            throw FormatError("expected a field, and optionally =, !=, <, <=, > or >= and a value, such as customer.id=42")
        }
        let operand = Self.trimmed(rest.dropFirst(sign?.count ?? 0))
        isQuoted = operand.count >= 2 && operand.first == operand.last && (operand.first == "\"" || operand.first == "'")
        let words = operand.lowercased().split(separator: " ")
        let joinsByWord = words.contains { ["and", "or", "&", "|"].contains($0) } && operand.contains { "<>=".contains($0) }
        // `a='x' AND b='y'` also has a quote at both ends of its operand.
        let isOneString = isQuoted && !operand.dropFirst().dropLast().contains(where: { $0 == operand.first })
        guard isOneString || !joinsByWord, path.first != UInt8(ascii: "(") else {
            throw FormatError("join conditions with && or ||, without parentheses, or put the value in quotes")
        }
        self.path = path.first == Self.dot ? path : [Self.dot] + path
        self.sign = sign
        self.operand = String(isQuoted ? operand.dropFirst().dropLast() : operand)
    }

    private static let dot = UInt8(ascii: ".")

    private static func trimmed(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " }
        while text.last == " " { text.removeLast() }
        return text
    }

    func holds(for document: JSONValue) -> Bool { holds(for: document, at: path[...]) }

    private func holds(for value: JSONValue, at path: ArraySlice<UInt8>) -> Bool {
        if path.isEmpty, sign == nil { return true }
        switch value {
        case .literal(let text), .string(let text): return path.isEmpty && compare(text)
        case .array(let items):
            let step = path.dropFirst().prefix { $0 != Self.dot }
            guard let index = Int(String(decoding: step, as: UTF8.self)) else { return items.contains { holds(for: $0, at: path) } }
            return items.indices.contains(index) && holds(for: items[index], at: path.dropFirst(1 + step.count))
        case .object(let members):
            // Match names against the path instead of splitting it, because a name may contain dots.
            return members.contains { member in
                let rest = path.dropFirst(1 + member.name.utf8.count)
                return !path.isEmpty && path.dropFirst().starts(with: member.name.utf8) && (rest.first ?? Self.dot) == Self.dot
                    && holds(for: member.value, at: rest)
            }
        }
    }

    /// Numbers compare by value, even in JSON strings: Protobuf's 64-bit integers and Avro's decimals are strings. Other text compares
    /// alphabetically, which also orders dates.
    private func compare(_ text: String) -> Bool {
        var isLess = text < operand
        var isEqual = text == operand
        if !isQuoted, let one = Int128(text), let other = Int128(operand) {
            isLess = one < other
            isEqual = one == other
        } else if !isQuoted, let other = Self.number(operand) {
            guard let one = Self.number(text) else { return sign == "!=" }
            isLess = one < other
            isEqual = one == other
        }
        switch sign {
        case "!=": return !isEqual
        case "<": return isLess
        case "<=": return isLess || isEqual
        case ">": return !isLess && !isEqual
        case ">=": return !isLess
        default: return isEqual
        }
    }

    private static func number(_ text: String) -> Double? { Double(text).flatMap { $0.isFinite ? $0 : nil } }
}
