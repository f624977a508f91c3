import CPCRE2

/// A regular expression of a JSON Schema. PCRE2 backtracks, so it reports every step, and stops when the budget is used up.
final class SchemaPattern: Equatable, Sendable {
    private struct Meter {
        var left: Int
        /// What a step costs besides the distance that it moves. A step that fails may scan text without moving.
        var weight: Int
        var position = 0
    }

    private static let bytesMax = 8192
    private static let memoryKilobytesMax: UInt32 = 16384
    /// Units of a `Meter` in one step of a budget.
    private static let unitsPerStep = 32
    /// The mistakes that no dialect accepts. Any other pattern may be valid for the clients, and fails only where it must be run.
    private static let syntaxErrors = [
        PCRE2_ERROR_END_BACKSLASH, PCRE2_ERROR_MISSING_SQUARE_BRACKET, PCRE2_ERROR_QUANTIFIER_INVALID,
        PCRE2_ERROR_MISSING_CLOSING_PARENTHESIS, PCRE2_ERROR_UNMATCHED_CLOSING_PARENTHESIS,
    ]
    /// Common names of Unicode properties in JavaScript and Java, and PCRE2's for them.
    private static let propertyNames = [
        "Letter": "L", "Lowercase_Letter": "Ll", "Uppercase_Letter": "Lu", "Number": "N", "Digit": "Nd", "Alnum": "Xan", "Punctuation": "P",
    ]

    let text: String
    let isMalformed: Bool
    /// PCRE2 only reads compiled code, so threads may share it.
    private nonisolated(unsafe) let code: OpaquePointer?
    /// How much text a single step can scan.
    private let reach: Int

    init(_ text: String, _ budget: StepBudget) throws {
        var (problem, place, size, backReferences): (Int32, Int, Int, UInt32) = (0, 0, 0, 0)
        let source = Self.translated(text)
        let options =
            PCRE2_UTF | PCRE2_ALT_BSUX | PCRE2_ALLOW_EMPTY_CLASS | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C | PCRE2_AUTO_CALLOUT
        let code = source.utf8.count > Self.bytesMax ? nil : pcre2_compile_8(source, source.utf8.count, options, &problem, &place, nil)
        if let code {
            pcre2_pattern_info_8(code, UInt32(PCRE2_INFO_SIZE), &size)
            pcre2_pattern_info_8(code, UInt32(PCRE2_INFO_BACKREFMAX), &backReferences)
        }
        let counts = text.split(separator: "{").compactMap { Int($0.drop(while: \.isWhitespace).prefix(while: \.isNumber)) }
        (self.text, self.code, isMalformed) = (text, code, Self.syntaxErrors.contains(problem))
        reach = backReferences > 0 ? .max : counts.max() ?? 0
        try budget.charge(text.utf8.count + size / 8)
    }

    deinit { pcre2_code_free_8(code) }

    static func == (one: SchemaPattern, other: SchemaPattern) -> Bool { one.text == other.text }

    /// JavaScript and Java take the hyphen in `[\w-.]` literally, and PCRE2 rejects it.
    private static func translated(_ text: String) -> String {
        var (bytes, isEscaped, followsClass) = ([UInt8](), false, false)
        for byte in text.utf8 {
            if followsClass, byte == UInt8(ascii: "-") { bytes.append(UInt8(ascii: "\\")) }
            bytes.append(byte)
            (followsClass, isEscaped) = (isEscaped && "dswDSW".utf8.contains(byte), !isEscaped && byte == UInt8(ascii: "\\"))
        }
        let source = String(decoding: bytes, as: UTF8.self)
        guard source.contains("\\p{") else { return source }
        return propertyNames.reduce(source) { $0.replacing("\\p{\($1.key)}", with: "\\p{\($1.value)}") }
    }

    /// Whether the pattern is found anywhere in the text.
    func matches(_ subject: String, _ budget: StepBudget) throws -> Bool {
        try budget.charge(subject)
        let (found, context) = (pcre2_match_data_create_8(1, nil), pcre2_match_context_create_8(nil))
        defer {
            pcre2_match_data_free_8(found)
            pcre2_match_context_free_8(context)
        }
        guard let code, found != nil, context != nil else { throw FormatError.overLimit("the pattern \(text.excerpt()) is not supported") }
        pcre2_set_heap_limit_8(context, Self.memoryKilobytesMax)
        let allowed = min(budget.remaining, .max / Self.unitsPerStep) * Self.unitsPerStep
        var meter = Meter(left: allowed, weight: 4 + min(reach, subject.utf8.count))
        let outcome = withUnsafeMutablePointer(to: &meter) { meter in
            pcre2_set_callout_8(context, { SchemaPattern.count($0, $1) }, meter)
            return pcre2_match_8(code, subject, subject.utf8.count, 0, 0, found, context)
        }
        guard outcome >= PCRE2_ERROR_NOMATCH else { throw FormatError.overLimit("matching the pattern \(text.excerpt()) is too much work") }
        try budget.charge((allowed - meter.left) / Self.unitsPerStep)
        return outcome != PCRE2_ERROR_NOMATCH
    }

    private static func count(_ step: UnsafeMutablePointer<pcre2_callout_block_8>?, _ data: UnsafeMutableRawPointer?) -> Int32 {
        guard let position = step?.pointee.current_position, let meter = data?.assumingMemoryBound(to: Meter.self) else {
            return PCRE2_ERROR_CALLOUT
        }
        meter.pointee.left -= meter.pointee.weight + abs(position - meter.pointee.position)
        meter.pointee.position = position
        return meter.pointee.left < 0 ? PCRE2_ERROR_CALLOUT : 0
    }
}
