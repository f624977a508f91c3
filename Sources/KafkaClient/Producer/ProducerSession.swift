import KafkaRecords
import NIOCore

/// A producer as the cluster knows it. Its records are numbered in each partition, so that a batch which is sent again is written once (KIP-98).
struct ProducerSession: Sendable {
    struct Batch: Sendable {
        var bytes: ByteBuffer
        var count: Int
    }

    let id: Int64
    let epoch: Int16
    let transactionalID: String?
    /// Of the next record.
    var sequences: [TopicPartition: Int32] = [:]

    /// - Parameter time: for records without their own, in milliseconds since the epoch.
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
                // After the largest number they go on at 0.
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
