import CPCRE2
import Environment

/// A regular expression that matches as Java's `Pattern` does.
struct JavaPattern: Sendable {
    /// The search was abandoned, so it is unknown whether the text matches.
    struct TooExpensive: Error {}

    /// The byte ranges of a match and of its groups; nil for a group that did not participate.
    typealias Groups = [Range<Int>?]

    /// Backtracking steps of one search: about 10 ms. An ordinary rule takes a few hundred.
    private static let stepsMax: UInt32 = 1_000_000
    private static let memoryKilobytesMax: UInt32 = 4096

    let groupCount: Int
    let groupNumbers: [String: Int]
    /// Compiled for each search, so that threads share no pointer. That is cheap compared with the TLS handshake.
    private let translated: String

    init(_ text: String) throws(PrincipalRules.Problem) {
        var translator = JavaPatternTranslator(text)
        let translated: String
        do throws(JavaPatternTranslator.Problem) {
            translated = try translator.translate()
        } catch {
            throw Self.invalid(text, error.description)
        }
        (groupCount, groupNumbers) = (translator.groupCount, translator.groupNumbers)
        pcre2_code_free_8(try Self.compile(translated, of: text))
        self.translated = translated
    }

    private static func compile(_ translated: String, of text: String) throws(PrincipalRules.Problem) -> OpaquePointer {
        var (problem, place): (Int32, Int) = (0, 0)
        if let code = pcre2_compile_8(translated, translated.utf8.count, PCRE2_UTF, &problem, &place, nil) { return code }
        var message = [UInt8](repeating: 0, count: 256)
        let length = pcre2_get_error_message_8(problem, &message, 256)
        throw invalid(text, String(decoding: message.prefix(max(0, Int(length))), as: UTF8.self))
    }

    private static func invalid(_ text: String, _ cause: String) -> PrincipalRules.Problem {
        PrincipalRules.Problem(description: "a supported Java regular expression, but got \(text): \(cause)")
    }

    /// Java's `matches`.
    func matchesWhole(_ text: [UInt8]) throws(TooExpensive) -> Bool {
        try search(text, from: 0, options: PCRE2_ANCHORED | PCRE2_ENDANCHORED) != nil
    }

    /// Java's `replaceAll`. An empty match directly after another match counts, so `.*` matches twice.
    func replacingAll(in text: [UInt8], with replacement: (Groups) -> [UInt8]) throws(TooExpensive) -> [UInt8] {
        var (result, copied, start): ([UInt8], Int, Int) = ([], 0, 0)
        while start <= text.count, let groups = try search(text, from: start, options: 0), let match = groups[0] {
            result += text[copied..<match.lowerBound]
            result += replacement(groups)
            (copied, start) = (match.upperBound, match.upperBound)
            guard match.isEmpty else { continue }
            repeat { start += 1 } while start < text.count && UTF8.isContinuation(text[start])
        }
        return result + text[copied...]
    }

    private func search(_ text: [UInt8], from start: Int, options: UInt32) throws(TooExpensive) -> Groups? {
        let code: OpaquePointer
        do throws(PrincipalRules.Problem) {
            code = try Self.compile(translated, of: translated)
        } catch {
            violated("a pattern that compiled at startup must compile again: \(error)")
        }
        guard let found = pcre2_match_data_create_8(UInt32(groupCount + 1), nil), let limits = pcre2_match_context_create_8(nil) else {
            violated("allocating memory for a pattern match must not fail")
        }
        defer {
            pcre2_code_free_8(code)
            pcre2_match_data_free_8(found)
            pcre2_match_context_free_8(limits)
        }
        pcre2_set_match_limit_8(limits, Self.stepsMax)
        pcre2_set_heap_limit_8(limits, Self.memoryKilobytesMax)
        let outcome = Int(pcre2_match_8(code, text, text.count, start, options, found, limits))
        if outcome == PCRE2_ERROR_NOMATCH { return nil }
        guard outcome > 0, let offsets = pcre2_get_ovector_pointer_8(found) else { throw TooExpensive() }
        // The offsets of a group that did not participate have all bits set.
        return (0...groupCount).map { $0 < outcome && offsets[2 * $0] >= 0 ? offsets[2 * $0]..<offsets[2 * $0 + 1] : nil }
    }
}
