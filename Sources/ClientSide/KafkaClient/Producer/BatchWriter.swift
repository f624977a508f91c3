import KafkaProtocol
package import KafkaRecords
import NIOCore

/// Writes one batch at a time, for `martlet produce`. Unlike ``KafkaProducer``, it supports every value of acks, and it reduces the size of
/// its batches to what each topic accepts. With acks -1 it is idempotent, unless the cluster refuses it a producer id.
package final class BatchWriter {
    /// The first size of a batch before compression. A larger record gets a batch of its own.
    private static let batchBytesMax = 900_000

    /// Why the cluster did not assign a producer id.
    package private(set) var idempotenceRefusal: KafkaClientError?

    private let client: KafkaClient
    private let codec: CompressionCodec
    private let acks: Int16
    private var session: ProducerSession?
    /// The batch sizes of the topics that have rejected a batch as too large.
    private var reducedSizes: [String: Int] = [:]

    package init(_ client: KafkaClient, codec: CompressionCodec, acks: Int16) {
        self.client = client
        self.codec = codec
        self.acks = acks
    }

    /// Groups the records of a topic that has `count` partitions, and keeps their order.
    ///
    /// - Parameter keyless: the partition for records that have neither a partition nor a key.
    package static func byPartition(_ records: [ProducerRecord], count: Int32, keyless: Int32) -> [Int32: [ProducerRecord]] {
        Dictionary(grouping: records) { record in
            record.partition ?? record.key?.withUnsafeReadableBytes { Partitioner.partition(of: $0, count: count) } ?? keyless
        }
    }

    private static func tooLarge(_ bytes: Int, uncompressed: Int, for place: TopicPartition) -> KafkaClientError {
        let limit = TopicRecordPolicy().decompressedBytesMax
        let detail =
            uncompressed > max(bytes, limit)
            ? "its batch has \(bytes) bytes, and \(uncompressed) after decompression. The limits are the topic's max.message.bytes "
                + "and, in Martlet, \(limit >> 20) MiB after decompression"
            : "its batch has \(bytes) bytes, more than the topic's max.message.bytes"
        return .refused(.messageTooLarge, about: "a record for \(place)", detail: detail)
    }

    /// Writes as many of the first records as fit in a batch, and at least one. The writer must not be used after an error.
    ///
    /// - Parameter time: the timestamp for records that have none, in milliseconds since the epoch.
    /// - Returns: how many records were written, and the offset of the first, which is -1 with acks 0.
    package func write(
        _ records: ArraySlice<ProducerRecord>, to place: TopicPartition, at time: Int64
    ) async throws -> (count: Int, baseOffset: Int64) {
        let timeout: Duration = min(client.options.requestTimeout, .seconds(30))
        var hasTimedOut = false
        while true {
            try await beginSession()
            let sequence = session?.sequences[place] ?? 0
            let bytesMax = reducedSizes[place.topic] ?? Self.batchBytesMax
            let builder = try build(records, sequence: sequence, bytesMax: bytesMax, at: time)
            let batch = try builder.finish()
            do throws(KafkaClientError) {
                let produced = try await client.produce(batch, to: place.topic, partition: place.partition, acks: acks, timeout: timeout)
                // Sequence numbers wrap around to 0 after `Int32.max`.
                session?.sequences[place] = (sequence &+ builder.recordCount) & .max
                return (Int(builder.recordCount), produced.baseOffset)
            } catch {
                if error.code == .unknownProducerId, sequence > 0 {
                    // Kafka before 2.5 forgets an idle producer when its records are deleted.
                    session = nil
                } else if case .timedOut(_, let api, _) = error, api == .produce, session != nil, !hasTimedOut {
                    // An unresponsive leader has used up the time for retries. Its successor recognizes the batch if it was stored.
                    hasTimedOut = true
                } else if error.code != .messageTooLarge {
                    throw error
                } else if builder.recordCount > 1 {
                    reducedSizes[place.topic] = min(bytesMax, builder.uncompressedByteCount) / 2
                } else {
                    throw Self.tooLarge(batch.readableBytes, uncompressed: builder.uncompressedByteCount, for: place)
                }
            }
        }
    }

    private func beginSession() async throws(KafkaClientError) {
        guard acks == -1, session == nil, idempotenceRefusal == nil else { return }
        do throws(KafkaClientError) {
            session = try await client.beginSession(ProducerOptions())
        } catch {
            switch error {
            case .refused, .unsupported: idempotenceRefusal = error
            default: throw error
            }
        }
    }

    private func build(_ records: ArraySlice<ProducerRecord>, sequence: Int32, bytesMax: Int, at time: Int64) throws -> RecordBatchBuilder {
        var header = RecordBatchBuilder.Options()
        header.codec = codec
        if let session {
            header.producerID = session.id
            header.producerEpoch = session.epoch
            header.baseSequence = sequence
        }
        var builder = RecordBatchBuilder(header)
        for record in records {
            if !builder.isEmpty, builder.uncompressedByteCount + record.bytes > bytesMax { break }
            try builder.append(key: record.key, value: record.value, timestamp: record.timestamp ?? time, headers: record.headers)
        }
        return builder
    }
}
