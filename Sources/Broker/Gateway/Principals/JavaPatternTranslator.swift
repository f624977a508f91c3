/// Rewrites a regular expression of Java in PCRE2's syntax.
///
/// The two look alike and differ in many details, such as nested character classes, line terminators and case folding. So nothing is passed
/// through: every construct is parsed and written out explicitly, and one that cannot be translated is an error.
struct JavaPatternTranslator {
    struct Problem: Error {
        let description: String

        init(_ description: String) { self.description = description }
    }

    /// A translated part of the expression.
    private struct Piece {
        var text: String
        /// The same as alternatives of fixed length, which PCRE2 needs in a lookbehind; nil if it has no such form.
        var variants: [String]?

        init(_ text: String, variants: [String]?) {
            self.text = text
            self.variants = variants
        }

        /// A single character, or an assertion.
        init(_ text: String) { self.init(text, variants: [text]) }

        func followed(by next: Piece) -> Piece {
            guard let variants, let following = next.variants, variants.count * following.count <= JavaPatternTranslator.variantsMax else {
                return Piece(text + next.text, variants: nil)
            }
            return Piece(text + next.text, variants: variants.flatMap { first in following.map { first + $0 } })
        }
    }

    /// Alternatives of a lookbehind, and repetitions within it.
    private static let variantsMax = 64
    /// Groups and character classes inside each other.
    private static let depthMax = 50

    private var rest: ArraySlice<Unicode.Scalar>
    /// The inline flags in force: `i`, `m`, `s`, `u` and `x`.
    private var flags: Set<Unicode.Scalar> = []
    private var depth = 0
    private(set) var groupCount = 0
    private(set) var groupNumbers: [String: Int] = [:]

    init(_ text: String) { rest = Self.unquoted(text)[...] }

    mutating func translate() throws(Problem) -> String {
        let whole = try alternatives()
        guard rest.isEmpty else { throw Problem("a closing parenthesis is unmatched") }
        return whole.text
    }

    /// Replaces what is between `\Q` and `\E` with escapes.
    private static func unquoted(_ text: String) -> [Unicode.Scalar] {
        var rest = ArraySlice(text.unicodeScalars)
        var result: [Unicode.Scalar] = []
        var isQuoted = false
        while let next = rest.popFirst() {
            if next == "\\", rest.first == (isQuoted ? "E" : "Q") {
                rest.removeFirst()
                isQuoted.toggle()
            } else if isQuoted {
                result += JavaCharacterSets.escape(next.value).unicodeScalars
            } else {
                result.append(next)
                if next == "\\", let escaped = rest.popFirst() { result.append(escaped) }
            }
        }
        return result
    }

    // MARK: Reading

    private var sets: JavaCharacterSets { JavaCharacterSets(flags: flags) }

    private mutating func take(_ text: String) -> Bool {
        guard rest.starts(with: text.unicodeScalars) else { return false }
        rest.removeFirst(text.unicodeScalars.count)
        return true
    }

    private mutating func take(until end: String) throws(Problem) -> String {
        let text = String(String.UnicodeScalarView(rest.prefix { $0 != end.unicodeScalars.first }))
        rest.removeFirst(text.unicodeScalars.count)
        guard take(end) else { throw Problem("\(end) is missing") }
        return text
    }

    /// Takes as many digits as there are within `count`, while the number stays at most `limit`.
    private mutating func number(radix: Int, count: ClosedRange<Int>, limit: Int = .max) throws(Problem) -> Int {
        var value = 0
        var digits = 0
        while digits < count.upperBound, let digit = rest.first.flatMap({ Int(String($0), radix: radix) }),
            digits == 0 || value * radix + digit <= limit
        {
            value = value * radix + digit
            digits += 1
            rest.removeFirst()
        }
        guard digits >= count.lowerBound else { throw Problem("a number is missing or incomplete") }
        return value
    }

    /// The next significant character. With `(?x)`, white space and comments are skipped.
    private mutating func peek() -> Unicode.Scalar? {
        while flags.contains("x"), let next = rest.first, next == "#" || " \t\n\u{B}\u{C}\r".unicodeScalars.contains(next) {
            rest = next == "#" ? rest.drop { $0 != "\n" && $0 != "\r" } : rest.dropFirst()
        }
        return rest.first
    }

    private mutating func descend() throws(Problem) {
        depth += 1
        guard depth <= Self.depthMax else { throw Problem("it is nested more than \(Self.depthMax) levels deep") }
    }

    // MARK: Structure

    private mutating func alternatives() throws(Problem) -> Piece {
        var branches: [Piece] = []
        repeat {
            var branch = Piece("")
            while let next = peek(), next != "|", next != ")" {
                rest.removeFirst()
                if let atom = try atom(next) { branch = branch.followed(by: try quantified(atom)) }
            }
            branches.append(branch)
        } while take("|")
        let variants = branches.compactMap(\.variants)
        return Piece(
            branches.map(\.text).joined(separator: "|"), variants: variants.count == branches.count ? variants.flatMap(\.self) : nil)
    }

    /// - Returns: nil if it only sets flags.
    private mutating func atom(_ first: Unicode.Scalar) throws(Problem) -> Piece? {
        switch first {
        case "(": return try group()
        case "[": return Piece(try characterClass())
        case ".": return Piece(sets.dot)
        case "^": return Piece(sets.lineStart)
        case "$": return Piece(sets.lineEnd)
        case "\\": return try escapedAtom()
        case "*", "+", "?", "{": throw Problem("\(first) has nothing to repeat")
        default: return Piece(sets.range(first.value...first.value))
        }
    }

    private mutating func quantified(_ atom: Piece) throws(Problem) -> Piece {
        let (least, most): (Int, Int?)
        guard let next = peek(), "*+?{".unicodeScalars.contains(next) else { return atom }
        rest.removeFirst()
        if next == "{" {
            least = try number(radix: 10, count: 1...9)
            most = !take(",") ? least : rest.first == "}" ? nil : try number(radix: 10, count: 1...9)
            guard take("}"), least <= most ?? least else { throw Problem("a repetition is not of the form {N}, {N,} or {N,M}") }
        } else {
            least = next == "+" ? 1 : 0
            most = next == "?" ? 1 : nil
        }
        let mode = peek() == nil ? "" : take("?") ? "?" : take("+") ? "+" : ""
        let text = "(?:\(atom.text)){\(least),\(most.map { String($0) } ?? "")}\(mode)"
        guard let most, most <= Self.variantsMax, mode != "+" else { return Piece(text, variants: nil) }
        var repeated = Piece("")
        var variants: [String] = []
        for count in 0...most {
            guard let more = repeated.variants else { return Piece(text, variants: nil) }
            if count >= least { variants += more }
            repeated = repeated.followed(by: atom)
        }
        return Piece(text, variants: variants)
    }

    private mutating func group() throws(Problem) -> Piece? {
        let outerFlags = flags
        let groupsBefore = groupCount
        var opening = "("
        if let known = ["?=", "?!", "?<=", "?<!", "?>"].first(where: { take($0) }) {
            opening += known
        } else if take("?<") {
            let name = try take(until: ">")
            guard Self.isGroupName(name), groupNumbers[name] == nil else { throw Problem("the group name \(name) is invalid or repeated") }
            groupCount += 1
            groupNumbers[name] = groupCount
        } else if take("?") {
            readFlags()
            // The flags then apply until the enclosing group ends.
            if take(")") { return nil }
            guard take(":") else { throw Problem("a group begins with an unknown construct, or with a flag other than i, m, s, u and x") }
            opening = "(?:"
        } else {
            groupCount += 1
        }
        try descend()
        let inner = try alternatives()
        guard take(")") else { throw Problem("a group is not closed") }
        flags = outerFlags
        depth -= 1
        let body = opening.hasPrefix("(?<") ? inner.variants?.joined(separator: "|") ?? inner.text : inner.text
        let text = "\(opening)\(body))"
        // Variants repeat their parts, which would renumber capturing groups.
        if groupCount > groupsBefore || opening == "(?>" { return Piece(text, variants: nil) }
        return opening == "(?:" ? Piece(text, variants: inner.variants) : Piece(text)
    }

    private mutating func readFlags() {
        var isOn = true
        while let flag = rest.first, "imsux".unicodeScalars.contains(flag) || (flag == "-" && isOn) {
            rest.removeFirst()
            if flag == "-" {
                isOn = false
            } else if isOn {
                flags.insert(flag)
            } else {
                flags.remove(flag)
            }
        }
    }

    private static func isGroupName(_ name: String) -> Bool {
        name.first?.isLetter ?? false && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
    }

    // MARK: Escapes

    private enum Escaped {
        case character(UInt32)
        /// Matches one character of several.
        case set(String)
    }

    private mutating func escapedAtom() throws(Problem) -> Piece {
        for assertion in ["A", "z"] where take(assertion) { return Piece("\\" + assertion) }
        if take("Z") { return Piece(JavaCharacterSets.textEnd) }
        // ASCII only, as since Java 19.
        for assertion in ["b", "B"] where take(assertion) { return Piece("\\" + assertion) }
        if take("R") { return Piece(#"(?:\r\n|\v)"#, variants: [#"\r\n"#, #"\v"#]) }
        if take("k<") {
            let name = try take(until: ">")
            guard let group = groupNumbers[name] else { throw Problem("no earlier group is named \(name)") }
            return try backReference(group)
        }
        if let digit = rest.first, ("1"..."9").contains(digit) {
            return try backReference(try number(radix: 10, count: 1...9, limit: groupCount))
        }
        switch try escaped() {
        case .character(let value): return Piece(sets.range(value...value))
        case .set(let text): return Piece(text)
        }
    }

    private func backReference(_ group: Int) throws(Problem) -> Piece {
        // PCRE2 would fold the case of all letters, and Java only that of ASCII.
        guard !flags.contains("i") else { throw Problem("a back reference cannot be combined with (?i)") }
        return Piece("\\g{\(group)}", variants: nil)
    }

    /// What follows a backslash, inside or outside of a character class.
    private mutating func escaped() throws(Problem) -> Escaped {
        guard let letter = rest.popFirst() else { throw Problem("it ends with a backslash") }
        if let set = JavaCharacterSets.predefined[letter] { return .set(set) }
        if let control = JavaCharacterSets.controls[letter] { return .character(control) }
        switch letter {
        case "0": return .character(UInt32(try number(radix: 8, count: 1...3, limit: 0o377)))
        case "x":
            guard take("{") else { return .character(UInt32(try number(radix: 16, count: 2...2))) }
            let value = try number(radix: 16, count: 1...8)
            guard take("}") else { throw Problem("} is missing") }
            return .character(UInt32(value))
        case "u":
            let unit = try number(radix: 16, count: 4...4)
            guard (0xD800..<0xDC00).contains(unit), take("\\u") else { return .character(UInt32(unit)) }
            let low = try number(radix: 16, count: 4...4)
            guard (0xDC00..<0xE000).contains(low) else { throw Problem("a surrogate pair is incomplete") }
            return .character(UInt32(0x10000 + (unit - 0xD800) << 10 + (low - 0xDC00)))
        case "c":
            guard let next = rest.popFirst() else { throw Problem("it ends with \\c") }
            return .character(next.value ^ 64)
        case "p", "P":
            let name = take("{") ? try take(until: "}") : rest.popFirst().map { String($0) } ?? ""
            guard let set = sets.property(name) else { throw Problem("the property \\p{\(name)} is not supported") }
            return .set(letter == "P" ? JavaCharacterSets.complement(set) : set)
        case "a"..."z", "A"..."Z", "1"..."9": throw Problem("\\\(letter) is not supported here")
        default: return .character(letter.value)
        }
    }

    // MARK: Character classes

    /// After the opening bracket. Java has unions and intersections of nested classes: `[a-z&&[^x]]`.
    private mutating func characterClass() throws(Problem) -> String {
        try descend()
        let isNegated = take("^")
        var operands: [[String]] = [[]]
        while true {
            guard let next = peek() else { throw Problem("a character class is not closed") }
            // At the very beginning, a closing bracket is an ordinary character.
            if next == "]", operands != [[]] { break }
            if take("&&") {
                operands.append([])
            } else {
                let member = take("[") ? try characterClass() : try classMember()
                operands[operands.count - 1].append(member)
            }
        }
        rest.removeFirst()
        depth -= 1
        guard !operands.contains(where: \.isEmpty) else { throw Problem("&& lacks an operand") }
        let set = JavaCharacterSets.intersection(operands.map(JavaCharacterSets.union))
        return isNegated ? JavaCharacterSets.complement(set) : set
    }

    /// A hyphen forms a range only after a single character, so it is an ordinary character in `[\w-.]`.
    private mutating func classMember() throws(Problem) -> String {
        switch try classCharacter() {
        case .set(let text): return text
        case .character(let low):
            guard peek() == "-", let after = rest.dropFirst().first, after != "]", after != "[" else { return sets.range(low...low) }
            rest.removeFirst()
            guard case .character(let high) = try classCharacter(), low <= high else { throw Problem("a character range is invalid") }
            return sets.range(low...high)
        }
    }

    private mutating func classCharacter() throws(Problem) -> Escaped {
        guard let next = peek() else { throw Problem("a character class is not closed") }
        rest.removeFirst()
        return next == "\\" ? try escaped() : .character(next.value)
    }
}
