/// The type of a setting's value. The raw values are those of DescribeConfigs (KIP-569).
package enum ConfigKind: Int8, Sendable {
    case boolean = 1
    case string, int, short, long, double, list, `class`, password

    package var isNumber: Bool { [.short, .int, .long, .double].contains(self) }

    /// A description of this type's values; nil if any text is allowed.
    var allowed: String? {
        switch self {
        case .boolean: "true or false"
        case .list: "a comma-separated list"
        case .short, .int, .long, .double: "a number"
        case .string, .class, .password: nil
        }
    }

    /// The range of an integer type.
    var range: ClosedRange<Int64> {
        switch self {
        case .short: Int64(Int16.min)...Int64(Int16.max)
        case .int: Int64(Int32.min)...Int64(Int32.max)
        default: Int64.min...Int64.max
        }
    }

    /// Removes leading and trailing white space.
    static func trimmed(_ text: String) -> String {
        func isSpace(_ character: Character) -> Bool { character.isWhitespace }
        var rest = text[...]
        while let first = rest.first, isSpace(first) { rest.removeFirst() }
        while let last = rest.last, isSpace(last) { rest.removeLast() }
        return String(rest)
    }

    /// Splits a comma-separated list, and trims each element.
    package static func list(_ text: String) -> [String] {
        guard !trimmed(text).isEmpty else { return [] }
        return text.split(separator: ",", omittingEmptySubsequences: false).map { trimmed(String($0)) }
    }
}
