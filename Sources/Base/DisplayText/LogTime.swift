import Environment

/// Formats the timestamps of log lines and messages, in UTC (RFC 3339).
package enum LogTime {
    /// - Parameter seconds: since the Unix epoch, not negative.
    package static func text(seconds: Int, milliseconds: Int? = nil) -> String {
        let day = WallTime(milliseconds: Int64(seconds) * 1000).day
        let second = seconds % 86_400
        func two(_ value: Int) -> String { value < 10 ? "0\(value)" : "\(value)" }
        let fraction = milliseconds.map { ".\(String(1000 + $0).dropFirst())" } ?? ""
        return "\(day)T\(two(second / 3600)):\(two(second / 60 % 60)):\(two(second % 60))\(fraction)Z"
    }
}
