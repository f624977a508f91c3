import CPCRE2
import Environment

/// A client's regular expression, which must match an entire name. Kafka uses RE2's syntax, which PCRE2 also accepts. But PCRE2 backtracks,
/// so its work must be bounded.
struct NamePattern: Sendable {
    let text: String

    private static let bytesMax = 4096
    /// The limit for backtracking steps times the name's length, because one step can scan the whole name.
    private static let workMax = 10_000_000
    private static let memoryKilobytesMax: UInt32 = 4096
    /// For all names together. An ordinary pattern needs a tenth of this for 100,000 names.
    private static let timeMax: Duration = .milliseconds(500)

    /// Whether each name matches. This is slow, so call it on a worker thread.
    /// - Returns: nil if the pattern is invalid or exceeds a limit.
    func matches(_ names: [String], _ clock: any Environment.Clock) -> [Bool]? {
        var (problem, place): (Int32, Int) = (0, 0)
        let options = PCRE2_UTF | PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_NEVER_BACKSLASH_C
        guard text.utf8.count <= Self.bytesMax, let code = pcre2_compile_8(text, text.utf8.count, options, &problem, &place, nil) else {
            return nil
        }
        defer { pcre2_code_free_8(code) }
        guard let found = pcre2_match_data_create_8(1, nil), let limits = pcre2_match_context_create_8(nil) else {
            violated("allocating memory for a pattern match must not fail")
        }
        defer {
            pcre2_match_data_free_8(found)
            pcre2_match_context_free_8(limits)
        }
        pcre2_set_heap_limit_8(limits, Self.memoryKilobytesMax)
        let end = clock.now + Self.timeMax
        var matches: [Bool] = []
        for name in names {
            guard clock.now < end else { return nil }
            pcre2_set_match_limit_8(limits, UInt32(Self.workMax / max(100, name.utf8.count)))
            let outcome = pcre2_match_8(code, name, name.utf8.count, 0, 0, found, limits)
            guard outcome >= PCRE2_ERROR_NOMATCH else { return nil }
            matches.append(outcome != PCRE2_ERROR_NOMATCH)
        }
        return matches
    }
}
