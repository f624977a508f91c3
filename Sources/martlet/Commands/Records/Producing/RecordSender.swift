import ClusterTools
import Environment
import KafkaClient
import KafkaProtocol
import KafkaRecords
import NIOCore
import Platform

/// Sends the records of `produce`, in order within each partition. Unlike `KafkaProducer`, it supports every value of acks.
final class RecordSender {
    private struct Target {
        var partitionCount: Int32
        /// The partition for the next records without a key.
        var turn: Int32
        /// The size of a batch before compression. A larger record gets a batch of its own.
        var batchBytesMax = 900_000
        var sent = 0
    }

    private struct Receipt: Encodable {
        var topic: String
        var partition: Int32
        /// Nil with acks 0.
        var offset: Int64?
    }

    private let client: KafkaClient
    private var batchOptions = RecordBatchBuilder.Options()
    private let acks: Acks
    private let printsOffsets: Bool
    private var targets: [String: Target] = [:]

    init(_ client: KafkaClient, codec: CompressionCodec, acks: Acks, printsOffsets: Bool) {
        self.client = client
        self.acks = acks
        self.printsOffsets = printsOffsets
        batchOptions.codec = codec
    }

    /// How many records each topic has accepted.
    func summary(includingEmpty: Bool) -> [String] {
        if targets.isEmpty, includingEmpty { return ["0 records sent"] }
        return targets.filter { includingEmpty || $0.value.sent > 0 }.sorted { $0.key < $1.key }.map { topic, target in
            "\(target.sent) record\(target.sent == 1 ? "" : "s") sent to \(topic)"
        }
    }

    /// Waits until the topic is ready, and checks that it has the partition. Lets the server auto-create it, if that is enabled.
    func prepare(_ topic: String, partition: Int32?, advice: String = "") async throws {
        let count = try await target(topic).partitionCount
        guard let partition, !(0..<count).contains(partition) else { return }
        throw KafkaClientError.invalid(
            "partition \(partition) of \(topic): the topic has \(count) partition\(count == 1 ? "" : "s")\(advice)")
    }

    func send(_ records: [ProducerRecord], to topic: String) async throws {
        if records.isEmpty { return }
        let target = try await target(topic)
        targets[topic]?.turn = (target.turn + 1) % target.partitionCount
        let byPartition = Dictionary(grouping: records) { record in
            record.partition ?? record.key?.withUnsafeReadableBytes { Partitioner.partition(of: $0, count: target.partitionCount) }
                ?? target.turn
        }
        let now = MachineClock().wallTime.milliseconds
        for (partition, records) in byPartition.sorted(by: { $0.key < $1.key }) {
            var next = 0
            while next < records.count {
                next += try await sendBatch(of: records, from: next, to: TopicPartition(topic, partition), at: now)
            }
        }
    }

    /// - Returns: how many records were sent; 0 if the batch was too large for the topic, and the next will be smaller.
    private func sendBatch(of records: [ProducerRecord], from first: Int, to place: TopicPartition, at now: Int64) async throws -> Int {
        let bytesMax = try await target(place.topic).batchBytesMax
        var builder = RecordBatchBuilder(batchOptions)
        var count = 0
        while first + count < records.count {
            let record = records[first + count]
            let bytes = (record.key?.readableBytes ?? 0) + (record.value?.readableBytes ?? 0)
            if count > 0, builder.uncompressedByteCount + bytes > bytesMax { break }
            try builder.append(key: record.key, value: record.value, timestamp: record.timestamp ?? now, headers: record.headers)
            count += 1
        }
        let batch = try builder.finish()
        let produced: ProducedAt
        do {
            produced = try await client.produce(batch, to: place.topic, partition: place.partition, acks: acks.number)
        } catch {
            guard error.code == .messageTooLarge else { throw error }
            guard count > 1 else {
                throw KafkaClientError.refused(
                    .messageTooLarge, about: "a record for \(place)",
                    detail: "its batch has \(batch.readableBytes) bytes, more than the topic's max.message.bytes")
            }
            targets[place.topic]?.batchBytesMax = min(bytesMax, builder.uncompressedByteCount) / 2
            return 0
        }
        targets[place.topic]?.sent += count
        guard printsOffsets else { return count }
        var output = OutputBuffer()
        defer { output.flush() }
        for index in 0..<Int64(count) {
            let offset = produced.baseOffset < 0 ? nil : produced.baseOffset + index
            try output.json(Receipt(topic: place.topic, partition: place.partition, offset: offset))
        }
        return count
    }

    private func target(_ topic: String) async throws -> Target {
        if let target = targets[topic] { return target }
        let count = Int32(clamping: try await readyTopic(topic).partitions.count)
        // Start at a random partition, or short runs would all write to the same one.
        let target = Target(partitionCount: count, turn: .random(in: 0..<count))
        targets[topic] = target
        return target
    }

    private func readyTopic(_ name: String) async throws -> ClusterView.Topic {
        let client = client
        let known = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: [name]) }.topic(name)
        if let known, known.isReady { return known }
        let wasMissing = known?.error == .unknownTopicOrPartition
        _ = try await TopicLookup.existing(name, client, creating: true)
        let topic = try await client.waitForTopic(name)
        if wasMissing { Console.note("topic \(name) did not exist, and was created automatically") }
        return topic
    }
}
