package import KafkaClient
package import NIOCore

// The loops that `martlet consume` runs for every record. They are here because the commands are not optimised.
extension ArraySlice<ConsumerRecord> {
    /// The first records, up to one of another partition.
    package var firstRun: Self {
        let place = first?.partition
        return prefix { $0.partition == place }
    }

    /// The records whose offsets are at least `start` and below `end`. All must be of one partition.
    package func between(_ start: Int64, _ end: Int64) -> Self { drop { $0.offset < start }.prefix { $0.offset < end } }

    package var valueBytes: Int { reduce(0) { $0 + ($1.value?.readableBytes ?? 0) } }

    /// Each value followed by a newline. Null is empty.
    package var valueLines: ByteBuffer {
        var lines = ByteBufferAllocator().buffer(capacity: valueBytes + count)
        for record in self {
            if let value = record.value { lines.writeImmutableBuffer(value) }
            lines.writeInteger(UInt8(ascii: "\n"))
        }
        return lines
    }
}
