import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Fetches all partitions of all topics with incremental fetch sessions, one per node. It adds and removes partitions at random, and
/// sometimes seeks.
///
/// Checks that it sees every record of a partition once and in order, and that a session does not withhold records.
final class SessionConsumer: SimulatedClient {
    private struct Position {
        var place: PartitionPlace
        var offset: Int64 = 0
        var highWatermark: Int64 = 0
        var bytesMax: Int32 = 1 << 20
        var isWanted = true
        /// Whether the offset is out of range, so that the log start offset must be looked up.
        var isLost = false
        /// The number of consecutive responses without records although some were available.
        var uselessResponses = 0
        /// When the first of them arrived.
        var vainSince: Int64 = 0
    }

    private let index: Int
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private var positions: [Position]
    private var sessions: [FetchSessionClient]
    private var finishing = false
    private var isCaughtUp = false

    init(index: Int, places: [PartitionPlace], nodes: Int, random: SeededRandom) {
        self.index = index
        self.random = random
        cluster = ClusterLinks(client: index, topics: places.topicNames, nodes: nodes, random: self.random.fork())
        positions = places.map { Position(place: $0) }
        sessions = []
        for _ in 0..<nodes { sessions.append(FetchSessionClient(usesIDs: Bool.random(using: &self.random))) }
    }

    /// Whether the consumer has read everything.
    var isIdle: Bool { isCaughtUp }
    var answers: Int { cluster.answers }

    func finish() {
        finishing = true
        for number in positions.indices {
            positions[number].isWanted = true
            // At one batch per response, it would not catch up before the run ends.
            positions[number].bytesMax = 1 << 20
        }
    }

    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...50_000_000, using: &random)) }
        isCaughtUp = finishing && positions.allSatisfy { $0.offset >= world.model($0.place.group).acknowledgedEnd }
        cluster.step(world, mayHangUp: !finishing)
        if !finishing { turnAway() }
        for node in sessions.indices where !sessions[node].isRequesting { fetch(from: node, world) }
        findStarts(world)
    }

    /// Occasionally adds or removes a partition, changes its size limit, or seeks.
    private func turnAway() {
        let number = Int.random(in: 0..<positions.count, using: &random)
        switch Int.random(in: 0..<200, using: &random) {
        case 0..<6: positions[number].isWanted.toggle()
        case 6..<9: positions[number].bytesMax = [0, 1000, 20_000, 1 << 20].randomElement(using: &random) ?? 0
        case 9: positions[number].offset = Int64.random(in: 0...positions[number].highWatermark, using: &random)
        default: break
        }
    }

    // MARK: - Fetching

    private func fetch(from node: Int, _ world: SimulatedWorld) {
        var wanted: [(number: Int, place: PartitionPlace, told: FetchSessionClient.Told)] = []
        for (number, position) in positions.enumerated() where position.isWanted && !position.isLost {
            guard let guess = cluster.leader(of: position.place.topic, position.place.partition), guess.node == node else { continue }
            wanted.append(
                (
                    number, position.place,
                    FetchSessionClient.Told(offset: position.offset, bytesMax: position.bytesMax, epoch: guess.epoch)
                ))
        }
        guard !wanted.isEmpty || sessions[node].epoch > 0, let link = cluster.link(to: node, world) else { return }
        let isFull = sessions[node].epoch == 0
        let gone = isFull ? [] : sessions[node].numbers.filter { number in !wanted.contains { $0.number == number } }
        var request = sessions[node].ask(wanted)
        if !gone.isEmpty { world.saw(.partitionLeftOutOfSession) }
        FetchSessionClient.forget(gone.map { positions[$0].place }, in: &request)
        request.maxWaitMs = finishing ? 50 : Int32.random(in: 0...300, using: &random)
        request.minBytes = Int32.random(in: 0...2, using: &random)
        request.maxBytes = finishing ? 1 << 20 : [1, 2000, 1 << 20].randomElement(using: &random) ?? 1
        let asked = wanted.map { wanted in
            let model = world.model(wanted.place.group)
            return Requested(
                number: wanted.number, offset: wanted.told.offset, hasMore: model.acknowledgedEnd > wanted.told.offset,
                trimmed: model.trimmed, requestedAt: world.queue.now)
        }
        let peer = link.peer
        link.ask(request, sessions[node].versions, world) { [unowned self] (response, world) throws(SimulationFailure) in
            sessions[node].isRequesting = false
            guard let response else { return sessions[node].reset(usesIDs: Bool.random(using: &random)) }
            try received(response, of: node, asked, isFull: isFull, peer, world)
        }
        link.flush(world)
    }

    private struct Requested {
        var number: Int
        var offset: Int64
        /// Whether records at or after the offset had been acknowledged when the request was sent.
        var hasMore: Bool
        /// The acknowledged log start offset when the request was sent.
        var trimmed: Int64
        var requestedAt: Int64
    }

    private func received(
        _ response: FetchResponse, of node: Int, _ asked: [Requested], isFull: Bool, _ peer: NodeKey?, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        switch response.errorCode {
        case .none: break
        case .fetchSessionIdNotFound where peer != sessions[node].peer:
            world.saw(.sessionLost)
            return sessions[node].reset(usesIDs: sessions[node].usesIDs)
        default: throw failure("node \(node) ends the session \(sessions[node].id) of its own life: \(response.errorCode)")
        }
        if asked.isEmpty {
            sessions[node].ended()
        } else if isFull {
            sessions[node].began(response.sessionId, with: peer)
        } else {
            sessions[node].continued()
        }
        var named: Set<Int> = []
        for topic in response.responses {
            for partition in topic.partitions {
                let one = asked.first { one in
                    let place = positions[one.number].place
                    return place.partition == partition.partitionIndex && (place.topicID == topic.topicId || place.topic == topic.topic)
                }
                guard let one, named.insert(one.number).inserted else {
                    throw failure("node \(node) answers for \(topic.topic)-\(partition.partitionIndex), which was not asked, or twice")
                }
                try received(partition, of: node, one, isFull: isFull, world)
            }
        }
        if isFull, named.count != asked.count { throw failure("a full answer names \(named.count) of \(asked.count) partitions") }
        for one in asked where !named.contains(one.number) { try vain(one, world) }
    }

    private func received(
        _ response: FetchResponse.PartitionData, of node: Int, _ asked: Requested, isFull: Bool, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        let place = positions[asked.number].place
        let model = world.model(place.group)
        switch response.errorCode {
        case .none: break
        case .offsetOutOfRange:
            guard model.mayHaveTrimmed(beyond: asked.offset) else {
                throw failure("\(asked.offset) of group \(place.group) is out of range")
            }
            if positions[asked.number].offset == asked.offset { positions[asked.number].isLost = true }
            return
        case .notLeaderOrFollower, .fencedLeaderEpoch, .unknownLeaderEpoch, .unknownTopicOrPartition, .unknownTopicId:
            positions[asked.number].uselessResponses = 0
            return cluster.forgetLeader(of: place.topic, place.partition)
        // The archive is unavailable.
        case .kafkaStorageError where world.profile.traffic.isArchived: return
        // A file is damaged, or the node has no descriptor for it.
        case .kafkaStorageError where world.bitRot != nil || world.nodes.contains(where: { $0.hadShortage(before: world.queue.now) }):
            positions[asked.number].uselessResponses = 0
            return cluster.forgetLeader(of: place.topic, place.partition)
        default: throw failure("reading group \(place.group) from \(asked.offset) is answered \(response.errorCode)")
        }
        let lacksMajority = world.readOnlyHistory.mayRespond(place.group, requestedAt: asked.requestedAt)
        let mayBeBehind = lacksMajority || isDeposed(node, place.group, world)
        guard response.highWatermark >= positions[asked.number].highWatermark || mayBeBehind else {
            throw failure(
                "group \(place.group) had the high watermark \(positions[asked.number].highWatermark), now \(response.highWatermark)")
        }
        positions[asked.number].highWatermark = max(positions[asked.number].highWatermark, response.highWatermark)
        guard response.logStartOffset >= asked.trimmed || mayBeBehind else {
            throw failure("group \(place.group) starts at \(response.logStartOffset), but \(asked.trimmed) was acknowledged")
        }
        guard let records = response.records?.buffer, records.readableBytes > 0 else { return try vain(asked, world) }
        if lacksMajority { world.saw(.recordsWithoutMajority) }
        let end = try model.read(records, from: asked.offset, below: response.highWatermark)
        positions[asked.number].uselessResponses = 0
        world.saw(isFull ? .recordsOfFullFetch : .recordsOfIncrementalFetch)
        if positions[asked.number].offset == asked.offset { positions[asked.number].offset = end }
    }

    /// A leader that was deposed while it was paused may keep serving the records that it has, because committed records are immutable.
    /// So does any follower behind a single address.
    private func isDeposed(_ node: Int, _ group: RaftGroupID, _ world: SimulatedWorld) -> Bool {
        world.profile.hasSingleAddress || world.committed(group).isDeposed(NodeID(Int32(node + 1)))
    }

    /// Counts a response without records. A session rotates through its partitions, so none may starve for many responses.
    private func vain(_ asked: Requested, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard asked.hasMore, !world.readOnlyHistory.mayRespond(positions[asked.number].place.group, requestedAt: asked.requestedAt) else {
            return
        }
        // Records that exist only in the archive are delayed for as long as the object store takes.
        if world.replicas(of: positions[asked.number].place.group).contains(where: { asked.offset < $0.inspector.localStart }) { return }
        if positions[asked.number].uselessResponses == 0 { positions[asked.number].vainSince = world.queue.now }
        positions[asked.number].uselessResponses += 1
        guard positions[asked.number].uselessResponses > 20 + 4 * positions.count else { return }
        // Behind a single address, a partition that is electing a leader has no records for some seconds.
        if world.profile.hasSingleAddress, world.queue.now - positions[asked.number].vainSince < 10_000_000_000 { return }
        throw failure("the session keeps back what group \(positions[asked.number].place.group) has at \(asked.offset)")
    }

    // MARK: - Log start offsets

    private func findStarts(_ world: SimulatedWorld) {
        for number in positions.indices where positions[number].isLost {
            let place = positions[number].place
            guard let node = cluster.leader(of: place.topic, place.partition)?.node, let link = cluster.link(to: node, world),
                link.openCount < 5
            else { continue }
            let trimmed = world.model(place.group).trimmed
            let requestedAt = world.queue.now
            let partition = ListOffsetsRequest.ListOffsetsPartition.with {
                $0.partitionIndex = place.partition
                $0.timestamp = -2
            }
            let topic = ListOffsetsRequest.ListOffsetsTopic(name: place.topic, partitions: [partition])
            let request = ListOffsetsRequest.with {
                $0.replicaId = -1
                $0.topics = [topic]
            }
            link.ask(request, 1...8, world) { [unowned self] (response, world) throws(SimulationFailure) in
                guard let response = response?.topics.first?.partitions.first, response.errorCode == .none else {
                    return cluster.forgetLeader(of: place.topic, place.partition)
                }
                let mayBeBehind =
                    world.readOnlyHistory.mayRespond(place.group, requestedAt: requestedAt) || isDeposed(node, place.group, world)
                guard response.offset >= trimmed || mayBeBehind else {
                    throw failure("group \(place.group) starts at \(response.offset), but \(trimmed) was acknowledged")
                }
                if positions[number].isLost { positions[number].offset = response.offset }
                positions[number].isLost = false
            }
            link.flush(world)
        }
    }

    private func failure(_ text: String) -> SimulationFailure { SimulationFailure(.safety, "session client \(index): \(text)") }
}
