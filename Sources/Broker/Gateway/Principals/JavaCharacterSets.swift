/// Java's character sets and anchors in PCRE2's syntax. Each set is an expression that matches exactly one character.
struct JavaCharacterSets {
    /// The inline flags in force.
    let flags: Set<Unicode.Scalar>

    private static let terminators = #"\n\r\x{85}\x{2028}\x{2029}"#
    private static let anything = "(?s:.)"
    /// Not between the two characters of CR LF.
    private static let outsideLineBreak = #"(?!(?<=\r)\n)"#

    /// The end of the text, or a line terminator at its end.
    static let textEnd = #"(?=\#(outsideLineBreak)(?:\r\n|[\#(terminators)])?\z)"#

    var dot: String { flags.contains("s") ? Self.anything : "[^\(Self.terminators)]" }
    var lineStart: String { flags.contains("m") ? #"(?:(?<![^\#(Self.terminators)])\#(Self.outsideLineBreak)(?!\z))"# : #"\A"# }
    var lineEnd: String { flags.contains("m") ? #"(?=\#(Self.outsideLineBreak)(?:[\#(Self.terminators)]|\z))"# : Self.textEnd }

    /// By the letter after the backslash. Digits, white space and word characters are those of ASCII.
    static let predefined: [Unicode.Scalar: String] = [
        "d": "[0-9]", "D": "[^0-9]", "s": #"[\t-\r ]"#, "S": #"[^\t-\r ]"#, "w": "[0-9A-Z_a-z]", "W": "[^0-9A-Z_a-z]",
        "h": #"\h"#, "H": #"\H"#, "v": #"\v"#, "V": #"\V"#,
    ]

    static let controls: [Unicode.Scalar: UInt32] = ["t": 9, "n": 10, "f": 12, "r": 13, "a": 7, "e": 27]

    static func escape(_ value: UInt32) -> String { "\\x{\(String(value, radix: 16))}" }

    /// Atomic: with overlapping members, a repetition would otherwise backtrack exponentially.
    static func union(_ sets: [String]) -> String { sets.count == 1 ? sets[0] : "(?>\(sets.joined(separator: "|")))" }

    static func intersection(_ sets: [String]) -> String {
        sets.count == 1 ? sets[0] : "(?:\(sets.map { "(?=\($0))" }.joined())\(anything))"
    }

    static func complement(_ set: String) -> String { "(?:(?!\(set))\(anything))" }

    /// With `(?i)` Java ignores the case of ASCII letters only, so that the Kelvin sign is no K. `(?iu)` extends that to all letters.
    func range(_ range: ClosedRange<UInt32>) -> String {
        var members = "\(Self.escape(range.lowerBound))-\(Self.escape(range.upperBound))"
        guard flags.contains("i") else { return "[\(members)]" }
        if flags.contains("u") {
            // Java also folds the Turkish dotted and dotless i, which PCRE2 does not.
            let allI: [UInt32] = [0x49, 0x69, 0x130, 0x131]
            if allI.contains(where: range.contains) { members += allI.map(Self.escape).joined() }
            return "(?i:[\(members)])"
        }
        for upper in UInt32(0x41)...0x5A {
            if range.contains(upper) { members += Self.escape(upper + 0x20) }
            if range.contains(upper + 0x20) { members += Self.escape(upper) }
        }
        return "[\(members)]"
    }

    private static let posix = [
        "Lower": "a-z", "Upper": "A-Z", "Alpha": "A-Za-z", "Digit": "0-9", "Alnum": "0-9A-Za-z", "XDigit": "0-9A-Fa-f", "Graph": "!-~",
        "Print": " -~", "Punct": #"!-/:-@\[-`{-~"#, "Blank": #" \t"#, "Space": #"\t-\r "#, "Cntrl": #"\x00-\x1f\x7f"#,
        "ASCII": #"\x00-\x7f"#,
    ]

    private static let categories = Set(
        "L Lu Ll Lt Lm Lo M Mn Mc Me N Nd Nl No P Pc Pd Ps Pe Pi Pf Po S Sm Sc Sk So Z Zs Zl Zp C Cc Cf Co Cn".split(separator: " ")
            .map(String.init))

    private static let scripts: Set = [
        "Arabic", "Armenian", "Cyrillic", "Devanagari", "Georgian", "Greek", "Han", "Hangul", "Hebrew", "Hiragana", "Katakana", "Latin",
        "Thai",
    ]

    /// `\p{NAME}`: a POSIX class, a general category or a script; nil for others.
    func property(_ name: String) -> String? {
        let ignoresCase = flags.contains("i")
        if let members = Self.posix[ignoresCase && ["Lower", "Upper"].contains(name) ? "Alpha" : name] { return "[\(members)]" }
        let plain = name.hasPrefix("Is") ? String(name.dropFirst(2)) : name
        if Self.categories.contains(plain) { return ignoresCase && ["Lu", "Ll", "Lt"].contains(plain) ? #"\p{L&}"# : "\\p{\(plain)}" }
        guard name.hasPrefix("Is") else { return nil }
        if Self.scripts.contains(plain) { return "\\p{sc:\(plain)}" }
        return ["Letter": #"\p{L}"#, "Digit": #"\p{Nd}"#, "Alphabetic": #"\p{Alphabetic}"#][plain]
    }
}
