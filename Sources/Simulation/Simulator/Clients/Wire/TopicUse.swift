import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Produces to, fetches from and deletes records of a ``TopicAdmin``'s partition. Produce and Fetch use the topic id, so that they cannot
/// reach an earlier topic with the same name.
struct TopicUse {
    typealias Done = (SimulatedWorld, ErrorCode?) -> Void

    var topic: AdministeredTopic
    var id: KafkaUUID
    var partition: Int32
    var model: PartitionModel
    var messageBytesMax: Int

    func produce(_ key: String, tooMuch: Bool, _ link: ClientLink, _ world: SimulatedWorld, _ done: @escaping Done) {
        let tooMuch = tooMuch && messageBytesMax < 10_000
        let batch = batch(key, bytes: tooMuch ? messageBytesMax : 20, world)
        let hash = PartitionModel.hash(batch)
        if !tooMuch { model.produced(hash, by: -1, sequence: -1, count: 1) }
        let data = ProduceRequest.PartitionProduceData.with {
            $0.index = partition
            $0.records = .bytes(batch)
        }
        let topicData = ProduceRequest.TopicProduceData.with {
            $0.topicId = id
            $0.partitionData = [data]
        }
        let request = ProduceRequest.with {
            $0.acks = -1
            $0.timeoutMs = 3000
            $0.topicData = [topicData]
        }
        link.ask(request, 13...13, world) { (response, world) throws(SimulationFailure) in
            let result = response?.responses.first?.partitionResponses.first
            done(world, result?.errorCode)
            guard let result else { return }
            switch (result.errorCode, tooMuch) {
            case (.none, false): try model.acknowledged(hash, at: result.baseOffset, count: 1)
            case (.none, true): throw topic.failure("takes a batch beyond its limit")
            case (.messageTooLarge, false): throw topic.failure("refuses a small batch")
            default: break
            }
        }
    }

    /// Fetches everything acknowledged so far. A response may stop at a segment boundary, so this can take several requests.
    func fetch(_ link: ClientLink, _ world: SimulatedWorld, _ done: @escaping Done) {
        fetch(from: model.trimmed, upTo: model.acknowledgedEnd, link, world, done)
    }

    private func fetch(from offset: Int64, upTo end: Int64, _ link: ClientLink, _ world: SimulatedWorld, _ done: @escaping Done) {
        var asked = FetchRequest.FetchPartition()
        asked.partition = partition
        asked.fetchOffset = offset
        asked.partitionMaxBytes = 1 << 20
        let fetchTopic = FetchRequest.FetchTopic(topicId: id, partitions: [asked])
        let request = FetchRequest.with {
            $0.maxWaitMs = 0
            $0.minBytes = 0
            $0.topics = [fetchTopic]
        }
        let requestedAt = world.queue.now
        let election = reachableElection(link, world)
        link.ask(request, 13...17, world) { (response, world) throws(SimulationFailure) in
            let result = response?.responses.first?.partitions.first
            guard let result, result.errorCode == .none else { return done(world, result?.errorCode) }
            let reached = try model.read(result.records?.buffer ?? ByteBuffer(), from: offset, below: result.highWatermark)
            if reached >= end || mayBeBehind(since: requestedAt, world) { return done(world, result.errorCode) }
            // Behind a single address, a follower stands in for a leader that is being elected, or that it cannot reach.
            let hasReachedLeader =
                election != nil && election == reachableElection(link, world) && world.queue.now - requestedAt < Self.forwardingTimeMax
            if reached == offset, world.profile.hasSingleAddress, !hasReachedLeader { return done(world, result.errorCode) }
            guard reached > offset else { throw topic.failure("is read up to \(reached), but \(end) was acknowledged") }
            fetch(from: reached, upTo: end, link, world, done)
            link.flush(world)
        }
    }

    /// A forwarded read that takes longer may have been given up.
    private static let forwardingTimeMax: Int64 = 400_000_000

    /// The number of the partition's latest election, if its winner still leads and the link's node knows and reaches that leader.
    private func reachableElection(_ link: ClientLink, _ world: SimulatedWorld) -> Int? {
        guard let peer = link.peer, world.lives(peer), let entry = world.nodes[peer.node].alive?.node.gateway,
            let record = entry.metadata.current.topics[topic.name], record.id == id, partition < record.partitions.count
        else { return nil }
        let group = record.partitions[Int(partition)].group
        let log = world.committed(group)
        guard let leader = entry.liveCluster.leader(of: group)?.node, leader == log.lastLeader, !entry.liveCluster.isLost(leader),
            world.nodes[leader.linkIndex].alive?.cores.contains(where: { $0.replication.isLed(group) }) == true
        else { return nil }
        return log.electionCount
    }

    /// Whether a replica that serves reads without a majority may have responded. It can lack acknowledged records.
    private func mayBeBehind(since requestedAt: Int64, _ world: SimulatedWorld) -> Bool {
        let images = world.nodes.flatMap { $0.alive?.cores ?? [] }.compactMap { $0.gateway.controller?.image }
        return images.contains { image in
            guard let record = image.topics[topic.name], record.id == id, partition < record.partitions.count else { return false }
            return world.readOnlyHistory.mayRespond(record.partitions[Int(partition)].group, requestedAt: requestedAt)
        }
    }

    func deleteRecords(_ link: ClientLink, _ world: SimulatedWorld, using random: inout SeededRandom, _ done: @escaping Done) {
        let offset = Int64.random(in: 0...model.acknowledgedEnd, using: &random)
        model.trimRequested(offset)
        let asked = DeleteRecordsRequest.DeleteRecordsPartition.with {
            $0.partitionIndex = partition
            $0.offset = offset
        }
        let deleteTopic = DeleteRecordsRequest.DeleteRecordsTopic(name: topic.name, partitions: [asked])
        let request = DeleteRecordsRequest.with {
            $0.topics = [deleteTopic]
            $0.timeoutMs = 3000
        }
        link.ask(request, 0...2, world) { (response, world) throws(SimulationFailure) in
            let result = response?.topics.first?.partitions.first
            done(world, result?.errorCode)
            guard let result, result.errorCode == .none else { return }
            if result.lowWatermark < offset { throw topic.failure("starts at \(result.lowWatermark) though \(offset) was asked") }
            model.trimAcknowledged(result.lowWatermark)
        }
    }

    private func batch(_ key: String, bytes: Int, _ world: SimulatedWorld) -> ByteBuffer {
        var builder = RecordBatchBuilder()
        do throws(RecordsError) {
            try builder.append(
                key: ByteBuffer(string: key), value: ByteBuffer(repeating: 1, count: bytes),
                timestamp: SimulatedClock.epoch + world.queue.now / 1_000_000)
            return try builder.finish()
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }
}
