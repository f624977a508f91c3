import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror

/// An idempotent producer with several batches in flight. It retries each until it is acknowledged, and accepts no fatal error.
final class MovingProducer: MovingApplication {
    private struct Batch {
        var records: [Record]
        var options: RecordBatchBuilder.Options
        var createdAt: Instant
        var wasMirrored: Bool
    }

    let client: RoamingClient
    private(set) var progress = 0
    /// The longest time that a batch has waited for its acknowledgement.
    var longestWait = Duration.zero
    private unowned let pair: ClusterPair
    private let partitions: [PairedPartition]
    private var producerID: Int64?
    private var sequences: [PairedPartition: Int32] = [:]
    private var partition: PairedPartition
    private var unacknowledged: [Batch] = []

    init(_ name: String, to partitions: [PairedPartition], _ pair: ClusterPair) {
        client = RoamingClient(name, in: pair.source, pair)
        self.pair = pair
        self.partitions = partitions
        partition = partitions[0]
    }

    var isClean: Bool { unacknowledged.isEmpty }

    private var isMirrored: Bool { client.cluster.phase(of: partition.topic)?.followsSource ?? false }

    func reset() {
        producerID = nil
        sequences = [:]
        unacknowledged = []
    }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        guard let producerID else { return initialize(done) }
        if unacknowledged.isEmpty {
            partition = partitions.randomElement(using: &pair.random) ?? partition
            for _ in 0..<pair.random.pick(1, 1, 3) { addBatch(producerID) }
        }
        client.findLeader(of: partition) { [self] leader in
            guard let leader else { return done() }
            let batches = unacknowledged
            for (index, batch) in batches.enumerated() {
                client.produce(batch.records, batch.options, to: partition, at: leader) { [self] code in
                    complete(batch, code)
                    if index == batches.count - 1 { done() }
                }
            }
        }
    }

    private func initialize(_ done: @escaping () -> Void) {
        client.kafka.sendToAny(InitProducerIdRequest.with { $0.transactionalId = nil }, versions: 4...4) { [self] result in
            defer { done() }
            guard let response = client.response(result), response.errorCode == .none else { return client.kafka.rotate() }
            producerID = response.producerId
            let owner = "\(client.name) on the \(client.cluster) at \(pair.now.nanoseconds)"
            pair.check { () throws(SimulationFailure) in try pair.history.issued(producerID: response.producerId, to: owner) }
        }
    }

    private func addBatch(_ producerID: Int64) {
        var options = RecordBatchBuilder.Options()
        options.producerID = producerID
        options.producerEpoch = 0
        options.baseSequence = sequences[partition] ?? 0
        options.codec = pair.random.chance(0.2) ? .lz4 : .none
        let records = client.makeRecords()
        sequences[partition] = options.baseSequence + Int32(records.count)
        unacknowledged.append(Batch(records: records, options: options, createdAt: pair.now, wasMirrored: isMirrored))
    }

    private func complete(_ batch: Batch, _ code: ErrorCode) {
        guard let index = unacknowledged.firstIndex(where: { $0.options.baseSequence == batch.options.baseSequence }) else { return }
        if code == .none {
            unacknowledged.remove(at: index)
            progress += 1
            longestWait = max(longestWait, pair.now - batch.createdAt)
            if batch.wasMirrored { pair.reached(isMirrored ? .writeForwarded : .writeCrossedPromotion) }
        } else if !code.retriable, index == 0 || ![.outOfOrderSequenceNumber, .unknownProducerId].contains(code) {
            pair.fail("the \(client.cluster) rejects \(batch.records[0].label) for \(partition) with \(code)")
        }
    }
}

/// A transactional producer. Each transaction writes to several partitions, and some abort.
final class MovingTransactor: MovingApplication {
    private enum State {
        /// Initializing also aborts what an earlier error has left open.
        case uninitialized(isClean: Bool)
        case idle
        case adding
        case writing([(partition: PairedPartition, records: [Record])])
        case ending(commits: Bool)
    }

    let client: RoamingClient
    private(set) var progress = 0
    private unowned let pair: ClusterPair
    private let partitions = MirrorTopics.orders + [MirrorTopics.table]
    private var state = State.uninitialized(isClean: true)
    private var coordinator: Int32?
    private var producer: (id: Int64, epoch: Int16) = (-1, -1)
    private var sequences: [PairedPartition: Int32] = [:]
    private var transaction = ApplicationHistory.Transaction()

    init(_ name: String, _ pair: ClusterPair) {
        client = RoamingClient(name, in: pair.source, pair)
        self.pair = pair
    }

    var isClean: Bool {
        switch state {
        case .uninitialized(let isClean): isClean
        case .idle: true
        case .adding, .writing, .ending: false
        }
    }

    /// Whether all records are written, and the next step commits them.
    var isAboutToCommit: Bool { if case .ending(true) = state { transaction.isCommitted == false } else { false } }

    func reset() {
        state = .uninitialized(isClean: true)
        coordinator = nil
    }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        guard let coordinator else { return findCoordinator(done) }
        switch state {
        case .uninitialized: initialize(at: coordinator, done)
        case .idle, .adding: addPartitions(at: coordinator, done)
        case .writing(let batches): write(batches, done)
        case .ending(let commits): end(commits: commits, at: coordinator, done)
        }
    }

    private func findCoordinator(_ done: @escaping () -> Void) {
        client.kafka.rotate()
        client.kafka.metadata(topics: []) { [self] _ in
            client.kafka.sendToAny(
                FindCoordinatorRequest.with {
                    $0.key = client.name
                    $0.keyType = 1
                }, versions: 3...3
            ) { [self] in
                if let response = client.response($0), response.errorCode == .none { coordinator = response.nodeId }
                done()
            }
        }
    }

    /// Handles a failure. A request without a response could take effect in a later transaction, so the producer then takes a new epoch.
    private func succeeded(_ code: ErrorCode?) -> Bool {
        if code == ErrorCode.none { return true }
        if let code { client.note(error: "\(code)") }
        if code != .concurrentTransactions { coordinator = nil }
        if code?.retriable != true { state = .uninitialized(isClean: false) }
        return false
    }

    private func initialize(at coordinator: Int32, _ done: @escaping () -> Void) {
        let request = InitProducerIdRequest.with {
            $0.transactionalId = client.name
            $0.transactionTimeoutMs = 5000
        }
        client.kafka.send(request, to: coordinator, versions: 4...4) { [self] result in
            defer { done() }
            let response = client.response(result)
            guard succeeded(response?.errorCode), let response else { return }
            producer = (response.producerId, response.producerEpoch)
            sequences = [:]
            state = .idle
            let owner = "\(client.name) on the \(client.cluster)"
            pair.check { () throws(SimulationFailure) in try pair.history.issued(producerID: producer.id, to: owner) }
        }
    }

    private func addPartitions(at coordinator: Int32, _ done: @escaping () -> Void) {
        state = .adding
        let request = AddPartitionsToTxnRequest.with {
            $0.v3AndBelowTransactionalId = client.name
            $0.v3AndBelowProducerId = producer.id
            $0.v3AndBelowProducerEpoch = producer.epoch
            $0.v3AndBelowTopics = [MirrorTopics.orders, [MirrorTopics.table]].map { topic in
                .init(name: topic[0].topic, partitions: topic.map(\.index))
            }
        }
        client.kafka.send(request, to: coordinator, versions: 3...3) { [self] result in
            defer { done() }
            let codes = client.response(result)?.resultsByTopicV3AndBelow.flatMap(\.resultsByPartition).map(\.partitionErrorCode)
            guard succeeded(codes.map { $0.first { $0 != .none } ?? ErrorCode.none }) else { return }
            let batches = partitions.map { (partition: $0, records: client.makeRecords()) }
            transaction = ApplicationHistory.Transaction()
            // Compaction removes records of committed transactions too.
            transaction.labels = batches.filter { $0.partition != MirrorTopics.table }.flatMap(\.records).map(\.label)
            pair.history.transactions.append(transaction)
            state = .writing(batches)
        }
    }

    private func write(_ batches: [(partition: PairedPartition, records: [Record])], _ done: @escaping () -> Void) {
        guard let (partition, records) = batches.first else {
            state = .ending(commits: pair.random.chance(0.7))
            return done()
        }
        state = .writing(batches)
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch) = producer
        options.baseSequence = sequences[partition] ?? 0
        options.isTransactional = true
        client.findLeader(of: partition) { [self] leader in
            guard let leader else { return done() }
            client.produce(records, options, to: partition, at: leader) { [self] code in
                guard succeeded(code == .networkException ? nil : code) else { return done() }
                sequences[partition, default: 0] += Int32(records.count)
                write(Array(batches.dropFirst()), done)
            }
        }
    }

    private func end(commits: Bool, at coordinator: Int32, _ done: @escaping () -> Void) {
        if commits { transaction.isCommitted = nil }
        let request = EndTxnRequest.with {
            $0.transactionalId = client.name
            $0.producerId = producer.id
            $0.producerEpoch = producer.epoch
            $0.committed = commits
        }
        client.kafka.send(request, to: coordinator, versions: 3...3) { [self] result in
            if succeeded(client.response(result)?.errorCode) {
                transaction.isCommitted = commits
                state = .idle
                progress = progress + 1
            }
            done()
        }
    }
}
