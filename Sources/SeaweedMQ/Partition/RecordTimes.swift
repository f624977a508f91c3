import Environment
import Glibc

/// The times that SeaweedMQ gets with a stream's records, in nanoseconds since 1970. It names its files by them, and its readers go by these
/// names: so they never go back, not even from one stream of a partition to the next.
struct RecordTimes {
    /// No record before the stream has this time or a later one. It is a full second, as the names of files are.
    let first: Int64
    private var last: Int64
    /// Milliseconds.
    private static let ageMax: Int64 = 10 * 60 * 1000

    /// - Parameter newest: the name of the partition's newest file.
    init(now: WallTime, newest: String?) {
        // Whoever published before us may have had a clock that was ahead.
        let second = max(now.milliseconds / 1000, newest.flatMap(Self.second) ?? 0) + 1
        first = second * 1_000_000_000
        last = first - 1
    }

    /// A record's own time if it is of the last minutes and from after the stream's beginning, else the present. With old times each flush
    /// interval of the past would get a file of its own, and a time from the future would hold for all records after it.
    mutating func next(for timestamp: Int64, now: WallTime) -> Int64 {
        let oldest = max(first / 1_000_000, now.milliseconds - Self.ageMax)
        let isRecent = (oldest...max(oldest, now.milliseconds)).contains(timestamp)
        last = max((isRecent ? timestamp : now.milliseconds) * 1_000_000, last + 1)
        return last
    }

    /// `2026-12-24-21-29-36`: as SeaweedMQ writes a time into a name.
    static func name(_ nanoseconds: Int64) -> String {
        var seconds = time_t(nanoseconds / 1_000_000_000)
        var parts = tm()
        gmtime_r(&seconds, &parts)
        func digits(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        return [parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec].map(digits)
            .joined(separator: "-")
    }

    /// Of a name that is a time; behind it there may be more.
    private static func second(_ name: String) -> Int64? {
        let numbers = name.prefix(19).split(separator: "-").map { Int32($0) }
        guard numbers.count == 6, !numbers.contains(nil), let year = numbers[0], year >= 1970 else { return nil }
        var parts = tm()
        (parts.tm_year, parts.tm_mon, parts.tm_mday) = (year - 1900, numbers[1]! - 1, numbers[2]!)
        (parts.tm_hour, parts.tm_min, parts.tm_sec) = (numbers[3]!, numbers[4]!, numbers[5]!)
        let second = Int64(timegm(&parts))
        // Until 2255: a name can say anything.
        return (0..<9_000_000_000).contains(second) ? second : nil
    }
}
