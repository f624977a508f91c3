import Foundation

/// A position in a partition, as users write it.
package enum StartPoint: Hashable, Sendable {
    case earliest
    case latest
    case offset(Int64)
    /// Milliseconds since the epoch.
    case timestamp(Int64)

    /// `earliest`, `latest`, a number (an offset), or a time: `2026-11-22T10:00:00Z` as in RFC 3339, `2026-11-22` for the start of that day
    /// in UTC, `-1h30m` for so long ago, or `@1795341600000` in milliseconds since the epoch.
    package init?(argument: String) {
        switch argument {
        case "earliest": self = .earliest
        case "latest": self = .latest
        default:
            if let offset = Int64(argument), offset >= 0 {
                self = .offset(offset)
            } else if !argument.hasPrefix("+"), let time = Self.time(argument, after: Self.milliseconds(Date())) {
                self = .timestamp(time)
            } else {
                return nil
            }
        }
    }

    /// Like ``init(argument:)``, but a time without a zone is in UTC, as in Kafka's `--to-datetime`.
    package init?(datetime: String) {
        let lacksZone = datetime.wholeMatch(of: /\d{4}-\d\d-\d\d[T ][\d:.]+/) != nil
        self.init(argument: lacksZone ? datetime + "Z" : datetime)
    }

    /// A time in milliseconds since the epoch. It is never negative, because negative times have other meanings in ListOffsets.
    ///
    /// - Parameter base: the time to which `-1h` and `+1h` are relative.
    package static func time(_ text: String, after base: Int64) -> Int64? {
        switch text.first {
        case "@": return Int64(text.dropFirst()).flatMap { $0 >= 0 ? $0 : nil }
        case "-": return length(text.dropFirst()).map { max(0, base - $0) }
        case "+": return length(text.dropFirst()).map { base + min($0, .max - base) }
        default:
            let complete = text.count == 10 ? text + "T00:00:00Z" : text.replacing(" ", with: "T", maxReplacements: 1)
            return date(complete).map { max(0, milliseconds($0)) }
        }
    }

    private static func milliseconds(_ date: Date) -> Int64 { Int64((date.timeIntervalSince1970 * 1000).rounded()) }

    /// The milliseconds of a duration such as `90s` or `1h30m`.
    private static func length(_ text: Substring) -> Int64? {
        let units: [Substring: Int64] = ["ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000, "w": 604_800_000]
        var rest = text
        var total = Int64(0)
        repeat {
            let digits = rest.prefix(while: \.isNumber)
            let name = rest.dropFirst(digits.count).prefix { !$0.isNumber }
            guard let count = Int64(digits), let unit = units[name], count <= (.max - total) / unit else { return nil }
            total += count * unit
            rest = rest[name.endIndex...]
        } while !rest.isEmpty
        return total
    }

    private static func date(_ text: String) -> Date? {
        guard isInCalendar(text) else { return nil }
        let formatter = ISO8601DateFormatter()
        if let time = formatter.date(from: text) { return time }
        formatter.formatOptions.insert(.withFractionalSeconds)
        return formatter.date(from: text)
    }

    /// The formatter would take 31 February for a day in March. It may still reject a text that passes.
    private static func isInCalendar(_ text: String) -> Bool {
        let fields = text.split { !$0.isNumber }.prefix(6).compactMap { Int($0) }
        guard fields.count == 6, (1...12).contains(fields[1]) else { return false }
        let isLeapYear = fields[0] % 4 == 0 && (fields[0] % 100 != 0 || fields[0] % 400 == 0)
        let days = [31, isLeapYear ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][fields[1] - 1]
        // RFC 3339 allows a leap second.
        return (1...days).contains(fields[2]) && fields[3] < 24 && fields[4] < 60 && fields[5] <= 60
    }
}
