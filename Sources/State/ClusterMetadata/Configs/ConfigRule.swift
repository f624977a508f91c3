import Environment

/// A constraint on a setting's values, in addition to its ``ConfigKind``.
package enum ConfigRule: Hashable, Sendable {
    case any
    case notEmpty
    case atLeast(Int64)
    case within(Int64, Int64)
    /// One special number, such as -1, or a number within the bounds.
    case either(Int64, orWithin: Int64, Int64)
    /// A fraction from 0 to 1.
    case fraction
    /// One of these strings. The comparison is case-sensitive.
    case oneOf([String])
    /// A list of these.
    case listOf([String])
    /// `*`, or pairs `number:number` separated by commas (Kafka's throttled replicas).
    case throttledReplicas
    /// Pairs `address:number` separated by commas; see ``addressCount(_:)``.
    case addressCounts
    /// A ``NamespacedName``, or the empty string.
    case namespacedName
    /// A `PublishingReset`, or the empty string.
    case publishingReset

    /// A description of the allowed values; nil if there is no constraint.
    var allowed: String? {
        switch self {
        case .any: nil
        case .notEmpty: "a non-empty string"
        case .atLeast(let low): "at least \(low)"
        case .within(let low, let high): "\(low) to \(high)"
        case .either(let special, let low, .max): "\(special), or at least \(low)"
        case .either(let special, let low, let high): "\(special), or \(low) to \(high)"
        case .fraction: "0 to 1"
        case .oneOf(let values): "one of \(values.joined(separator: ", "))"
        case .listOf(let values): "a comma-separated list of \(values.joined(separator: ", "))"
        case .throttledReplicas: "* or a comma-separated list of PARTITION:NODE"
        case .namespacedName: "NAMESPACE/NAME, each of letters, digits, dots, hyphens and underscores"
        case .publishingReset: "ID:PARTITION=OFFSET,..."
        case .addressCounts: "a comma-separated list of ADDRESS:COUNT, for instance 10.0.0.1:200"
        }
    }

    /// Kafka's sentence for a rejected value that is out of range or not among the choices; nil for other values.
    func violation(by value: String) -> String? {
        func outside(_ low: Int64, _ high: Int64) -> String? {
            guard let number = Double(value) else { return nil }
            if number < Double(low) { return "Value must be at least \(low)" }
            return number > Double(high) ? "Value must be no more than \(high)" : nil
        }
        return switch self {
        case .atLeast(let low): outside(low, .max)
        case .within(let low, let high): outside(low, high)
        case .fraction: outside(0, 1)
        case .oneOf(let values), .listOf(let values): "String must be one of: \(values.joined(separator: ", "))"
        default: nil
        }
    }

    func accepts(integer value: Int64) -> Bool {
        switch self {
        case .atLeast(let low): value >= low
        case .within(let low, let high): (low...high).contains(value)
        case .either(let special, let low, let high): value == special || (low...high).contains(value)
        default: true
        }
    }

    func accepts(text: String) -> Bool {
        switch self {
        case .notEmpty: !text.isEmpty
        case .oneOf(let values): values.contains(text)
        case .namespacedName: text.isEmpty || NamespacedName(text) != nil
        case .publishingReset: text.isEmpty || PublishingReset(text) != nil
        case .addressCounts: ConfigKind.list(text).allSatisfy { Self.addressCount($0) != nil }
        default: true
        }
    }

    func accepts(list: [String]) -> Bool {
        switch self {
        case .listOf(let values): list.allSatisfy(values.contains)
        case .notEmpty: !list.isEmpty
        case .throttledReplicas: list == ["*"] || list.allSatisfy(Self.isReplicaPair)
        default: true
        }
    }

    private static func isReplicaPair(_ text: String) -> Bool {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        return parts.count == 2 && parts.allSatisfy { !$0.isEmpty && UInt32($0) != nil }
    }

    /// Parses `10.0.0.1:200`, `::1:200` or `app.example.com:200`.
    package static func addressCount(_ text: String) -> (address: String, count: Int, isHostName: Bool)? {
        guard let colon = text.lastIndex(of: ":"), let count = Int(text[text.index(after: colon)...]), count >= 0 else { return nil }
        let address = text[..<colon]
        let parts = address.split(separator: ".", omittingEmptySubsequences: false)
        let isV4 = parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
        let isV6 = address.contains(":") && address.allSatisfy { $0.isHexDigit || $0 == ":" || $0 == "." }
        let isHostName =
            parts.allSatisfy { !$0.isEmpty && $0.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) } }
            && address.contains(where: \.isLetter)
        return isV4 || isV6 || isHostName ? (String(address), count, isHostName) : nil
    }
}
