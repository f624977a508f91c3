import Foundation

/// Writes JSON on one line, and counts the work of the decoder that calls it. Commas are inserted automatically.
struct JSONWriter {
    private var bytes: [UInt8] = []
    /// The bytes written, plus the work that wrote nothing.
    private(set) var work = 0
    private let workMax: Int
    /// If true, the writer only counts, because its caller only validates.
    let discards: Bool
    /// Whether a union's value gets the name of its branch if it could be mistaken for another branch.
    let namesBranches: Bool
    private(set) var hasNamedBranch = false

    init(workMax: Int, discards: Bool = false, namesBranches: Bool = true) {
        self.namesBranches = namesBranches && !discards
        self.workMax = workMax
        self.discards = discards
    }

    var text: String { String(decoding: bytes, as: UTF8.self) }

    /// The position at which the next value will be written.
    var end: Int { bytes.count }

    /// The last value, which was written at `start`.
    func value(at start: Int) -> ArraySlice<UInt8> { bytes[start...].drop { $0 == UInt8(ascii: ",") } }

    /// Replaces the last value, which was written at `start`, with `{"BRANCH":value}`.
    mutating func nameBranch(_ branch: String, at start: Int) throws {
        let value = Array(self.value(at: start))
        try charge(value.count / 64)
        bytes.removeSubrange(start...)
        try token("{")
        try key(branch)
        bytes += value
        try append("}")
        hasNamedBranch = true
    }

    mutating func charge(_ amount: Int) throws {
        work += amount
        guard work <= workMax else { throw FormatError.overLimit("it decodes to more than \(workMax) bytes") }
    }

    /// Writes a number, `true`, `false` or `null`, or an opening bracket.
    mutating func token(_ text: String) throws {
        if let last = bytes.last, last != UInt8(ascii: "["), last != UInt8(ascii: "{"), last != UInt8(ascii: ":") { try append(",") }
        try append(text)
    }

    /// Writes text that no comma precedes, such as a closing bracket.
    mutating func append(_ text: String) throws {
        try charge(text.utf8.count)
        if !discards { bytes.append(contentsOf: text.utf8) }
    }

    mutating func key(_ name: String) throws {
        try string(name)
        try append(":")
    }

    /// Also escapes the characters that control a terminal or change the direction of text.
    mutating func string(_ text: String) throws {
        try token("\"")
        if discards { return }
        if text.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }) {
            try append(text)
        } else {
            for scalar in text.unicodeScalars { try append(Self.escaped(scalar)) }
        }
        try append("\"")
    }

    mutating func base64(_ bytes: ArraySlice<UInt8>) throws { try string(discards ? "" : Data(bytes).base64EncodedString()) }

    /// JSON has no numbers for NaN and the infinities, so they become strings.
    /// - Parameter shortest: the value's text, at the precision with which it was stored.
    mutating func number(_ value: Double, shortest: String) throws {
        guard !value.isFinite else { return try token(shortest) }
        try string(value.isNaN ? "NaN" : value < 0 ? "-Infinity" : "Infinity")
    }

    mutating func double(bits: UInt64) throws { try number(Double(bitPattern: bits), shortest: Double(bitPattern: bits).description) }

    mutating func float(bits: UInt64) throws {
        let value = Float(bitPattern: UInt32(truncatingIfNeeded: bits))
        try number(Double(value), shortest: value.description)
    }

    mutating func write(_ value: JSONValue) throws {
        switch value {
        case .literal(let text): try token(text)
        case .string(let text): try string(text)
        case .array(let items):
            try token("[")
            for item in items { try write(item) }
            try append("]")
        case .object(let members):
            try token("{")
            for member in members {
                try key(member.name)
                try write(member.value)
            }
            try append("}")
        }
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar.value {
        case 0x22: "\\\""
        case 0x5C: "\\\\"
        case 0x0A: "\\n"
        case 0x0D: "\\r"
        case 0x09: "\\t"
        case 0..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069:
            "\\u" + ValueText.hex([UInt8(scalar.value >> 8), UInt8(scalar.value & 0xFF)])
        default: String(scalar)
        }
    }
}

extension ArraySlice<UInt8> {
    /// The length of the comment at the start, in either of C's styles. Nil if there is none, or if it is not closed.
    var commentLength: Int? {
        guard first == UInt8(ascii: "/") else { return nil }
        if starts(with: "//".utf8) { return prefix { $0 != 0x0A && $0 != 0x0D }.count }
        guard starts(with: "/*".utf8) else { return nil }
        let end = indices.dropFirst(3).first { self[$0] == UInt8(ascii: "/") && self[$0 - 1] == UInt8(ascii: "*") }
        return end.map { $0 + 1 - startIndex }
    }

    /// The number of the line in which the bytes end. A line may end in LF, CRLF or CR.
    var lastLineNumber: Int { 1 + indices.count { self[$0] == 0x0D || self[$0] == 0x0A && ($0 == startIndex || self[$0 - 1] != 0x0D) } }

    func validatedText() throws -> String {
        // The validating initializer looks up generic types at each call.
        if allSatisfy({ $0 < 0x80 }) { return String(decoding: self, as: UTF8.self) }
        guard let text = String(validating: self, as: UTF8.self) else { throw FormatError("a string is not UTF-8") }
        return text
    }
}
