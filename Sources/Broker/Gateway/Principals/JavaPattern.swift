import RegularExpressions

/// A regular expression that matches as Java's `Pattern` does.
struct JavaPattern: Sendable {
    typealias TooExpensive = CompiledPattern.TooExpensive
    typealias Groups = CompiledPattern.Groups

    /// Backtracking steps of one search: about 10 ms. An ordinary rule takes a few hundred.
    private static let stepsMax: UInt32 = 1_000_000
    private static let memoryKilobytesMax: UInt32 = 4096

    let groupCount: Int
    let groupNumbers: [String: Int]
    private let anywhere: CompiledPattern
    private let whole: CompiledPattern

    init(_ text: String) throws(PrincipalRules.Problem) {
        var translator = JavaPatternTranslator(text)
        let translated: String
        do throws(JavaPatternTranslator.Problem) {
            translated = try translator.translate()
        } catch {
            throw Self.invalid(text, error.description)
        }
        groupCount = translator.groupCount
        groupNumbers = translator.groupNumbers
        do {
            anywhere = try CompiledPattern(translated)
            whole = try CompiledPattern(translated, options: .wholeText)
        } catch {
            throw Self.invalid(text, error.message)
        }
    }

    private static func invalid(_ text: String, _ cause: String) -> PrincipalRules.Problem {
        PrincipalRules.Problem(description: "a supported Java regular expression, but got \(text): \(cause)")
    }

    /// Java's `matches`.
    func matchesWhole(_ text: [UInt8]) throws(TooExpensive) -> Bool {
        try search(text, from: 0, with: whole) != nil
    }

    /// Java's `replaceAll`. An empty match directly after another match counts, so `.*` matches twice.
    func replacingAll(in text: [UInt8], with replacement: (Groups) -> [UInt8]) throws(TooExpensive) -> [UInt8] {
        var result: [UInt8] = []
        var copied: Int = 0
        var start: Int = 0
        while start <= text.count, let groups = try search(text, from: start, with: anywhere), let match = groups[0] {
            result += text[copied..<match.lowerBound]
            result += replacement(groups)
            copied = match.upperBound
            start = match.upperBound
            guard match.isEmpty else { continue }
            repeat { start += 1 } while start < text.count && UTF8.isContinuation(text[start])
        }
        return result + text[copied...]
    }

    private func search(_ text: [UInt8], from start: Int, with pattern: CompiledPattern) throws(TooExpensive) -> Groups? {
        try pattern.firstMatch(
            in: text, from: start, groupCount: groupCount, memoryKilobytesMax: Self.memoryKilobytesMax, stepsMax: Self.stepsMax)
    }
}
