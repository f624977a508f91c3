import Environment
import RegularExpressions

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
        guard text.utf8.count <= Self.bytesMax else { return nil }
        do {
            let compiled = try CompiledPattern(text, options: .wholeText)
            let end = clock.now + Self.timeMax
            var matches: [Bool] = []
            for name in names {
                guard clock.now < end else { return nil }
                let stepsMax = UInt32(Self.workMax / max(100, name.utf8.count))
                let match = try compiled.firstMatch(in: Array(name.utf8), memoryKilobytesMax: Self.memoryKilobytesMax, stepsMax: stepsMax)
                matches.append(match != nil)
            }
            return matches
        } catch {
            return nil
        }
    }
}
