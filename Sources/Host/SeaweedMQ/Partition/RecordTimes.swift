import Environment
import Glibc

/// Assigns SeaweedMQ timestamps to a stream's records, in nanoseconds since 1970. SeaweedMQ names its files by timestamp and readers rely
/// on the names, so timestamps always increase, and begin after the last one on disk.
///
/// A stream that resends a record never gives it an earlier time than the previous stream did. A subscriber that saw the record in a
/// broker's memory therefore skips none of the records after it.
struct RecordTimes {
    /// Later than every record of the streams before this one. A whole second, like the file names.
    let fresh: Int64
    private var last: Int64
    /// Milliseconds.
    static let ageMax: Int64 = 10 * 60 * 1000

    /// - Parameters:
    ///   - newest: the name of the partition's newest log file.
    ///   - lastStored: no record on disk has a later time. Nil if that is unknown.
    init(now: WallTime, newest: String?, lastStored: Int64?) {
        let named = newest.flatMap(Self.second) ?? 0
        let stored = lastStored.map { min(max($0, named * 1_000_000_000), Self.secondMax * 1_000_000_000) }
        // The previous publisher's clock may have been ahead.
        fresh = (max(now.milliseconds / 1000, named, (stored ?? 0) / 1_000_000_000) + 1) * 1_000_000_000
        last = stored ?? fresh - 1
    }

    /// Uses the record's timestamp if it is from the last 10 minutes, otherwise the current time. Old timestamps would create a file for
    /// each past flush interval, and a future one would carry over to all later records.
    mutating func next(for timestamp: Int64, now: WallTime) -> Int64 {
        let isRecent = (now.milliseconds - Self.ageMax...now.milliseconds).contains(timestamp)
        last = max((isRecent ? timestamp : now.milliseconds) * 1_000_000, last + 1)
        return last
    }

    /// The filer may hold any date. Only those up to 2255 fit in nanoseconds.
    private static let secondMax: Int64 = 9_000_000_000

    /// Formats a time as in SeaweedMQ's file names: `2026-12-24-21-29-36`.
    static func name(_ nanoseconds: Int64) -> String { WallTime(milliseconds: nanoseconds / 1_000_000).text("%Y-%m-%d-%H-%M-%S") }

    /// Parses the time at the start of a file name, in seconds since 1970.
    static func second(_ name: String) -> Int64? {
        let numbers = name.prefix(19).split(separator: "-").map { Int32($0) }
        guard numbers.count == 6, !numbers.contains(nil), let year = numbers[0], year >= 1970 else { return nil }
        var parts = tm()
        parts.tm_year = year - 1900
        parts.tm_mon = numbers[1]! - 1
        parts.tm_mday = numbers[2]!
        parts.tm_hour = numbers[3]!
        parts.tm_min = numbers[4]!
        parts.tm_sec = numbers[5]!
        let second = Int64(timegm(&parts))
        return (0..<secondMax).contains(second) ? second : nil
    }
}
