/// JSON as Jackson reads and writes it. Registries that are written in Java have made that the canonical form.
extension JSONValue {
    package var compactText: String {
        var bytes: [UInt8] = []
        write(to: &bytes, indent: nil)
        return String(decoding: bytes, as: UTF8.self)
    }

    /// For people: one line for each member, except in short objects and arrays.
    package var indentedText: String {
        var bytes: [UInt8] = []
        write(to: &bytes, indent: 0)
        return String(decoding: bytes, as: UTF8.self)
    }

    /// With the members of all objects in order.
    package var sortedByKey: JSONValue {
        switch self {
        case .literal, .string: self
        case .array(let items): .array(items.map(\.sortedByKey))
        case .object(let members):
            .object(members.map { Member(name: $0.name, value: $0.value.sortedByKey) }.sorted { $0.name.precedes($1.name) })
        }
    }

    /// The same text for values that JSON Schema calls equal.
    var identity: String {
        let text = mappingLiterals { JSONNumber($0)?.identity ?? $0 }.sortedByKey.compactText
        // Swift calls composed and decomposed letters equal, so each byte becomes a letter of its own.
        return text.utf8.allSatisfy { $0 < 0x80 } ? text : String(decoding: text.utf8.map(UInt16.init), as: UTF16.self)
    }

    /// A short description for a message.
    var summary: String {
        switch self {
        case .literal(let text): text.excerpt(40)
        case .string(let text): JSONValue.string(text.excerpt(40)).compactText
        case .array: "an array"
        case .object: "an object"
        }
    }

    func mismatch(expected: String) -> FormatError { FormatError("expected \(expected), but found \(summary)") }

    /// Without repeated members.
    /// - Parameter numbers: spells a number that has a fraction or an exponent.
    func rewritten(numbers: (String) -> String) -> JSONValue {
        mappingLiterals { $0 == "-0" ? "0" : $0.utf8.allSatisfy { $0 <= 0x39 && $0 != UInt8(ascii: ".") } ? $0 : numbers($0) }
    }

    /// A repeated member keeps its first position and its last value.
    private func mappingLiterals(_ transform: (String) -> String) -> JSONValue {
        switch self {
        case .string: return self
        case .literal(let text): return .literal(transform(text))
        case .array(let items): return .array(items.map { $0.mappingLiterals(transform) })
        case .object(let members):
            var values = Dictionary(members.map { ($0.name, $0.value) }) { $1 }
            var unique: [Member] = []
            for member in members {
                guard let value = values.removeValue(forKey: member.name) else { continue }
                unique.append(Member(name: member.name, value: value.mappingLiterals(transform)))
            }
            return .object(unique)
        }
    }

    /// Subtracts the value's width on one line, and stops as soon as it does not fit.
    private func fits(in columns: inout Int) -> Bool {
        columns -= 4 + ((literal ?? string)?.utf8.count ?? 0)
        guard columns >= 0 else { return false }
        for item in items ?? [] where item.members != nil || !item.fits(in: &columns) { return false }
        for member in members ?? [] {
            columns -= member.name.utf8.count + 4
            if member.value.members != nil || !member.value.fits(in: &columns) { return false }
        }
        return true
    }

    private func write(to bytes: inout [UInt8], indent: Int?) {
        if let literal { return bytes += literal.utf8 }
        if let string { return Self.write(string, to: &bytes) }
        var columns = 80
        // Indentation is limited, so that deep nesting does not multiply the size.
        let margin = indent.flatMap { $0 > 40 || fits(in: &columns) ? nil : "\n" + String(repeating: " ", count: $0) }
        let space = indent == nil ? "" : " "
        let count = items?.count ?? members?.count ?? 0
        bytes += (items == nil ? "{" : "[").utf8
        for index in 0..<count {
            if index > 0 { bytes += ",".utf8 }
            bytes += (margin.map { $0 + "  " } ?? (index > 0 ? space : "")).utf8
            if let name = members?[index].name {
                Self.write(name, to: &bytes)
                bytes += (":" + space).utf8
            }
            (items?[index] ?? members?[index].value)?.write(to: &bytes, indent: indent.map { $0 + 2 })
        }
        bytes += ((margin ?? "") + (items == nil ? "}" : "]")).utf8
    }

    private static func write(_ text: String, to bytes: inout [UInt8]) {
        bytes.append(0x22)
        for byte in text.utf8 {
            switch byte {
            case 0x22, 0x5C: bytes += [0x5C, byte]
            case 0x08: bytes += "\\b".utf8
            case 0x09: bytes += "\\t".utf8
            case 0x0A: bytes += "\\n".utf8
            case 0x0C: bytes += "\\f".utf8
            case 0x0D: bytes += "\\r".utf8
            case _ where byte < 0x20: bytes += ("\\u00" + ValueText.hex([byte]).uppercased()).utf8
            default: bytes.append(byte)
            }
        }
        bytes.append(0x22)
    }
}
