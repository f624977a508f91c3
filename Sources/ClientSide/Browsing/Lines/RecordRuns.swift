import KafkaRecords
import RecordFormats
package import KafkaClient
package import NIOCore

/// The loops that `martlet consume` and `produce` run for every record. They are here because the commands are not optimised.
package enum RecordRuns {
    /// The first records, up to one of another partition.
    package static func firstRun(of records: ArraySlice<ConsumerRecord>) -> ArraySlice<ConsumerRecord> {
        let place = records.first?.partition
        return records.prefix { $0.partition == place }
    }

    /// The records of one partition whose offsets are at least `start` and below `end`.
    package static func part(of run: ArraySlice<ConsumerRecord>, from start: Int64, to end: Int64) -> ArraySlice<ConsumerRecord> {
        run.drop { $0.offset < start }.prefix { $0.offset < end }
    }

    package static func valueBytes(of records: ArraySlice<ConsumerRecord>) -> Int {
        records.reduce(0) { $0 + ($1.value?.readableBytes ?? 0) }
    }

    /// Each value followed by a newline. Null is empty.
    package static func valueLines(of records: ArraySlice<ConsumerRecord>) -> ByteBuffer {
        var lines = ByteBufferAllocator().buffer(capacity: valueBytes(of: records) + records.count)
        for record in records {
            if let value = record.value { lines.writeImmutableBuffer(value) }
            lines.writeInteger(UInt8(ascii: "\n"))
        }
        return lines
    }

    /// Whether that part of any record is not null, and has no schema id.
    package static func hasPlain(_ part: RecordPart, in records: [ProducerRecord]) throws -> Bool {
        try records.contains { try BufferedFields.with(key: $0.key, value: $0.value, headers: $0.headers) { try $0.isPlain(part) } }
    }

    /// The records in which that part is not null, and has no schema id.
    package static func countPlain(_ part: RecordPart, in records: ArraySlice<ConsumerRecord>) throws -> (count: Int, firstOffset: Int64?) {
        var count = 0
        var firstOffset: Int64?
        for record in records {
            guard try BufferedFields.with(key: record.key, value: record.value, headers: record.headers, { try $0.isPlain(part) })
            else { continue }
            count += 1
            firstOffset = firstOffset ?? record.offset
        }
        return (count, firstOffset)
    }

    /// Whether any value may have a schema id: in its first bytes, or in a header.
    package static func mayHaveSchemas(_ records: ArraySlice<ConsumerRecord>) -> Bool {
        let header = EncodedField.schemaHeader(isKey: false).utf8
        return records.contains { record in
            record.value?.readableBytesView.first == 0 || record.headers.contains { $0.name.readableBytesView.elementsEqual(header) }
        }
    }
}
