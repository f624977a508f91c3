import RegularExpressions

/// A regular expression of a JSON Schema. PCRE2 backtracks, so it reports every step, and stops when the budget is used up.
final class SchemaPattern: Equatable, Sendable {
    static let bytesMax = 8192
    private static let memoryKilobytesMax: UInt32 = 16384
    /// Units of a `SearchMeter` in one step of a budget.
    private static let unitsPerStep = 32
    /// Common names of Unicode properties in JavaScript and Java, and PCRE2's for them.
    private static let propertyNames = [
        "Letter": "L", "Lowercase_Letter": "Ll", "Uppercase_Letter": "Lu", "Number": "N", "Digit": "Nd", "Alnum": "Xan", "Punctuation": "P",
    ]

    let text: String
    /// No dialect accepts the pattern. Any other pattern may be valid for the clients, even if it is not supported.
    let isMalformed: Bool
    private let compiled: CompiledPattern?
    /// How much text a single step can scan.
    private let reach: Int
    /// What scanning a byte costs. A class is searched item by item for characters outside Latin-1.
    private let byteCost: Int

    init(_ text: String, _ budget: StepBudget) throws {
        try budget.charge(Self.caseFoldingSteps(of: text))
        let source = Self.translated(text)
        var compiled: CompiledPattern?
        var isMalformed = false
        do {
            if source.utf8.count <= Self.bytesMax { compiled = try CompiledPattern(source, options: [.javaScript, .metered]) }
        } catch {
            isMalformed = error.isMalformed
        }
        self.text = text
        self.compiled = compiled
        self.isMalformed = isMalformed
        let counts = text.split(separator: "{").compactMap { Int($0.drop(while: \.isWhitespace).prefix(while: \.isNumber)) }
        let items: Int = text.utf8.count(where: { $0 >= 0xC0 || $0 == UInt8(ascii: "\\") })
        byteCost = 1 + items / 32
        reach = compiled?.hasBackReferences == true ? .max : counts.max() ?? 0
        try budget.charge(text.utf8.count + (compiled?.compiledBytes ?? 0) / 8)
    }

    /// If not, ``matches(_:_:)`` fails for every text.
    var isSupported: Bool { compiled != nil }

    static func == (one: SchemaPattern, other: SchemaPattern) -> Bool { one.text == other.text }

    /// After `(?i)`, compiling a range looks up the other case of each character in it. This is an upper bound for that work.
    private static func caseFoldingSteps(of text: String) -> Int {
        let bytes = Array(text.utf8)
        guard bytes.count <= bytesMax else { return 0 }
        var ignoresCase = false
        var highest = Int(text.unicodeScalars.max()?.value ?? 0)
        for index in bytes.indices {
            let rest = bytes[index...]
            if rest.starts(with: "(?".utf8) {
                let flags: ArraySlice<UInt8> = rest.dropFirst(2).prefix(while: { $0 >= 0x41 })
                if flags.contains(UInt8(ascii: "i")) { ignoresCase = true }
            }
            if rest.starts(with: "\\u".utf8) { highest = max(highest, 0xFFFF) }
            if rest.starts(with: "\\o".utf8) || rest.starts(with: "\\N".utf8) { highest = 0x10FFFF }
        }
        let ranges: Int = bytes.count(where: { $0 == UInt8(ascii: "-") })
        return ignoresCase ? ranges * highest / 128 : 0
    }

    /// JavaScript and Java take the hyphen in `[\w-.]` literally, and PCRE2 rejects it.
    private static func translated(_ text: String) -> String {
        var bytes: [UInt8] = []
        var isEscaped = false
        var followsClass = false
        for byte in text.utf8 {
            if followsClass, byte == UInt8(ascii: "-") { bytes.append(UInt8(ascii: "\\")) }
            bytes.append(byte)
            followsClass = isEscaped && "dswDSW".utf8.contains(byte)
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
        }
        let source = String(decoding: bytes, as: UTF8.self)
        guard source.contains("\\p{") else { return source }
        return propertyNames.reduce(source) { $0.replacing("\\p{\($1.key)}", with: "\\p{\($1.value)}") }
    }

    /// Whether the pattern is found anywhere in the text.
    func matches(_ subject: String, _ budget: StepBudget) throws -> Bool {
        try budget.charge(subject)
        guard let compiled else { throw FormatError.overLimit("the pattern \(text.excerpt()) is not supported") }
        let allowed = min(budget.remaining, .max / Self.unitsPerStep) * Self.unitsPerStep
        var meter = SearchMeter(left: allowed, stepCost: 3 + byteCost + byteCost * min(reach, subject.utf8.count), byteCost: byteCost)
        let isFound: Bool
        do {
            isFound = try compiled.isFound(in: subject, memoryKilobytesMax: Self.memoryKilobytesMax, meter: &meter)
        } catch {
            throw FormatError.overLimit("matching the pattern \(text.excerpt()) is too much work")
        }
        try budget.charge((allowed - meter.left) / Self.unitsPerStep)
        return isFound
    }
}
