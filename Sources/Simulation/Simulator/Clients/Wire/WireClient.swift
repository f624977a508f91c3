import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Sends pipelined requests of many kinds for one partition, to any node, and disconnects at random.
final class WireClient: SimulatedClient {
    private let index: Int
    private let place: PartitionPlace
    private let deletes: Bool
    private var random: SeededRandom
    private let link: ClientLink
    private var leader = LeaderGuess()
    private var position: Int64 = 0
    private var made = 0
    /// The offset of the latest acknowledged batch.
    private var lastAcknowledged: Int64 = -1
    private var order = WriteOrder()
    private var finishing = false

    private static let pipelineMax = 4

    /// - Parameter deletes: whether the client also sends DeleteRecords.
    init(index: Int, place: PartitionPlace, deletes: Bool, random: SeededRandom) {
        self.index = index
        self.place = place
        self.deletes = deletes
        self.random = random
        link = ClientLink(client: index, random: self.random.fork())
    }

    var isIdle: Bool { true }
    var answers: Int { link.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { link.leads(connection) ? link : nil }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...60_000_000, using: &random)) }
        if link.isClosed {
            guard !finishing else { return }
            order = WriteOrder()
            return link.open(to: leader.node ?? Int.random(in: 0..<world.profile.nodes, using: &random), world)
        }
        link.hangUpIfOverdue(world)
        guard link.peer != nil else { return }
        if finishing || random.chance(0.01) {
            leader.node = nil
            return link.hangUp(world)
        }
        while link.openCount < Self.pipelineMax, random.chance(0.6) { ask(world) }
        link.flush(world)
    }

    // MARK: - Requests

    private func ask(_ world: SimulatedWorld) {
        switch Int.random(in: 0..<20, using: &random) {
        case 0: requestVersions(world)
        case 1...2: askMetadata(world)
        case 3...4: requestEnd(world)
        case 5 where deletes: deleteRecords(world)
        case 5...10: produce(world)
        case 11: produceTooMuch(world)
        default: fetch(world)
        }
    }

    private func requestVersions(_ world: SimulatedWorld) {
        let request = ApiVersionsRequest.with {
            $0.clientSoftwareName = "simulated"
            $0.clientSoftwareVersion = "1.0"
        }
        link.ask(request, 0...4, world) { [index] (response, _) throws(SimulationFailure) in
            guard let response else { return }
            if response.errorCode != .none || response.apiKeys.isEmpty {
                throw SimulationFailure(.safety, "client \(index): ApiVersions answers \(response.errorCode)")
            }
        }
    }

    private func askMetadata(_ world: SimulatedWorld) {
        let wanted = MetadataRequest.MetadataRequestTopic.with { $0.name = place.topic }
        link.ask(MetadataRequest.with { $0.topics = [wanted] }, 7...12, world) { [unowned self] (response, _) throws(SimulationFailure) in
            for topic in response?.topics ?? [] where topic.name == place.topic {
                for known in topic.partitions
                where known.partitionIndex == place.partition && known.leaderId > 0 && known.errorCode == .none {
                    leader.learn(node: NodeID(known.leaderId), epoch: known.leaderEpoch)
                }
            }
        }
    }

    private func requestEnd(_ world: SimulatedWorld) {
        var asked = ListOffsetsRequest.ListOffsetsPartition()
        asked.partitionIndex = place.partition
        asked.timestamp = -1
        asked.currentLeaderEpoch = leader.epoch
        let topic = ListOffsetsRequest.ListOffsetsTopic(name: place.topic, partitions: [asked])
        let end = world.model(place.group).acknowledgedEnd
        let request = ListOffsetsRequest.with {
            $0.replicaId = -1
            $0.topics = [topic]
        }
        link.ask(request, 4...7, world) { [group = place.group] (response, _) throws(SimulationFailure) in
            guard let response = response?.topics.first?.partitions.first, response.errorCode == .none, response.offset < end else {
                return
            }
            throw SimulationFailure(
                .safety, "group \(group): ListOffsets says the end is \(response.offset), but \(end) was acknowledged before")
        }
    }

    private func deleteRecords(_ world: SimulatedWorld) {
        let model = world.model(place.group)
        let offset = Int64.random(in: 0...max(1, position), using: &random)
        model.trimRequested(offset)
        let partition = DeleteRecordsRequest.DeleteRecordsPartition.with {
            $0.partitionIndex = place.partition
            $0.offset = offset
        }
        let topic = DeleteRecordsRequest.DeleteRecordsTopic(name: place.topic, partitions: [partition])
        let request = DeleteRecordsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 3000
        }
        link.ask(request, 0...2, world) { [group = place.group] (response, world) throws(SimulationFailure) in
            guard let response = response?.topics.first?.partitions.first else { return }
            switch response.errorCode {
            case .none:
                guard response.lowWatermark >= offset else {
                    throw SimulationFailure(
                        .safety,
                        "group \(group): records below \(offset) are deleted, it says, and the log starts at \(response.lowWatermark)")
                }
                world.model(group).trimAcknowledged(response.lowWatermark)
                world.saw(.recordsDeleted)
            case .kafkaStorageError:
                throw SimulationFailure(.safety, "group \(group): DeleteRecords is refused, which is what gives space back")
            default: break
            }
        }
    }

    private func produce(_ world: SimulatedWorld) {
        let count = Int32.random(in: 1...Int32(world.profile.recordsMax), using: &random)
        let batch = batch(count, value: nil, world)
        // Do not register an oversized batch with the model, so that reading it anywhere is a failure.
        let fits = batch.readableBytes <= place.messageBytesMax
        let hash = PartitionModel.hash(batch)
        if fits { world.model(place.group).produced(hash, by: -1, sequence: -1, count: count, isSentOnce: true) }
        send(batch, world) { [unowned self, place] (response, world) throws(SimulationFailure) in
            switch response.errorCode {
            case .none where fits:
                try world.model(place.group).acknowledged(hash, at: response.baseOffset, count: count)
                guard response.baseOffset > lastAcknowledged else {
                    throw SimulationFailure(
                        .safety,
                        "group \(place.group): client \(index)'s batch at \(lastAcknowledged) precedes its next at \(response.baseOffset)")
                }
                lastAcknowledged = response.baseOffset
            case .none: throw SimulationFailure(.safety, "group \(place.group): a batch of more than \(place.messageBytesMax) is taken")
            case .messageTooLarge where fits:
                throw SimulationFailure(.safety, "group \(place.group): a batch of \(batch.readableBytes) is too large, it says")
            case .kafkaStorageError: world.saw(.recordsRefusedByFullDisk)
            default: break
            }
        }
    }

    /// Produces a batch that exceeds the topic's `max.message.bytes`.
    private func produceTooMuch(_ world: SimulatedWorld) {
        guard place.messageBytesMax < 10_000 else { return produce(world) }
        let batch = batch(1, value: ByteBuffer(repeating: 7, count: place.messageBytesMax), world)
        send(batch, world) { [place] (response, world) throws(SimulationFailure) in
            if response.errorCode == .messageTooLarge { world.saw(.batchTooLarge) }
            guard response.errorCode == .none else { return }
            throw SimulationFailure(.safety, "group \(place.group): a batch of \(batch.readableBytes) is taken, beyond the topic's limit")
        }
    }

    private func send(
        _ batch: ByteBuffer, _ world: SimulatedWorld,
        _ check: @escaping (ProduceResponse.PartitionProduceResponse, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        let data = ProduceRequest.PartitionProduceData.with {
            $0.index = place.partition
            $0.records = .bytes(batch)
        }
        let topic = ProduceRequest.TopicProduceData.with {
            $0.name = place.topic
            $0.partitionData = [data]
        }
        let request = ProduceRequest.with {
            $0.acks = -1
            $0.timeoutMs = 3000
            $0.topicData = [topic]
        }
        let before = world.committed(place.group).electionCount
        link.ask(request, 3...12, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard let response = response?.responses.first?.partitionResponses.first else { return }
            // Version 3 reports a full disk as NOT_LEADER_OR_FOLLOWER.
            let code = response.errorCode == .notLeaderOrFollower && link.lastResponseVersion == 3 ? .kafkaStorageError : response.errorCode
            let elections = (before, world.committed(place.group).electionCount)
            try order.note(code, elections: elections, isForwarded: world.profile.hasSingleAddress)
            try check(response, world)
        }
    }

    private func batch(_ count: Int32, value: ByteBuffer?, _ world: SimulatedWorld) -> ByteBuffer {
        made += 1
        var builder = RecordBatchBuilder()
        do throws(RecordsError) {
            for record in 0..<count {
                try builder.append(
                    key: ByteBuffer(string: "wire-\(index)-\(made)-\(record)"), value: value,
                    timestamp: SimulatedClock.epoch + world.queue.now / 1_000_000)
            }
            return try builder.finish()
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }

    private func fetch(_ world: SimulatedWorld) {
        let asked = position
        var partition = FetchRequest.FetchPartition()
        partition.partition = place.partition
        partition.fetchOffset = asked
        partition.currentLeaderEpoch = leader.epoch
        partition.partitionMaxBytes = Int32.random(in: 0...20_000, using: &random)
        let topic = FetchRequest.FetchTopic.with {
            $0.topic = place.topic
            $0.partitions = [partition]
        }
        var request = FetchRequest()
        request.maxWaitMs = Int32.random(in: 0...300, using: &random)
        request.minBytes = Int32.random(in: 0...2, using: &random)
        request.maxBytes = 1 << 20
        request.topics = [topic]
        link.ask(request, 9...12, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard let response = response?.responses.first?.partitions.first else { return }
            if response.errorCode == .offsetOutOfRange { position = world.model(place.group).trimmed }
            guard response.errorCode == .none, let records = response.records?.buffer else { return }
            let end = try world.model(place.group).read(records, from: asked, below: response.highWatermark)
            if position == asked { position = end }
        }
    }
}
