package import Coordination
import Environment
package import RecordLog

/// An encoding that a schema chooses with `as`, for a value that has none of its own or that must be validated.
package protocol FieldEncoding: Sendable {
    associatedtype Value

    static func read(from reader: inout EntryReader) throws(EntryCodingError) -> Value
    static func write(_ value: Value, to writer: inout EntryWriter)
}

/// The encoding that the type has as a ``PeerValue``.
package enum OwnEncoding<Value: PeerValue>: FieldEncoding {
    package static func read(from reader: inout EntryReader) throws(EntryCodingError) -> Value { try Value(from: &reader) }
    package static func write(_ value: Value, to writer: inout EntryWriter) { value.write(to: &writer) }
}

/// A count, then the elements. A count that exceeds the remaining bytes is rejected before any memory is allocated.
package enum ListOf<Element: FieldEncoding>: FieldEncoding {
    package static func read(from reader: inout EntryReader) throws(EntryCodingError) -> [Element.Value] { try reader.list(Element.read) }

    package static func write(_ values: [Element.Value], to writer: inout EntryWriter) {
        writer.list(values) { Element.write($1, to: &$0) }
    }
}

/// Milliseconds and a flag. The lowest Int64 stands for nil.
package enum RecordTimeOrMinimum: FieldEncoding {
    package static func read(from reader: inout EntryReader) throws(EntryCodingError) -> RecordTime? {
        let milliseconds = try reader.int(Int64.self)
        let isExact = try reader.flag()
        return milliseconds == .min ? nil : RecordTime(milliseconds: milliseconds, isExact: isExact)
    }

    package static func write(_ time: RecordTime?, to writer: inout EntryWriter) {
        writer.int(time?.milliseconds ?? .min)
        writer.flag(time?.isExact ?? false)
    }
}

enum Milliseconds: FieldEncoding {
    static func read(from reader: inout EntryReader) throws(EntryCodingError) -> Duration { .milliseconds(try reader.int(Int64.self)) }
    static func write(_ duration: Duration, to writer: inout EntryWriter) { writer.int(duration.milliseconds) }
}

/// A negative number stands for nil.
enum NanosecondsOrNegative: FieldEncoding {
    static func read(from reader: inout EntryReader) throws(EntryCodingError) -> Duration? {
        let nanoseconds = try reader.int(Int64.self)
        return nanoseconds < 0 ? nil : .nanoseconds(nanoseconds)
    }

    static func write(_ duration: Duration?, to writer: inout EntryWriter) { writer.int(duration?.nanosecondsSaturating ?? -1) }
}

/// The bounds of a range that is not empty and has no negative offset.
enum OffsetRange: FieldEncoding {
    static func read(from reader: inout EntryReader) throws(EntryCodingError) -> Range<Int64> {
        let first = try reader.int(Int64.self)
        let end = try reader.int(Int64.self)
        guard first >= 0, first < end else { throw EntryCodingError(description: "invalid range of offsets: \(first) to \(end)") }
        return first..<end
    }

    static func write(_ offsets: Range<Int64>, to writer: inout EntryWriter) {
        writer.int(offsets.lowerBound)
        writer.int(offsets.upperBound)
    }
}

/// A 32-bit size. The reader lowers it to 1 MiB, because the response shares its connection with votes and heartbeats.
enum RepairByteCount: FieldEncoding {
    static func read(from reader: inout EntryReader) throws(EntryCodingError) -> Int { min(Int(try reader.int(UInt32.self)), 1 << 20) }
    static func write(_ count: Int, to writer: inout EntryWriter) { writer.int(UInt32(clamping: count)) }
}
