import Environment

/// Formats the timestamps of log lines and messages, in UTC (RFC 3339).
package enum LogTime {
    /// - Parameter seconds: since the Unix epoch, not negative.
    package static func text(seconds: Int, milliseconds: Int? = nil) -> String {
        let fraction = milliseconds.map { ".\(String(1000 + $0).dropFirst())" } ?? ""
        return WallTime(milliseconds: Int64(seconds) * 1000).text("%FT%T\(fraction)Z")
    }
}
