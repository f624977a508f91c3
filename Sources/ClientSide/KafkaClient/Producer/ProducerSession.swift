import KafkaRecords
import NIOCore

/// A producer id and epoch, with a sequence number per partition, so that a retried batch is written only once (KIP-98).
struct ProducerSession: Sendable {
    struct Batch: Sendable {
        var bytes: ByteBuffer
        var count: Int
    }

    let id: Int64
    let epoch: Int16
    let transactionalID: String?
    /// The sequence number of the next record, by partition.
    var sequences: [TopicPartition: Int32] = [:]

    /// - Parameter time: the timestamp for records that have none, in milliseconds since the epoch.
    mutating func batches(
        of records: [ProducerRecord], for partition: TopicPartition, at time: Int64, _ options: ProducerOptions
    ) throws(KafkaClientError) -> [Batch] {
        var header = RecordBatchBuilder.Options()
        header.codec = options.compression
        header.producerID = id
        header.producerEpoch = epoch
        header.isTransactional = transactionalID != nil
        header.baseSequence = sequences[partition] ?? 0
        var batches: [Batch] = []
        var rest = records[...]
        do throws(RecordsError) {
            while !rest.isEmpty {
                var builder = RecordBatchBuilder(header)
                while let record = rest.first, builder.isEmpty || builder.uncompressedByteCount + record.bytes <= options.batchBytesMax {
                    try builder.append(key: record.key, value: record.value, timestamp: record.timestamp ?? time, headers: record.headers)
                    rest.removeFirst()
                }
                batches.append(Batch(bytes: try builder.finish(), count: Int(builder.recordCount)))
                // Sequence numbers wrap around to 0 after `Int32.max`.
                header.baseSequence = (header.baseSequence &+ builder.recordCount) & .max
            }
        } catch {
            throw .invalid("cannot build a batch for \(partition): \(error)")
        }
        sequences[partition] = header.baseSequence
        return batches
    }
}

extension ProducerRecord {
    var bytes: Int { recordBytes(key: key, value: value, headers: headers) }
}
