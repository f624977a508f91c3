import TextCoding

/// The tokens of a .proto file: words with their dots, numbers, single signs, and strings with their quotes.
struct ProtoTokens {
    private static let escapes: [(letter: Unicode.Scalar, byte: UInt8)] = [
        ("a", 7), ("b", 8), ("t", 9), ("n", 10), ("v", 11), ("f", 12), ("r", 13), ("\"", 0x22), ("'", 0x27), ("\\", 0x5C),
    ]

    private let bytes: [UInt8]
    private var tokens: [(text: String, offset: Int)] = []
    private(set) var position = 0

    init(_ text: String, _ budget: StepBudget) throws {
        try FormatLimits.checkMarks(in: text)
        let bytes = Array(text.utf8)
        self.bytes = bytes
        var index = WrittenText.withoutMark(bytes[...]).startIndex
        while index < bytes.count {
            let start = index
            let first = bytes[index]
            index += 1
            if first <= 0x20 { continue }
            if first == UInt8(ascii: "/"), let count = bytes[start...].commentLength {
                index = start + count
                continue
            }
            if first == 0x22 || first == 0x27 {
                while index < bytes.count, bytes[index] != first { index += bytes[index] == 0x5C ? 2 : 1 }
                index += 1
            } else if Self.isOfWord(first) {
                while index < bytes.count, Self.continuesWord(bytes, from: start, at: index) { index += 1 }
            }
            guard index <= bytes.count, first != UInt8(ascii: "/") || !bytes[start...].starts(with: "/*".utf8) else {
                throw error("a comment or a string is not closed", at: start)
            }
            try budget.charge()
            tokens.append((String(decoding: bytes[start..<index], as: UTF8.self), start))
        }
    }

    private static func isOfWord(_ byte: UInt8) -> Bool {
        byte | 0x20 >= 0x61 && byte | 0x20 <= 0x7A || byte >= 0x30 && byte <= 0x39 || byte == 0x5F || byte == 0x2E
    }

    /// The exponent of a number may have a sign. As in Confluent's parser, a word may contain hyphens.
    private static func continuesWord(_ bytes: [UInt8], from start: Int, at index: Int) -> Bool {
        if bytes[index] == UInt8(ascii: "+") { return bytes[start] <= 0x39 && bytes[index - 1] | 0x20 == 0x65 }
        guard bytes[index] == UInt8(ascii: "-") else { return isOfWord(bytes[index]) }
        // After these keywords, it begins a negative number.
        let word = bytes[start..<index]
        return !word.elementsEqual("to".utf8) && !word.elementsEqual("reserved".utf8)
    }

    static func isIdentifier(_ text: some StringProtocol) -> Bool {
        text.utf8.first ?? 0 > 0x39 && text.utf8.count <= FormatLimits.nameBytesMax && text.utf8.allSatisfy { isOfWord($0) && $0 != 0x2E }
    }

    /// Words with dots between them, and perhaps one before them. They need not be identifiers: connectors build packages from the names
    /// of servers and tables, such as `my-db.2024_orders`, and Confluent's registry and Java accept that.
    static func isName(_ text: String) -> Bool {
        guard isOfWord(text.utf8.first ?? 0), text.utf8.allSatisfy({ isOfWord($0) || $0 == 0x2D }) else { return false }
        let parts: [Substring] = text.dropFirst(text.hasPrefix(".") ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        return parts.allSatisfy { !$0.isEmpty && $0.utf8.count <= FormatLimits.nameBytesMax }
    }

    /// Decimal, octal or hexadecimal.
    static func integer(_ word: String) -> Int128? {
        let digits = word.dropFirst(word.hasPrefix("-") ? 1 : 0).lowercased()
        let radix = digits.hasPrefix("0x") ? 16 : digits.hasPrefix("0") ? 8 : 10
        return UInt64(digits.dropFirst(radix == 16 ? 2 : 0), radix: radix).map { word.hasPrefix("-") ? -Int128($0) : Int128($0) }
    }

    // MARK: - Reading

    /// Empty at the end.
    func peek(_ distance: Int = 0) -> String { position + distance < tokens.count ? tokens[position + distance].text : "" }

    var isAtString: Bool { peek().utf8.first == 0x22 || peek().utf8.first == 0x27 }

    func error(_ problem: String, at offset: Int? = nil) -> FormatError {
        let end = offset ?? (position < tokens.count ? tokens[position].offset : bytes.count)
        return FormatError("line \(bytes[..<end].lastLineNumber): \(problem)")
    }

    func unexpected(_ wanted: String) -> FormatError {
        error("expected \(wanted), but \(peek().isEmpty ? "the schema ends" : "found \(peek().excerpt(40))")")
    }

    mutating func next() -> String {
        defer { position += 1 }
        return peek()
    }

    mutating func skip(_ token: String) -> Bool {
        guard peek() == token else { return false }
        position += 1
        return true
    }

    mutating func expect(_ token: String) throws { if !skip(token) { throw unexpected("\"\(token)\"") } }

    mutating func identifier() throws -> String {
        guard Self.isIdentifier(peek()) else { throw unexpected("a name") }
        return next()
    }

    /// A name, which may be split after or before a dot.
    mutating func name() throws -> String {
        let start = position
        var name = next()
        while !peek().isEmpty, name.hasSuffix(".") || peek().hasPrefix(".") { name += next() }
        if Self.isName(name) { return name }
        position = start
        throw unexpected("a name")
    }

    mutating func number() throws -> Int {
        let sign = skip("-") ? "-" : ""
        guard let number = Self.integer(sign + peek()).flatMap({ Int32(exactly: $0) }) else { throw unexpected("a number") }
        position += 1
        return Int(number)
    }

    /// A number or a name, with its sign.
    mutating func word() throws -> String {
        let sign = !skip("+") && skip("-") ? "-" : ""
        guard Self.isOfWord(peek().utf8.first ?? 0) else { throw unexpected("a value") }
        return sign + next()
    }

    /// Adjacent strings are one.
    mutating func string() throws -> [UInt8] {
        guard isAtString else { throw unexpected("a string") }
        var result: [UInt8] = []
        while isAtString { result += Self.unescaped(Array(next().utf8).dropFirst().dropLast()) }
        try FormatLimits.checkMarks(in: String(decoding: result, as: UTF8.self))
        return result
    }

    // MARK: - Escapes

    static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var rest = text
        var result: [UInt8] = []
        func digits(after skipped: Int, upTo count: Int, radix: Int) -> UInt32? {
            let digits = rest.dropFirst(skipped).prefix(count).prefix { Character(Unicode.Scalar($0)).hexDigitValue ?? radix < radix }
            if !digits.isEmpty { rest = rest.dropFirst(skipped + digits.count) }
            return UInt32(String(decoding: digits, as: UTF8.self), radix: radix)
        }
        while let byte = rest.popFirst() {
            guard byte == 0x5C, let code = rest.first.map({ Unicode.Scalar($0) }) else {
                result.append(byte)
                continue
            }
            if let value = code == "x" || code == "X" ? digits(after: 1, upTo: 2, radix: 16) : digits(after: 0, upTo: 3, radix: 8) {
                result.append(UInt8(truncatingIfNeeded: value))
            } else if code == "u" || code == "U", var value = digits(after: 1, upTo: code == "u" ? 4 : 8, radix: 16) {
                if (0xD800..<0xDC00).contains(value), rest.starts(with: "\\u".utf8), let low = digits(after: 2, upTo: 4, radix: 16) {
                    value = 0x10000 + ((value & 0x3FF) << 10 | low & 0x3FF)
                }
                result += String(Unicode.Scalar(value) ?? "\u{FFFD}").utf8
            } else {
                let literal = rest.removeFirst()
                result.append(escapes.first { $0.letter == code }?.byte ?? literal)
            }
        }
        return result
    }

    static func escaped(_ bytes: [UInt8], asciiOnly: Bool = false) -> String {
        let keepsText = !asciiOnly && String(validating: bytes, as: UTF8.self) != nil
        var result: [UInt8] = []
        for byte in bytes {
            if let escape = escapes.first(where: { $0.byte == byte }) {
                result += [0x5C, UInt8(ascii: escape.letter)]
            } else if byte < 0x20 || byte >= 0x7F && !keepsText {
                result.append(0x5C)
                for shift: UInt8 in [6, 3, 0] { result.append(0x30 | (byte >> shift) & 7) }
            } else {
                result.append(byte)
            }
        }
        return String(decoding: result, as: UTF8.self)
    }
}
