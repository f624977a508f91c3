import TextCoding

/// Parsed JSON. Unlike Foundation's parsers, it keeps the order of members and every digit of a number.
package enum JSONValue: Hashable, Sendable {
    package struct Member: Hashable, Sendable {
        package var name: String
        package var value: JSONValue

        package init(name: String, value: JSONValue) {
            self.name = name
            self.value = value
        }
    }

    /// A number, `true`, `false` or `null`, as it was written.
    case literal(String)
    case string(String)
    case array([JSONValue])
    case object([Member])

    /// - Throws: a `FormatError`.
    package init(parsing bytes: ArraySlice<UInt8>, allowingComments: Bool = false) throws {
        var parser = JSONParser(rest: WrittenText.withoutMark(bytes), allowsComments: allowingComments)
        self = try parser.document()
    }

    /// Rejects text that would take too long to hash or compare.
    /// - Parameter inValues: false checks only the names of members.
    package func checkMarks(inValues: Bool = true) throws {
        switch self {
        case .literal: break
        case .string(let text): if inValues { try FormatLimits.checkMarks(in: text) }
        case .array(let items): for item in items { try item.checkMarks(inValues: inValues) }
        case .object(let members):
            for member in members {
                try FormatLimits.checkMarks(in: member.name)
                try member.value.checkMarks(inValues: inValues)
            }
        }
    }

    /// Parses the text of a schema. People edit that, so an error names the line.
    static func parseSchema(_ text: String, allowingComments: Bool = false) throws -> JSONValue {
        let bytes = ArraySlice(text.utf8)
        var parser = JSONParser(rest: WrittenText.withoutMark(bytes), allowsComments: allowingComments)
        do {
            let value = try parser.document()
            try value.checkMarks()
            return value
        } catch let error as FormatError where !error.isOverLimit {
            let line: Int = bytes.dropLast(parser.rest.count).lastLineNumber
            throw line == 1 ? error : FormatError("line \(line): \(error)")
        }
    }

    package subscript(name: String) -> JSONValue? {
        guard case .object(let members) = self else { return nil }
        return members.last { $0.name == name }?.value
    }

    package var string: String? { if case .string(let text) = self { text } else { nil } }
    package var integer: Int? { if case .literal(let text) = self { Int(text) } else { nil } }
    package var items: [JSONValue]? { if case .array(let items) = self { items } else { nil } }
    package var members: [Member]? { if case .object(let members) = self { members } else { nil } }
    package var boolean: Bool? { literal.flatMap { Bool($0) } }
    package var isNull: Bool { literal == "null" }
    var literal: String? { if case .literal(let text) = self { text } else { nil } }
    var number: JSONNumber? { literal.flatMap { JSONNumber($0) } }

    /// A hash that reveals an edit. It ignores what tools such as jq change: spaces, escapes, the order of members, and how a number is
    /// written. Exports contain it, so it must never change.
    package var contentHash: String {
        // FNV-1a. Each part ends in a byte that UTF-8 does not use.
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        func mix(_ text: String) {
            for byte in text.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
            hash = (hash ^ 0xFF) &* 0x100_0000_01B3
        }
        func add(_ value: JSONValue) {
            switch value {
            case .literal(let text):
                let number = Double(text)
                let whole = Int128(text) ?? number.flatMap { Int128(exactly: $0) }
                mix(whole?.description ?? number.map { "~\($0.bitPattern)" } ?? text)
            case .string(let text): mix("\"" + text)
            case .array(let items):
                mix("[\(items.count)")
                for item in items { add(item) }
            case .object(let members):
                mix("{\(members.count)")
                for member in members.sorted(by: { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }) {
                    mix(member.name)
                    add(member.value)
                }
            }
        }
        add(self)
        return String(hash, radix: 16)
    }
}

private struct JSONParser {
    /// One level of an Avro schema takes up to four levels of JSON.
    private static let depthMax = 4 * FormatLimits.depthMax
    /// Bounds the memory of a document with very many small values.
    private static let valuesMax = 1_000_000

    var rest: ArraySlice<UInt8>
    let allowsComments: Bool
    var values = 0

    mutating func document() throws -> JSONValue {
        let value = try value(depth: 0)
        skipSpace()
        guard rest.isEmpty else { throw invalid }
        return value
    }

    private var invalid: FormatError { FormatError(rest.isEmpty ? "the JSON ends too early" : "invalid JSON at byte \(rest.startIndex)") }

    private mutating func skipSpace() {
        while true {
            rest = rest.drop { $0 == 0x20 || $0 == 0x0A || $0 == 0x0D || $0 == 0x09 }
            guard allowsComments, let count = rest.commentLength else { return }
            rest = rest.dropFirst(count)
        }
    }

    private mutating func skip(_ sign: Unicode.Scalar) -> Bool {
        guard rest.first == UInt8(ascii: sign) else { return false }
        rest = rest.dropFirst()
        return true
    }

    private mutating func next(is sign: Unicode.Scalar) -> Bool {
        skipSpace()
        return skip(sign)
    }

    private mutating func value(depth: Int) throws -> JSONValue {
        values += 1
        guard depth <= Self.depthMax, values <= Self.valuesMax else {
            throw FormatError.overLimit("the JSON has more than \(Self.depthMax) levels or \(Self.valuesMax) values")
        }
        if next(is: "\"") { return .string(try string()) }
        if skip("[") {
            var items: [JSONValue] = []
            while !next(is: "]") {
                guard items.isEmpty || skip(",") else { throw invalid }
                items.append(try value(depth: depth + 1))
            }
            return .array(items)
        }
        guard skip("{") else { return .literal(try literal()) }
        var members: [JSONValue.Member] = []
        while !next(is: "}") {
            guard members.isEmpty || skip(","), next(is: "\"") else { throw invalid }
            let name = try string()
            guard next(is: ":") else { throw invalid }
            members.append(JSONValue.Member(name: name, value: try value(depth: depth + 1)))
        }
        return .object(members)
    }

    private mutating func literal() throws -> String {
        let start = rest
        func digits() throws {
            let count = rest.prefix { $0 >= 0x30 && $0 <= 0x39 }.count
            guard count > 0 else { throw invalid }
            rest = rest.dropFirst(count)
        }
        if rest.first ?? 0 > UInt8(ascii: "9"), let word = ["true", "false", "null"].first(where: { start.starts(with: $0.utf8) }) {
            rest = rest.dropFirst(word.utf8.count)
            return word
        }
        _ = skip("-")
        if !skip("0") { try digits() }
        if skip(".") { try digits() }
        if skip("e") || skip("E") {
            _ = skip("+") || skip("-")
            try digits()
        }
        return String(decoding: start.dropLast(rest.count), as: UTF8.self)
    }

    /// Reads a string after its opening quote.
    private mutating func string() throws -> String {
        var text = ""
        while true {
            let run = rest.prefix { $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") && $0 >= 0x20 }
            text += try run.validatedText()
            rest = rest.dropFirst(run.count)
            if skip("\"") { return text }
            guard skip("\\"), let code = rest.popFirst() else { throw invalid }
            switch Unicode.Scalar(code) {
            case "\"", "\\", "/": text.unicodeScalars.append(Unicode.Scalar(code))
            case "b": text += "\u{8}"
            case "f": text += "\u{C}"
            case "n": text += "\n"
            case "r": text += "\r"
            case "t": text += "\t"
            case "u":
                // A surrogate pair is two escapes in a row.
                var units = [try codeUnit()]
                while rest.starts(with: "\\u".utf8) {
                    rest = rest.dropFirst(2)
                    units.append(try codeUnit())
                }
                text += String(decoding: units, as: UTF16.self)
            default: throw invalid
            }
        }
    }

    private mutating func codeUnit() throws -> UInt16 {
        guard rest.count >= 4, let unit = UInt16(String(decoding: rest.prefix(4), as: UTF8.self), radix: 16) else { throw invalid }
        rest = rest.dropFirst(4)
        return unit
    }
}
