import ArchiveFormat
import RecordFormats

/// One line of an `OffsetFile`.
struct OffsetFileLine {
    var group: String?
    var topic: String
    /// nil in the files of earlier releases.
    var topicID: String?
    var offset: RecoveryPoint.Offset

    static func read(_ text: String) throws -> [OffsetFileLine] {
        var seen: [String: [Int32: Int64]] = [:]
        return try Array(text.utf8).split(separator: UInt8(ascii: "\n")).enumerated().map { index, bytes in
            let object = try JSONValue(parsing: bytes)
            guard let topic = object["topic"]?.string, let partition: Int32 = number(object["partition"]),
                let offset: Int64 = number(object["offset"])
            else { throw ArchiveProblem("line \(index + 1): expected a topic, and a partition and an offset that are not negative") }
            if let other = seen[topic, default: [:]].updateValue(offset, forKey: partition), other != offset {
                throw ArchiveProblem("partition \(topic)-\(partition) is listed twice, with offsets \(other) and \(offset)")
            }
            return OffsetFileLine(
                group: object["group"]?.string, topic: topic, topicID: object["topicId"]?.string,
                offset: RecoveryPoint.Offset(partition: partition, offset: offset, metadata: object["metadata"]?.string ?? ""))
        }
    }

    private static func number<Number: FixedWidthInteger>(_ value: JSONValue?) -> Number? {
        guard case .literal(let text) = value, let number = Number(text), number >= 0 else { return nil }
        return number
    }
}
