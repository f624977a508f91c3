/// The replacement of a mapping rule, as Kafka passes it to Java's `replaceAll`: `$1` and `${name}` are groups, and a backslash quotes the
/// next character.
///
/// Where Java would throw for every client that matches the rule, this throws at startup.
struct JavaReplacement: Sendable {
    private enum Part {
        case byte(UInt8)
        case group(Int)
    }

    private var parts: [Part] = []

    init(_ text: String, for pattern: JavaPattern) throws(PrincipalRules.Problem) {
        func invalid(_ cause: String) -> PrincipalRules.Problem {
            PrincipalRules.Problem(description: "a valid replacement, but got \(text): \(cause)")
        }
        var rest = Array(text.utf8)[...]
        // Kafka keeps a reference to a missing group as text. That works for one such reference, and only if the pattern has groups.
        var keepsMissingGroup = pattern.groupCount > 0
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "\\"), let quoted = rest.popFirst() {
                parts.append(.byte(quoted))
            } else if byte != UInt8(ascii: "$") {
                parts.append(.byte(byte))
            } else if rest.first == UInt8(ascii: "{"), let end = rest.firstIndex(of: UInt8(ascii: "}")) {
                let name = String(decoding: rest[..<end].dropFirst(), as: UTF8.self)
                guard name.utf8.allSatisfy({ $0 < 0x80 }), let number = pattern.groupNumbers[name] else {
                    throw invalid("no group is named \(name)")
                }
                parts.append(.group(number))
                rest = rest[(end + 1)...]
            } else if let number = Self.groupNumber(&rest, atMost: pattern.groupCount) {
                parts.append(.group(number))
            } else if keepsMissingGroup, Self.digit(rest.first) != nil {
                keepsMissingGroup = false
                parts.append(.byte(byte))
            } else {
                throw invalid("a dollar sign is not followed by a group of the pattern; write \\$ for the character")
            }
        }
    }

    func expanded(with groups: JavaPattern.Groups, of text: [UInt8]) -> [UInt8] {
        parts.flatMap { part -> [UInt8] in
            switch part {
            case .byte(let byte): [byte]
            case .group(let number): groups[number].map { Array(text[$0]) } ?? []
            }
        }
    }

    /// Takes as many digits as still name a group.
    private static func groupNumber(_ rest: inout ArraySlice<UInt8>, atMost limit: Int) -> Int? {
        var number: Int?
        while let digit = digit(rest.first), (number ?? 0) * 10 + digit <= limit {
            number = (number ?? 0) * 10 + digit
            rest.removeFirst()
        }
        return number
    }

    private static func digit(_ byte: UInt8?) -> Int? { byte.flatMap { (0x30...0x39).contains($0) ? Int($0) - 0x30 : nil } }
}
