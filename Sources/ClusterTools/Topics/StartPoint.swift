import Foundation
package import KafkaClient

/// Where `martlet consume` begins.
package enum StartPoint: Hashable {
    case earliest
    case latest
    case offset(Int64)
    /// Milliseconds since the epoch.
    case timestamp(Int64)

    /// `earliest`, `latest`, a number (an offset), or a time as in RFC 3339, `2026-11-22T10:00:00Z`.
    package init?(argument: String) {
        switch argument {
        case "earliest": self = .earliest
        case "latest": self = .latest
        default:
            if let offset = Int64(argument), offset >= 0 {
                self = .offset(offset)
            } else if let time = Self.time(argument) {
                self = .timestamp(Int64((time.timeIntervalSince1970 * 1000).rounded()))
            } else {
                return nil
            }
        }
    }

    private static func time(_ text: String) -> Date? {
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

    /// Resolves the start point in a partition. A timestamp later than all records resolves to the end offset.
    package func offset(in topic: String, _ partition: Int32, _ client: KafkaClient) async throws(KafkaClientError) -> Int64 {
        switch self {
        case .offset(let offset): return offset
        case .earliest: return try await client.offset(of: .earliest, in: topic, partition: partition)
        case .latest: return try await client.offset(of: .latest, in: topic, partition: partition)
        case .timestamp(let time):
            let found = try await client.offset(of: .timestamp(time), in: topic, partition: partition)
            return found >= 0 ? found : try await client.offset(of: .latest, in: topic, partition: partition)
        }
    }
}
