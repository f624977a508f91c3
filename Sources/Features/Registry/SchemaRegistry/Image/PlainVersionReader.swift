import RecordFormats

/// Reads the value of a version that has no references, metadata or rules, in exactly the spelling of ``RegistryRecord/value``.
///
/// Most of a large registry consists of these, and building their JSON trees would be most of the time that it takes to load.
struct PlainVersionReader {
    private let bytes: [UInt8]
    private var position = 0

    private init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// - Returns: the qualified name of the subject, and the version; nil for any other value, which the JSON parser must then decide on.
    static func read(_ value: [UInt8]) -> (subject: String, version: SubjectVersion)? {
        var reader = PlainVersionReader(value)
        guard let subject = reader.text(after: #"{"subject":""#),
            let number = reader.number(after: #"","version":"#),
            let id = reader.number(after: #","id":"#),
            let guid = reader.text(after: #","guid":""#).flatMap({ SchemaGUID($0) }),
            let type = reader.text(after: #"","deleted":false,"schemaType":""#).flatMap({ SchemaType(rawValue: $0) }),
            let quotedText = reader.lastString(after: #"","schema":"#)
        else { return nil }
        let content = SchemaContent(type: type, quotedText: quotedText, references: [])
        let schema = StoredSchema(id: id, guid: guid, contentGUID: guid, content: content, isImported: false)
        return (subject, SubjectVersion(number: number, schema: schema))
    }

    private mutating func skip(_ label: StaticString) -> Bool {
        label.withUTF8Buffer { label in
            for byte in label {
                guard position < bytes.count, bytes[position] == byte else { return false }
                position += 1
            }
            return true
        }
    }

    private mutating func take(while isWanted: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let start = position
        while position < bytes.count, isWanted(bytes[position]) { position += 1 }
        return bytes[start..<position]
    }

    /// Stops at anything but ASCII without escapes. Unless that is the closing quote, the next label does not match.
    private mutating func text(after label: StaticString) -> String? {
        guard skip(label) else { return nil }
        let text = take { $0 >= 0x20 && $0 < 0x80 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }
        return String(decoding: text, as: UTF8.self)
    }

    private mutating func number(after label: StaticString) -> Int32? {
        guard skip(label) else { return nil }
        let digits = take { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }
        guard (1...10).contains(digits.count), digits.first != UInt8(ascii: "0") else { return nil }
        var number = 0
        for digit in digits { number = number * 10 + Int(digit - UInt8(ascii: "0")) }
        return Int32(exactly: number)
    }

    /// Includes the quotes.
    private mutating func lastString(after label: StaticString) -> String? {
        guard skip(label), position + 3 <= bytes.count, bytes[position] == UInt8(ascii: "\"") else { return nil }
        return bytes[position...].dropLast().withUnsafeBufferPointer { text in
            // A schema is full of quotes, so a branch for each would be slow.
            var unescaped: UInt8 = 0
            for index in 1..<text.count - 1 {
                let isQuote: UInt8 = text[index] == UInt8(ascii: "\"") ? 1 : 0
                let isBare: UInt8 = text[index &- 1] == UInt8(ascii: "\\") ? 0 : 1
                unescaped |= isQuote & isBare
            }
            return unescaped == 0 ? String(decoding: text, as: UTF8.self) : nil
        }
    }
}
