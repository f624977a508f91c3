import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// An idempotent producer that behaves like Kafka's clients (KIP-98). It has up to five batches per partition in flight, in order, and
/// retries each until it is acknowledged. Occasionally it starts over, like a restarted application.
///
/// Checks that each partition stores its batches once and in order (``PartitionModel``). A batch may get OUT_OF_ORDER_SEQUENCE_NUMBER only
/// if an earlier one was unacknowledged when it was sent.
final class IdempotentProducer: SimulatedClient {
    private struct Queued {
        var batch: ByteBuffer
        var hash: UInt64
        var count: Int32
        var sequence: Int32
        /// The batch's position among all batches ever added to its queue.
        var ordinal: Int
        /// Identifies the attempt in flight; nil if there is none.
        var attempt: UInt64?
        var nextTry: Int64 = 0
        var tries = 0
    }

    /// The batches for one partition.
    private struct Queue {
        var place: PartitionPlace
        var nextSequence: Int32
        /// The first batch does not start at sequence 0 and is not acknowledged yet. Send no other batch meanwhile: a real producer with
        /// such a sequence number would already be known to the partition.
        var isStranger = false
        /// The number of batches created so far.
        var made = 0
        var batches: [Queued] = []
    }

    private let index: Int
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private let window: Int
    private let batchesMax: Int
    private var queues: [Queue]
    private var identity: (id: Int64, epoch: Int16)?
    private var isRequesting = false
    private var nextAttempt: UInt64 = 1
    private var made = 0
    private var nextBatchAt: Int64 = 0
    private var finishing = false

    init(index: Int, places: [PartitionPlace], nodes: Int, batchesMax: Int, random: SeededRandom) {
        self.index = index
        self.random = random
        self.batchesMax = batchesMax
        window = Int.random(in: 1...5, using: &self.random)
        cluster = ClusterLinks(client: index, topics: places.topicNames, nodes: nodes, random: self.random.fork())
        queues = places.map { Queue(place: $0, nextSequence: 0) }
    }

    var isIdle: Bool { queues.allSatisfy(\.batches.isEmpty) }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...40_000_000, using: &random)) }
        if world.profile.traffic.hasWindowPerConnection { cluster.refreshThroughIdleLink() }
        cluster.step(world, mayHangUp: !finishing)
        guard let identity else { return requestIdentity(world) }
        make(identity, world)
        send(world)
    }

    // MARK: - Producer id

    private func requestIdentity(_ world: SimulatedWorld) {
        guard !isRequesting, !finishing || !isIdle else { return }
        let node = cluster.controller ?? Int.random(in: 0..<world.profile.nodes, using: &random)
        guard let link = cluster.link(to: node, world) else { return cluster.forgetController() }
        isRequesting = true
        link.ask(InitProducerIdRequest.with { $0.transactionalId = nil }, 0...5, world) {
            [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let response, response.errorCode == .none else { return cluster.forgetController() }
            try world.producerIDs.gave(response.producerId)
            world.saw(.producerIDGiven)
            begin(as: response.producerId, response.producerEpoch)
        }
        link.flush(world)
    }

    private func begin(as id: Int64, _ epoch: Int16) {
        identity = (id, epoch)
        for place in queues.indices {
            queues[place].batches = []
            // Like Kafka (KIP-360), a partition accepts an unknown producer at any sequence number. Use that to test wraparound.
            queues[place].nextSequence = random.chance(0.1) ? .max - Int32.random(in: 0...20, using: &random) : 0
            queues[place].isStranger = queues[place].nextSequence != 0
        }
    }

    // MARK: - Batches

    private func make(_ identity: (id: Int64, epoch: Int16), _ world: SimulatedWorld) {
        guard !finishing, made < batchesMax, world.queue.now >= nextBatchAt else { return }
        if random.chance(0.01) {
            // Restart. Batches in flight may still be appended, at most once.
            self.identity = nil
            for place in queues.indices { queues[place].batches = [] }
            return
        }
        nextBatchAt = world.queue.now + Int64.random(in: 0...max(1, world.profile.producePause.nanosecondsSaturating), using: &random)
        let place = Int.random(in: 0..<queues.count, using: &random)
        // Stay within the window of batches that a partition remembers, counted from the oldest unacknowledged one.
        let queue = queues[place]
        let ahead = queue.batches.first.map { queue.made - $0.ordinal } ?? 0
        guard ahead < window || world.profile.traffic.hasWindowPerConnection, queue.batches.isEmpty || !queue.isStranger else { return }
        let count = Int32.random(in: 1...Int32(world.profile.recordsMax), using: &random)
        var options = RecordBatchBuilder.Options()
        options.producerID = identity.id
        options.producerEpoch = identity.epoch
        options.baseSequence = queue.nextSequence
        var builder = RecordBatchBuilder(options)
        made += 1
        do throws(RecordsError) {
            for record in 0..<count {
                let left = queue.place.messageBytesMax - builder.uncompressedByteCount
                if record > 0, left < 100 { break }
                let length = Int.random(in: 0...max(0, min(world.profile.valueBytesMax, left - 100)), using: &random)
                try builder.append(
                    key: ByteBuffer(string: "idempotent-\(index)-\(made)-\(record)"),
                    value: ByteBuffer(repeating: UInt8(truncatingIfNeeded: made), count: length),
                    timestamp: SimulatedClock.epoch + world.queue.now / 1_000_000)
            }
            let taken = builder.recordCount
            let batch = try builder.finish()
            let hash = PartitionModel.hash(batch)
            world.model(queue.place.group).produced(hash, by: identity.id, sequence: queue.nextSequence, count: taken)
            queues[place].batches.append(Queued(batch: batch, hash: hash, count: taken, sequence: queue.nextSequence, ordinal: queue.made))
            queues[place].made += 1
            queues[place].nextSequence = PartitionModel.sequence(queue.nextSequence, after: taken)
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }

    // MARK: - Sending

    private struct Sent {
        var queue: Int
        var attempt: UInt64
        /// Whether all earlier batches had been acknowledged when this one was sent.
        var isFirst: Bool
    }

    private func send(_ world: SimulatedWorld) {
        var byNode: [Int: [Int]] = [:]
        for (number, queue) in queues.enumerated() where !queue.batches.isEmpty {
            guard let node = cluster.leader(of: queue.place.topic, queue.place.partition)?.node else { continue }
            byNode[node, default: []].append(number)
        }
        for (node, numbers) in byNode.sorted(by: { $0.key < $1.key }) {
            guard let link = cluster.link(to: node, world) else { continue }
            // Like real clients, put one batch per partition in each request, and keep several requests in flight.
            for _ in 0..<window where link.openCount < (world.profile.traffic.hasWindowPerConnection ? window : 5) {
                let sent = numbers.compactMap { take($0, world) }
                guard !sent.isEmpty else { break }
                send(sent, on: link, world)
            }
            link.flush(world)
        }
    }

    /// Takes the queue's oldest batch that is not in flight, unless it is backing off.
    private func take(_ number: Int, _ world: SimulatedWorld) -> Sent? {
        guard let place = queues[number].batches.firstIndex(where: { $0.attempt == nil }) else { return nil }
        guard queues[number].batches[place].nextTry <= world.queue.now else { return nil }
        // The Java producer retries one batch at a time.
        if world.profile.traffic.hasWindowPerConnection, place > 0, queues[number].batches[place].tries > 0 { return nil }
        queues[number].batches[place].attempt = nextAttempt
        queues[number].batches[place].tries += 1
        nextAttempt += 1
        return Sent(queue: number, attempt: nextAttempt - 1, isFirst: place == 0)
    }

    private func send(_ sent: [Sent], on link: ClientLink, _ world: SimulatedWorld) {
        var request = ProduceRequest()
        request.acks = random.chance(0.2) ? 1 : -1
        request.timeoutMs = Int32.random(in: 0...3000, using: &random)
        // With a timeout that is shorter than a commit, later batches would overtake a retry on one connection too.
        if world.profile.traffic.hasWindowPerConnection { request.timeoutMs = 30_000 }
        for one in sent {
            let place = queues[one.queue].place
            guard let batch = queues[one.queue].batches.first(where: { $0.attempt == one.attempt }) else { continue }
            // Copy the batch, because the leader writes the offset into the bytes that it gets.
            let bytes = ByteBuffer(bytes: batch.batch.readableBytesView)
            let data = ProduceRequest.PartitionProduceData.with {
                $0.index = place.partition
                $0.records = .bytes(bytes)
            }
            if request.topicData.last?.topicId == place.topicID {
                request.topicData[request.topicData.count - 1].partitionData.append(data)
            } else {
                request.topicData.append(
                    .with {
                        $0.name = place.topic
                        $0.topicId = place.topicID
                        $0.partitionData = [data]
                    })
            }
        }
        // An acknowledgement counts even if the producer has restarted meanwhile.
        let batches = sent.map { one in queues[one.queue].batches.first { $0.attempt == one.attempt } }
        link.ask(request, 3...13, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard let response else { return sent.forEach { failed($0, world, pause: 0) } }
            let results = response.responses.flatMap(\.partitionResponses)
            guard results.count == sent.count else {
                throw SimulationFailure(.safety, "client \(index): \(sent.count) partitions were asked, \(results.count) are answered")
            }
            for ((one, batch), result) in zip(zip(sent, batches), results) {
                if let batch { try settle(one, batch, result, world) }
            }
        }
    }

    private func settle(
        _ sent: Sent, _ batch: Queued, _ result: ProduceResponse.PartitionProduceResponse, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        let group = queues[sent.queue].place.group
        switch result.errorCode {
        case .none:
            try world.model(group).acknowledged(batch.hash, at: result.baseOffset, count: batch.count)
            guard let place = queues[sent.queue].batches.firstIndex(where: { $0.attempt == sent.attempt }) else { return }
            queues[sent.queue].batches.remove(at: place)
            queues[sent.queue].isStranger = false
            if batch.tries > 1 { world.saw(.retryAcknowledged) }
        case .outOfOrderSequenceNumber where !sent.isFirst:
            world.saw(.sequenceOutOfOrder)
            failed(sent, world, pause: 20_000_000)
        case .notLeaderOrFollower, .unknownTopicOrPartition, .unknownTopicId, .requestTimedOut:
            cluster.forgetLeader(of: queues[sent.queue].place.topic, queues[sent.queue].place.partition)
            failed(sent, world, pause: 20_000_000)
        case .notEnoughReplicas: failed(sent, world, pause: 100_000_000)
        case .kafkaStorageError:
            world.saw(.recordsRefusedByFullDisk)
            failed(sent, world, pause: 100_000_000)
        default:
            throw SimulationFailure(
                .safety,
                "group \(group): sequence \(batch.sequence) of client \(index), the next after all that was acknowledged, is answered "
                    + "\(result.errorCode)")
        }
    }

    private func failed(_ sent: Sent, _ world: SimulatedWorld, pause: Int64) {
        guard let place = queues[sent.queue].batches.firstIndex(where: { $0.attempt == sent.attempt }) else { return }
        queues[sent.queue].batches[place].attempt = nil
        queues[sent.queue].batches[place].nextTry = world.queue.now + Int64.random(in: 0...max(1, pause), using: &random)
        if pause == 0 { cluster.forgetLeader(of: queues[sent.queue].place.topic, queues[sent.queue].place.partition) }
    }
}
