public import Environment
public import NIOCore

/// A log entry of a coordinator shard: its format, then the records of one decision, one after another to the end.
public enum CoordinatorEntry {
    /// The subdirectory of the data directory that holds one directory for each shard's checkpoint.
    public static let directory = "coordinators"

    @usableFromInline static var format: UInt8 { 1 }

    @inlinable
    static func write<Record: CoordinatorRecord>(_ records: [Record], into writer: inout EntryWriter) {
        writer.int(format)
        for record in records { record.encode(into: &writer) }
    }

    /// An entry with this one record.
    @inlinable
    public static func payload<Record: CoordinatorRecord>(of record: Record, featureLevel: FeatureLevel) -> ByteBuffer {
        var writer = EntryWriter(featureLevel: featureLevel)
        write([record], into: &writer)
        return writer.buffer
    }

    /// Passes each record to `body`, in order.
    /// - Returns: the highest feature level that any of the records requires.
    /// - Throws: if the entry is damaged or was written by a newer Martlet. `body` has then already received the records before the damage.
    @inlinable
    @discardableResult
    public static func read<Record: CoordinatorRecord>(
        _ payload: ByteBuffer, as: Record.Type, _ body: (Record) -> Void
    ) throws(EntryCodingError) -> FeatureLevel {
        var reader = EntryReader(payload)
        let format: UInt8 = try reader.int()
        guard format == Self.format else { throw unknown(format) }
        while reader.buffer.readableBytes > 0 { body(try Record(from: &reader)) }
        return reader.featureLevel
    }

    /// All records of an entry.
    @inlinable
    public static func read<Record: CoordinatorRecord>(_ payload: ByteBuffer, as: Record.Type) throws(EntryCodingError) -> [Record] {
        var records: [Record] = []
        try read(payload, as: Record.self) { records.append($0) }
        return records
    }

    @usableFromInline
    static func unknown(_ format: UInt8) -> EntryCodingError {
        EntryCodingError(description: "an entry has format \(format): written by a newer Martlet; upgrade this node")
    }
}
