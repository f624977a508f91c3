import KafkaClient
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// One producer with a transactional id, which writes one transaction after another.
struct TransactionWorker: Sendable {
    private let options: TransactionOptions
    private let transactions: TransactionalID
    private let groupCoordinator: KafkaConnection
    /// The partitions that each node leads.
    private let leaders: [(connection: KafkaConnection, partitions: [Int32])]
    private let value: ByteBuffer

    init(_ options: TransactionOptions, _ id: String, _ client: KafkaClient, _ topic: ClusterView.Topic) async throws {
        self.options = options
        transactions = try await TransactionalID(id, client)
        groupCoordinator = try await client.retrying { () async throws(KafkaClientError) in
            try await client.connection(to: .coordinator(id))
        }
        var leaders: [(connection: KafkaConnection, partitions: [Int32])] = []
        for (node, partitions) in Dictionary(grouping: topic.partitions, by: \.leader).sorted(by: { $0.key < $1.key }) {
            leaders.append((try await client.connection(to: .node(node)), partitions.map(\.index)))
        }
        self.leaders = leaders
        value = ByteBuffer(repeating: 0x61, count: options.recordBytes)
    }

    func run(_ count: Int) async throws -> TransactionResult {
        var result = TransactionResult()
        let partitions = leaders.reduce(0) { $0 + $1.partitions.count }
        let probe = try options.probeDirectory.map { path throws(SyncProbe.Failure) in
            try SyncProbe(directory: path, byteCount: options.records * options.recordBytes / partitions)
        }
        var producer = try await transactions.begin()
        var sequence: Int32 = 0
        for number in 0..<count {
            // The run ends when any producer fails.
            try Task.checkCancellation()
            try probe?.run()
            let start = NIODeadline.now()
            // Send the offsets while the records are still in flight, as the Java client does.
            let current = producer
            async let offsets = options.commitsOffsets ? commitOffset(Int64(number), current) : 0
            result.retries += try await write(current, partitions, &sequence)
            result.retries += try await offsets
            let (next, retries) = try await transactions.commit(producer)
            result.latencies.record(nanoseconds: (NIODeadline.now() - start).nanoseconds)
            result.retries += retries
            if next != producer {
                producer = next
                sequence = 0
            }
        }
        result.probe = probe?.latencies
        return result
    }

    /// - Returns: the number of retried requests.
    private func write(_ producer: ProducerNumber, _ partitions: Int, _ sequence: inout Int32) async throws -> Int {
        let each = options.records(inEachOf: partitions)
        var batch = RecordBatchBuilder.Options()
        batch.producerID = producer.id
        batch.producerEpoch = producer.epoch
        batch.baseSequence = sequence
        batch.isTransactional = true
        var builder = RecordBatchBuilder(batch, capacity: each * (options.recordBytes + 16))
        for _ in 0..<each { try builder.append(key: nil, value: value, timestamp: WallClock.milliseconds()) }
        let records = try builder.finish()
        sequence += Int32(each)
        return try await withThrowingTaskGroup(of: Int.self) { tasks in
            for (connection, partitions) in leaders {
                let request = ProduceRequest.with {
                    $0.transactionalId = transactions.name
                    $0.acks = -1
                    $0.timeoutMs = 30_000
                    $0.topicData = [
                        .with { topic in
                            topic.name = options.topic
                            topic.partitionData = partitions.map { index in
                                .with {
                                    $0.index = index
                                    $0.records = RecordData(records)
                                }
                            }
                        }
                    ]
                }
                tasks.addTask {
                    // v13 and later identify topics by id instead of by name.
                    try await transactions.insist {
                        try await connection.send(request, newest: 12)
                    } code: { response in
                        response.responses.lazy.flatMap(\.partitionResponses).map(\.errorCode).first { !$0.isNone } ?? .none
                    }.retries
                }
            }
            return try await tasks.reduce(0, +)
        }
    }

    /// - Returns: the number of retried requests.
    private func commitOffset(_ offset: Int64, _ producer: ProducerNumber) async throws -> Int {
        let request = TxnOffsetCommitRequest.with {
            $0.transactionalId = transactions.name
            $0.groupId = transactions.name
            $0.producerId = producer.id
            $0.producerEpoch = producer.epoch
            $0.topics = [
                .with {
                    $0.name = options.topic
                    $0.partitions = [.with { $0.committedOffset = offset }]
                }
            ]
        }
        return try await transactions.insist {
            // Later versions identify topics by id.
            try await groupCoordinator.send(request, newest: 5)
        } code: { response in
            response.topics.lazy.flatMap(\.partitions).map(\.errorCode).first { !$0.isNone } ?? .none
        }.retries
    }
}
