/// Rate-limits repeated warnings to their 1st, 2nd, 4th, 8th ... occurrence, so that a node that keeps retrying does not fill the log.
struct Complaints {
    /// At this many subjects all counts are reset, because connections can come from any number of addresses.
    private static let subjectsMax = 1000
    /// Further distinct texts about one subject share a counter, because malformed input can cause many different errors.
    private static let textsMax = 16

    /// By subject, then by text.
    private var counts: [String: [String: Int]] = [:]

    var subjectCount: Int { counts.count }

    /// - Parameters:
    ///   - subject: the node or address that the warning is about.
    ///   - first: the first occurrence to log, which must be a power of two.
    /// - Returns: the line to log, or nil if this occurrence is suppressed.
    mutating func tell(_ text: String, about subject: String, first: Int = 1) -> String? {
        if counts[subject] == nil, counts.count >= Self.subjectsMax { counts = [:] }
        var texts = counts[subject] ?? [:]
        let key = texts[text] != nil || texts.count < Self.textsMax ? text : ""
        let count = texts[key, default: 0] + 1
        texts[key] = count
        counts[subject] = texts
        guard count >= first, count & (count - 1) == 0 else { return nil }
        return count == 1 ? text : "\(text) (\(count) times)"
    }

    /// Resets a subject's counts once its problem is resolved.
    mutating func settle(_ subject: String) { counts[subject] = nil }
}
