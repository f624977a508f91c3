import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Fetches all partitions of all topics in sessions, one with each node: names only what changed and is told only what is news. Partitions come
/// and go, and are read from anew.
///
/// What holds: it sees every record of a partition once and in order, and a session does not keep from it what it has not seen.
final class SessionConsumer: SimulatedClient {
    private struct Position {
        var place: PartitionPlace
        var offset: Int64 = 0
        var highWatermark: Int64 = 0
        var bytesMax: Int32 = 1 << 20
        var isWanted = true
        /// Asks for the start of the log.
        var isLost = false
        /// Answers in a row without records, though there were some to read.
        var vainAnswers = 0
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

    /// It has read everything.
    var isIdle: Bool { isCaughtUp }
    var answers: Int { cluster.answers }

    func finish() {
        finishing = true
        for number in positions.indices {
            positions[number].isWanted = true
            // One batch an answer would take the rest of its life.
            positions[number].bytesMax = 1 << 20
        }
    }

    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...50_000_000, using: &random)) }
        isCaughtUp = finishing && positions.allSatisfy { $0.offset >= world.model($0.place.group).acknowledgedEnd }
        cluster.step(world, mayHangUp: !finishing)
        if !finishing { turnAway() }
        for node in sessions.indices where !sessions[node].isAsking { fetch(from: node, world) }
        findStarts(world)
    }

    /// Wants other partitions, less of them, or what it has read once more.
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
            return Asked(
                number: wanted.number, offset: wanted.told.offset, hasMore: model.acknowledgedEnd > wanted.told.offset,
                trimmed: model.trimmed, askedAt: world.queue.now)
        }
        let peer = link.peer
        link.ask(request, sessions[node].versions, world) { [unowned self] (answer, world) throws(SimulationFailure) in
            sessions[node].isAsking = false
            guard let answer else { return sessions[node].reset(usesIDs: Bool.random(using: &random)) }
            try received(answer, of: node, asked, isFull: isFull, peer, world)
        }
        link.flush(world)
    }

    private struct Asked {
        var number: Int
        var offset: Int64
        /// Records beyond the offset had been acknowledged.
        var hasMore: Bool
        /// The log start that had been acknowledged.
        var trimmed: Int64
        var askedAt: Int64
    }

    private func received(
        _ answer: FetchResponse, of node: Int, _ asked: [Asked], isFull: Bool, _ peer: NodeKey?, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        switch answer.errorCode {
        case .none: break
        case .fetchSessionIdNotFound where peer != sessions[node].peer:
            world.saw(.sessionLost)
            return sessions[node].reset(usesIDs: sessions[node].usesIDs)
        default: throw failure("node \(node) ends the session \(sessions[node].id) of its own life: \(answer.errorCode)")
        }
        if asked.isEmpty {
            sessions[node].ended()
        } else if isFull {
            sessions[node].began(answer.sessionId, with: peer)
        } else {
            sessions[node].continued()
        }
        var named: Set<Int> = []
        for topic in answer.responses {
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
        _ answer: FetchResponse.PartitionData, of node: Int, _ asked: Asked, isFull: Bool, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        let place = positions[asked.number].place
        let model = world.model(place.group)
        switch answer.errorCode {
        case .none: break
        case .offsetOutOfRange:
            guard model.mayHaveTrimmed(beyond: asked.offset) else {
                throw failure("\(asked.offset) of group \(place.group) is out of range")
            }
            if positions[asked.number].offset == asked.offset { positions[asked.number].isLost = true }
            return
        case .notLeaderOrFollower, .fencedLeaderEpoch, .unknownLeaderEpoch, .unknownTopicOrPartition, .unknownTopicId:
            positions[asked.number].vainAnswers = 0
            return cluster.forgetLeader(of: place.topic, place.partition)
        // The archive is away.
        case .kafkaStorageError where world.profile.traffic.isArchived: return
        case .kafkaStorageError where world.bitRot != nil:
            positions[asked.number].vainAnswers = 0
            return cluster.forgetLeader(of: place.topic, place.partition)
        default: throw failure("reading group \(place.group) from \(asked.offset) is answered \(answer.errorCode)")
        }
        let lacksMajority = world.caretaking.mayAnswer(place.group, askedAt: asked.askedAt)
        let mayBeBehind = lacksMajority || isDeposed(node, place.group, world)
        guard answer.highWatermark >= positions[asked.number].highWatermark || mayBeBehind else {
            throw failure(
                "group \(place.group) had the high watermark \(positions[asked.number].highWatermark), now \(answer.highWatermark)")
        }
        positions[asked.number].highWatermark = max(positions[asked.number].highWatermark, answer.highWatermark)
        guard answer.logStartOffset >= asked.trimmed || mayBeBehind else {
            throw failure("group \(place.group) starts at \(answer.logStartOffset), but \(asked.trimmed) was acknowledged")
        }
        guard let records = answer.records?.buffer, records.readableBytes > 0 else { return try vain(asked, world) }
        if lacksMajority { world.saw(.recordsWithoutMajority) }
        let end = try model.read(records, from: asked.offset, below: answer.highWatermark)
        positions[asked.number].vainAnswers = 0
        world.saw(isFull ? .recordsOfFullFetch : .recordsOfIncrementalFetch)
        if positions[asked.number].offset == asked.offset { positions[asked.number].offset = end }
    }

    /// Committed records are immutable: a node that stood still while another came to lead may go on to serve what it has.
    private func isDeposed(_ node: Int, _ group: RaftGroupID, _ world: SimulatedWorld) -> Bool {
        world.committed(group).isDeposed(NodeID(Int32(node + 1)))
    }

    /// An answer's bytes go to one partition first and to another the next time: none waits for more answers than there are partitions.
    private func vain(_ asked: Asked, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard asked.hasMore, !world.caretaking.mayAnswer(positions[asked.number].place.group, askedAt: asked.askedAt) else { return }
        // Records that stand in the archive alone come when the store gives them.
        if world.replicas(of: positions[asked.number].place.group).contains(where: { asked.offset < $0.inspector.localStart }) { return }
        positions[asked.number].vainAnswers += 1
        guard positions[asked.number].vainAnswers > 20 + 4 * positions.count else { return }
        throw failure("the session keeps back what group \(positions[asked.number].place.group) has at \(asked.offset)")
    }

    // MARK: - The log's start

    private func findStarts(_ world: SimulatedWorld) {
        for number in positions.indices where positions[number].isLost {
            let place = positions[number].place
            guard let node = cluster.leader(of: place.topic, place.partition)?.node, let link = cluster.link(to: node, world),
                link.openCount < 5
            else { continue }
            let (trimmed, askedAt) = (world.model(place.group).trimmed, world.queue.now)
            let partition = ListOffsetsRequest.ListOffsetsPartition.with { ($0.partitionIndex, $0.timestamp) = (place.partition, -2) }
            let topic = ListOffsetsRequest.ListOffsetsTopic.with { ($0.name, $0.partitions) = (place.topic, [partition]) }
            let request = ListOffsetsRequest.with { ($0.replicaId, $0.topics) = (-1, [topic]) }
            link.ask(request, 1...8, world) { [unowned self] (answer, world) throws(SimulationFailure) in
                guard let answer = answer?.topics.first?.partitions.first, answer.errorCode == .none else {
                    return cluster.forgetLeader(of: place.topic, place.partition)
                }
                let mayBeBehind = world.caretaking.mayAnswer(place.group, askedAt: askedAt) || isDeposed(node, place.group, world)
                guard answer.offset >= trimmed || mayBeBehind else {
                    throw failure("group \(place.group) starts at \(answer.offset), but \(trimmed) was acknowledged")
                }
                if positions[number].isLost { positions[number].offset = answer.offset }
                positions[number].isLost = false
            }
            link.flush(world)
        }
    }

    private func failure(_ text: String) -> SimulationFailure { SimulationFailure(.safety, "session client \(index): \(text)") }
}
