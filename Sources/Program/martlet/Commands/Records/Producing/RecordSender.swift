import ClusterTools
import Environment
import KafkaClient
import KafkaProtocol
import KafkaRecords
import Platform

/// Sends the records of `produce`, in order within each partition.
final class RecordSender {
    private struct Target {
        var partitionCount: Int32
        /// The partitions that had a leader at `checked`; never empty.
        var available: [Int32]
        var checked = ContinuousClock.now
        /// Selects the partition for the next records without a key. It starts at random, or short runs would all write to the same one.
        var turn = Int.random(in: 0..<1_000_000)
        var sent = 0
    }

    private struct Receipt: Encodable {
        var topic: String
        var partition: Int32
        /// Nil with acks 0.
        var offset: Int64?
    }

    /// How long the loss or the return of a leader may go unnoticed.
    private static let leadersAgeMax: Duration = .seconds(1)

    var encoders: [SubjectEncoder] = []
    private var encodedCount = 0
    private let client: KafkaClient
    private let writer: BatchWriter
    private let printsOffsets: Bool
    private var warner: PlainTextWarner
    private var targets: [String: Target] = [:]
    private var hasNotedRefusal = false

    init(_ client: KafkaClient, codec: CompressionCodec, acks: Acks, printsOffsets: Bool, outside: OutsideRegistryOptions) {
        self.client = client
        self.printsOffsets = printsOffsets
        writer = BatchWriter(client, codec: codec, acks: acks.number)
        warner = PlainTextWarner(client, outside: outside)
    }

    /// How many records each topic has accepted.
    func summary(includingEmpty: Bool) -> [String] {
        if targets.isEmpty, includingEmpty { return ["0 records sent"] }
        return targets.filter { includingEmpty || $0.value.sent > 0 }.sorted { $0.key < $1.key }.map { topic, target in
            "\(target.sent) record\(target.sent == 1 ? "" : "s") sent to \(topic)"
        }
    }

    /// Waits until the topic has a leader, and checks that it has the partition. Lets the server auto-create it, if that is enabled.
    func prepare(_ topic: String, partition: Int32?, advice: String = "") async throws {
        let count = try await target(topic).partitionCount
        guard let partition, !(0..<count).contains(partition) else { return }
        throw KafkaClientError.invalid(
            "partition \(partition) of \(topic): the topic has \(count) partition\(count == 1 ? "" : "s")\(advice)")
    }

    /// Call it with the records in the order of the input, so that an error names the right one.
    func encoded(_ records: [ProducerRecord]) throws -> [ProducerRecord] {
        guard !encoders.isEmpty else { return records }
        var records = records
        for index in records.indices {
            encodedCount += 1
            for encoder in encoders { try encoder.encode(&records[index], position: encodedCount) }
        }
        return records
    }

    func send(_ records: [ProducerRecord], to topic: String) async throws {
        if records.isEmpty { return }
        try await warner.check(records, for: topic)
        let target = try await target(topic)
        targets[topic]?.turn += 1
        let keyless = target.available[target.turn % target.available.count]
        let byPartition = BatchWriter.byPartition(records, count: target.partitionCount, keyless: keyless).sorted { $0.key < $1.key }
        let available = Set(target.available)
        let now = MachineClock().wallTime.milliseconds
        // Partitions without a leader come last, so that the others do not wait for them.
        for (partition, records) in byPartition.filter({ available.contains($0.key) }) + byPartition.filter({ !available.contains($0.key) })
        {
            let place = TopicPartition(topic, partition)
            var rest = records[...]
            while !rest.isEmpty {
                let (count, baseOffset) = try await writer.write(rest, to: place, at: now)
                rest.removeFirst(count)
                targets[topic]?.sent += count
                if printsOffsets { try printReceipts(count, from: baseOffset, in: place) }
            }
        }
        guard let refusal = writer.idempotenceRefusal, !hasNotedRefusal else { return }
        Console.note("the producer is not idempotent, so a retry can write a record twice: \(refusal)")
        hasNotedRefusal = true
    }

    private func printReceipts(_ count: Int, from baseOffset: Int64, in place: TopicPartition) throws {
        var output = OutputBuffer()
        defer { output.flush() }
        for index in 0..<Int64(count) {
            try output.json(Receipt(topic: place.topic, partition: place.partition, offset: baseOffset < 0 ? nil : baseOffset + index))
        }
    }

    private func target(_ topic: String) async throws -> Target {
        if let target = targets[topic], ContinuousClock.now - target.checked < Self.leadersAgeMax { return target }
        let found = try await writableTopic(topic, creating: targets[topic] == nil)
        var target = targets[topic] ?? Target(partitionCount: Int32(clamping: found.partitions.count), available: [])
        target.available = found.keylessPartitions
        target.checked = .now
        targets[topic] = target
        return target
    }

    /// Waits until some partition has a leader.
    private func writableTopic(_ name: String, creating: Bool) async throws -> ClusterView.Topic {
        let client = client
        let known = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: [name]) }.topic(name)
        if let known, known.partitions.contains(where: { $0.leader >= 0 }) { return known }
        let wasMissing = creating && known?.error == .unknownTopicOrPartition
        _ = try await TopicLookup.existing(name, client, creating: creating)
        let topic = try await client.retrying { () async throws(KafkaClientError) in
            let topic = try await client.topic(name)
            if topic.partitions.contains(where: { $0.leader >= 0 }) { return topic }
            throw .refused(.leaderNotAvailable, about: "topic \(name)", detail: nil)
        }
        if wasMissing { Console.note("topic \(name) did not exist, and was created automatically") }
        return topic
    }
}
