import Foundation
import KafkaProtocol
public import KafkaRecords
import NIOCore

/// The settings of a producer.
public struct ProducerOptions: Sendable {
    public var compression = CompressionCodec.none
    /// The maximum size of a batch before compression. A record that does not fit into a batch is rejected.
    public var batchBytesMax = 1_000_000
    /// How long each request is retried.
    public var retryTimeout: Duration = .seconds(120)
    /// How long new partitions of a topic may go unnoticed.
    public var metadataAgeMax: Duration = .seconds(30)
    /// If set, all records are written in transactions, and any previous producer with the same id is fenced.
    public var transactionalID: String?
    /// The cluster aborts a transaction that stays open for longer than this.
    public var transactionTimeout: Duration = .seconds(60)

    public init(compression: CompressionCodec = .none, transactionalID: String? = nil) {
        self.compression = compression
        self.transactionalID = transactionalID
    }
}

/// An idempotent producer. Each record is written once and in order within its partition, even if a leader fails.
///
/// Any number of tasks may send. Records sent while a round of requests is in flight are batched into the next round. Close it when done.
public actor KafkaProducer {
    private struct Call {
        var records: [(partition: TopicPartition, record: ProducerRecord)]
        var answer: CheckedContinuation<Result<[RecordPlace], KafkaClientError>, Never>
    }

    private static let closedError = KafkaClientError.invalid("the producer is closed")

    let client: KafkaClient
    let options: ProducerOptions
    var session: ProducerSession?
    var transactionState = TransactionState.none
    /// The consumers whose records are the input of the current transaction.
    var consumers: [KafkaConsumer] = []
    /// Calls that add to the transaction and have not returned.
    var callsUnderWay = 0
    private(set) var isClosed = false
    private var waiting: [Call] = []
    private var sender: Task<Void, Never>?
    private var partitionCounts: [String: (count: Int32, asked: ContinuousClock.Instant)] = [:]
    /// For each topic, the partition for the next records without a key.
    private var turns: [String: Int32] = [:]

    /// Creates a producer that connects on first use. It opens its own connections, with the settings of `client`.
    public init(_ client: KafkaClient, options: ProducerOptions = ProducerOptions()) {
        self.client = client.sibling(retryTimeout: options.retryTimeout)
        self.options = options
    }

    /// Writes one record, and returns when the cluster has acknowledged it.
    @discardableResult
    public func send(_ record: ProducerRecord) async throws(KafkaClientError) -> RecordPlace { try await send([record])[0] }

    /// Writes records, and returns when the cluster has acknowledged all of them. Cancelling the task does not cancel the writes.
    ///
    /// - Returns: the partition and offset of each record, in the same order.
    /// - Throws: the first failure. Some records may have been written anyway. A transaction can then only be aborted.
    @discardableResult
    public func send(_ records: [ProducerRecord]) async throws(KafkaClientError) -> [RecordPlace] {
        try checkNotClosed()
        if options.transactionalID != nil { _ = try transactionState.participants() }
        callsUnderWay += 1
        defer { callsUnderWay -= 1 }
        do throws(KafkaClientError) {
            let placed = try await place(records)
            try checkNotClosed()
            if placed.isEmpty { return [] }
            let result = await withCheckedContinuation { answer in
                waiting.append(Call(records: placed, answer: answer))
                if sender == nil { sender = Task { await sendWaiting() } }
            }
            return try result.get()
        } catch {
            transactionState.fail(error)
            throw error
        }
    }

    /// Waits for records in flight, and closes the connections. A transaction left open is aborted at its timeout, or by the next producer
    /// with the same transactional id.
    public func close() async {
        isClosed = true
        await rewindConsumers()
        consumers = []
        await sender?.value
        await client.closeForGood(Self.closedError)
    }

    func checkNotClosed() throws(KafkaClientError) {
        if isClosed { throw Self.closedError }
    }

    /// Validates each record and chooses its partition, before it can share a batch with the records of other calls.
    private func place(_ records: [ProducerRecord]) async throws(KafkaClientError) -> [(partition: TopicPartition, record: ProducerRecord)]
    {
        var topics: [String: (count: Int32, keyless: Int32)] = [:]
        var placed: [(partition: TopicPartition, record: ProducerRecord)] = []
        for record in records {
            guard record.bytes + RecordBatchHeader.byteCount <= options.batchBytesMax else {
                throw .invalid("a record of \(record.bytes) bytes for \(record.topic) exceeds batchBytesMax (\(options.batchBytesMax))")
            }
            if let time = record.timestamp, time < 0 { throw .invalid("a record for \(record.topic) has the negative timestamp \(time)") }
            let topic = if let known = topics[record.topic] { known } else { try await nextTurn(of: record.topic) }
            topics[record.topic] = topic
            let index =
                record.partition ?? record.key.map { Partitioner.partition(of: $0.readableBytesView, count: topic.count) } ?? topic.keyless
            guard (0..<topic.count).contains(index) else {
                partitionCounts[record.topic] = nil
                throw .invalid("topic \(record.topic) has no partition \(index): it has \(topic.count)")
            }
            placed.append((TopicPartition(record.topic, index), record))
        }
        return placed
    }

    private func nextTurn(of topic: String) async throws(KafkaClientError) -> (count: Int32, keyless: Int32) {
        let count: Int32
        if let known = partitionCounts[topic], ContinuousClock.now - known.asked < options.metadataAgeMax {
            count = known.count
        } else {
            count = try await client.partitionCount(of: topic)
            partitionCounts[topic] = (count, .now)
        }
        // Start at a random partition, or short-lived producers would all write to the same one.
        let turn = (turns[topic] ?? .random(in: 0..<count)) % count
        turns[topic] = turn + 1
        return (count, turn)
    }

    private func sendWaiting() async {
        while !waiting.isEmpty {
            let calls = waiting
            waiting = []
            var records: [TopicPartition: [ProducerRecord]] = [:]
            for (partition, record) in calls.lazy.flatMap(\.records) { records[partition, default: []].append(record) }
            let deliveries: [TopicPartition: Delivery]
            do throws(KafkaClientError) {
                deliveries = try await deliver(records)
            } catch {
                deliveries = records.mapValues { _ in Delivery(failure: error) }
            }
            if let failure = deliveries.sorted(by: { $0.key < $1.key }).compactMap(\.value.failure).first {
                // The partition's next sequence number is now unknown. A new session restarts at 0; a transaction gets one when it aborts.
                if options.transactionalID == nil { session = nil }
                transactionState.fail(failure)
            }
            Self.answer(calls, deliveries)
        }
        sender = nil
    }

    private func deliver(_ records: [TopicPartition: [ProducerRecord]]) async throws(KafkaClientError) -> [TopicPartition: Delivery] {
        var session = try await currentSession()
        if let name = options.transactionalID {
            let new = try transactionState.add(records.keys)
            if !new.isEmpty { try await client.add(new, to: name, session) }
        }
        let now = Int64(Date().timeIntervalSince1970 * 1000)
        var batches: [(TopicPartition, [ProducerSession.Batch])] = []
        for (partition, records) in records.sorted(by: { $0.key < $1.key }) {
            batches.append((partition, try session.batches(of: records, for: partition, at: now, options)))
        }
        self.session = session
        let client = client
        let name = options.transactionalID
        return await withTaskGroup(of: (TopicPartition, Delivery).self) { group in
            for (partition, batches) in batches {
                group.addTask { (partition, await client.deliver(batches, to: partition, transactionalID: name)) }
            }
            var deliveries: [TopicPartition: Delivery] = [:]
            for await (partition, delivery) in group { deliveries[partition] = delivery }
            return deliveries
        }
    }

    func currentSession() async throws(KafkaClientError) -> ProducerSession {
        if let session { return session }
        let begun = try await client.beginSession(options)
        session = begun
        return begun
    }

    /// Completes the calls. A call fails only if one of its own records failed.
    private static func answer(_ calls: [Call], _ deliveries: [TopicPartition: Delivery]) {
        var offsets = deliveries.mapValues { $0.offsets[...] }
        for call in calls {
            var places: [RecordPlace] = []
            var failure: KafkaClientError?
            for (partition, _) in call.records {
                if let offset = offsets[partition]?.popFirst() {
                    places.append(RecordPlace(partition: partition, offset: offset))
                } else {
                    failure = failure ?? deliveries[partition]?.failure
                }
            }
            call.answer.resume(returning: failure.map { .failure($0) } ?? .success(places))
        }
    }
}
