/// Reads the parts of an expression that do not nest: characters, escapes, character classes and repetition counts.
struct ExpressionScanner {
    typealias Invalid = TopicExpression.Invalid

    /// RE2's limit.
    private static let countMax = 1000

    private let text: [Unicode.Scalar]
    private(set) var position = 0
    /// Where the construct that is being read began, for error messages.
    private var start = 0
    var ignoresCase = false
    /// The position of the last `:]`; -1 if there is none.
    private let lastClassEnd: Int

    init(_ source: String) {
        let text = Array(source.unicodeScalars)
        self.text = text
        lastClassEnd = text.indices.dropLast().last { text[$0] == ":" && text[$0 + 1] == "]" } ?? -1
    }

    var isAtEnd: Bool { position == text.count }

    mutating func beginConstruct() { start = position }

    func invalid(_ problem: String) -> Invalid {
        let excerpt = String(String.UnicodeScalarView(text[start..<position].prefix(40)))
        return Invalid(description: "\(problem): `\(excerpt)` at character \(start + 1)")
    }

    mutating func next() -> Unicode.Scalar? {
        guard !isAtEnd else { return nil }
        position += 1
        return text[position - 1]
    }

    /// Consumes `expected` if the text continues with it.
    mutating func take(_ expected: String) -> Bool {
        guard text[position...].starts(with: expected.unicodeScalars) else { return false }
        position += expected.unicodeScalars.count
        return true
    }

    mutating func take(atMost limit: Int = .max, while belongs: (Unicode.Scalar) -> Bool) -> String {
        let run = text[position...].prefix(limit).prefix(while: belongs)
        position += run.count
        return String(String.UnicodeScalarView(run))
    }

    mutating func takeWord() -> String { take { $0.isASCII && ASCIISet.word.contains(UInt8($0.value)) } }

    func set(of character: UInt32) -> ASCIISet { ASCIISet(character...character, ignoringCase: ignoresCase) }

    /// Reads `*`, `+`, `?`, `{n}`, `{n,}` or `{n,m}`. A brace that starts none of these is an ordinary character.
    mutating func repetition() throws(Invalid) -> (least: Int, most: Int?)? {
        if take("*") { return (0, nil) }
        if take("+") { return (1, nil) }
        if take("?") { return (0, 1) }
        let before = position
        if take("{"), let least = count(), case let most = take(",") ? count() : least, take("}") {
            guard max(least, most ?? 0) <= Self.countMax else { throw invalid("a repetition count is above \(Self.countMax)") }
            guard least <= most ?? least else { throw invalid("a repetition's minimum is above its maximum") }
            return (least, most)
        }
        position = before
        return nil
    }

    private mutating func count() -> Int? {
        let digits = take { ("0"..."9").contains($0) }
        guard digits == "0" || digits.first.map({ $0 != "0" }) == true else {
            position -= digits.count
            return nil
        }
        return Int(digits) ?? .max
    }

    /// Reads anything that stands for one character.
    mutating func characterSet() throws(Invalid) -> ASCIISet {
        if take(".") { return .all }
        if take("[") { return try bracketedClass() }
        if let named = try escapedClass() { return named }
        return set(of: try character())
    }

    private mutating func bracketedClass() throws(Invalid) -> ASCIISet {
        let isNegated = take("^")
        var members = ASCIISet()
        // A bracket in the first place is a member of the class.
        repeat {
            guard !isAtEnd else { throw invalid("missing closing ]") }
            if let named = try posixClass() {
                members.formUnion(named)
            } else if let named = try escapedClass() {
                members.formUnion(named)
            } else {
                let first = try character()
                let isRange = position + 1 < text.count && text[position + 1] != "]" && take("-")
                let last = isRange ? try character() : first
                guard first <= last else { throw invalid("a character range ends before its start") }
                members.formUnion(ASCIISet(first...last, ignoringCase: ignoresCase))
            }
        } while !take("]")
        return isNegated ? members.inverted : members
    }

    /// As in RE2, `[:` begins the name of a class if `:]` follows anywhere in the expression.
    private mutating func posixClass() throws(Invalid) -> ASCIISet? {
        guard position + 2 <= lastClassEnd, take("[:") else { return nil }
        let isNegated = take("^")
        guard let set = ASCIISet.posixClasses[takeWord()], take(":]") else { throw invalid("unknown character class") }
        return adjusted(set, isNegated: isNegated)
    }

    private mutating func escapedClass() throws(Invalid) -> ASCIISet? {
        let before = position
        if take("\\"), let letter = next(), letter.isASCII {
            var isNegated = letter.properties.isUppercase
            let lowercase = isNegated ? Unicode.Scalar(UInt8(letter.value) + 32) : letter
            if let set = ASCIISet.perlClasses[lowercase] { return adjusted(set, isNegated: isNegated) }
            if lowercase == "p" {
                let isBraced = take("{")
                if isBraced, take("^") { isNegated.toggle() }
                let name = isBraced ? takeWord() : take(atMost: 1) { _ in true }
                guard !isBraced || take("}"), let set = ASCIISet.unicodeClasses[name] else { throw invalid("unknown Unicode class") }
                return adjusted(set, isNegated: isNegated)
            }
        }
        position = before
        return nil
    }

    private func adjusted(_ set: ASCIISet, isNegated: Bool) -> ASCIISet {
        let folded = ignoresCase ? set.withBothCases : set
        return isNegated ? folded.inverted : folded
    }

    /// Reads a character, which may be escaped, and returns its code point.
    private mutating func character() throws(Invalid) -> UInt32 {
        let isEscaped = take("\\")
        guard let character = next() else { throw invalid("the expression ends with a backslash") }
        guard isEscaped else { return character.value }
        switch character {
        case "a": return 7
        case "t": return 9
        case "n": return 10
        case "v": return 11
        case "f": return 12
        case "r": return 13
        case "0"..."9":
            let rest = take(atMost: 2) { ("0"..."7").contains($0) }
            guard character == "0" || !rest.isEmpty, let value = UInt32(String(character) + rest, radix: 8) else {
                throw invalid("RE2 does not support backreferences")
            }
            return value
        case "x":
            let isBraced = take("{")
            let digits = take(atMost: isBraced ? .max : 2, while: \.properties.isASCIIHexDigit)
            guard isBraced ? take("}") : digits.count == 2, let value = UInt32(digits, radix: 16), value <= 0x10FFFF else {
                throw invalid("invalid hexadecimal escape")
            }
            return value
        default:
            // RE2 also rejects escaped characters beyond ASCII, but Kafka's RE2/J accepts them.
            guard !character.isASCII || !character.properties.isAlphabetic else { throw invalid("invalid escape sequence") }
            return character.value
        }
    }
}
