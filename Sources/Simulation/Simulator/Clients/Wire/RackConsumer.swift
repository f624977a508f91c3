import Environment
import KafkaMessages
import KafkaProtocol

/// Fetches all partitions from the preferred read replicas in one rack (KIP-392). Like Kafka's consumers, it returns to the leader after
/// any error.
///
/// Checks that it sees every record once and in order, sees no uncommitted record, and gets OFFSET_OUT_OF_RANGE only for deleted records.
final class RackConsumer: SimulatedClient {
    private struct Position {
        var place: PartitionPlace
        var offset: Int64 = 0
        /// The zero-based index of the preferred read replica; nil to fetch from the leader.
        var replica: Int?
        var isRequesting = false
        /// Whether the offset is out of range, so that the log start offset must be looked up.
        var isLost = false
    }

    private let index: Int
    private let rack: String
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private var positions: [Position]
    private var finishing = false
    private var isCaughtUp = false

    init(index: Int, rack: String, places: [PartitionPlace], nodes: Int, random: SeededRandom) {
        self.index = index
        self.rack = rack
        self.random = random
        cluster = ClusterLinks(client: index, topics: places.topicNames, nodes: nodes, random: self.random.fork())
        positions = places.map { Position(place: $0) }
    }

    /// Whether the consumer has read everything.
    var isIdle: Bool { isCaughtUp }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...50_000_000, using: &random)) }
        isCaughtUp = finishing && positions.allSatisfy { $0.offset >= world.model($0.place.group).acknowledgedEnd }
        cluster.step(world, mayHangUp: !finishing)
        // Shuffle: a connection allows only a few requests in flight, so a fixed order would starve the last partitions.
        for number in positions.indices.shuffled(using: &random) where !positions[number].isRequesting {
            // Occasionally let the preferred replica expire, and return to the leader.
            if random.chance(0.01) { positions[number].replica = nil }
            if positions[number].isLost { findStart(number, world) } else { fetch(number, world) }
        }
    }

    // MARK: - Reading

    private func fetch(_ number: Int, _ world: SimulatedWorld) {
        let place = positions[number].place
        let offset = positions[number].offset
        let replica = positions[number].replica
        guard let guess = cluster.leader(of: place.topic, place.partition), let leader = guess.node else { return }
        guard let link = cluster.link(to: replica ?? leader, world), link.openCount < 5 else {
            if random.chance(0.2) { positions[number].replica = nil }
            return
        }
        var partition = FetchRequest.FetchPartition()
        partition.partition = place.partition
        partition.fetchOffset = offset
        partition.currentLeaderEpoch = guess.epoch
        partition.partitionMaxBytes = finishing ? 1 << 20 : Int32.random(in: 0...20_000, using: &random)
        var request = FetchRequest()
        request.topics = [
            .with {
                $0.topic = place.topic
                $0.topicId = place.topicID
                $0.partitions = [partition]
            }
        ]
        request.rackId = rack
        // Responses arrive in order, so a long poll on one partition would delay another that is catching up.
        request.maxWaitMs = finishing ? 0 : Int32.random(in: 0...300, using: &random)
        request.minBytes = 1
        request.maxBytes = 1 << 20
        positions[number].isRequesting = true
        link.ask(request, 11...17, world) { [unowned self] (response, world) throws(SimulationFailure) in
            positions[number].isRequesting = false
            guard let response = response?.responses.first?.partitions.first else { return positions[number].replica = nil }
            try received(response, number, from: replica, world)
        }
        link.flush(world)
    }

    /// - Parameter replica: the node that was fetched from; nil if it was the presumed leader.
    private func received(
        _ response: FetchResponse.PartitionData, _ number: Int, from replica: Int?, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        let place = positions[number].place
        let offset = positions[number].offset
        switch response.errorCode {
        case .none: break
        case .offsetOutOfRange:
            guard world.model(place.group).mayHaveTrimmed(beyond: offset) else {
                throw failure("\(offset) of group \(place.group) is out of range\(replica.map { " on node \($0), which follows" } ?? "")")
            }
            // Like Kafka's clients, reset the offset only if the leader reports this error.
            if replica == nil { positions[number].isLost = true }
            positions[number].replica = nil
            return
        default:
            positions[number].replica = nil
            return cluster.forgetLeader(of: place.topic, place.partition)
        }
        let records = response.records?.buffer
        guard response.preferredReadReplica < 0 else {
            let preferred = Int(response.preferredReadReplica) - 1
            guard records?.readableBytes ?? 0 == 0, world.nodes[preferred].configuration.rack == rack else {
                throw failure("group \(place.group): node \(preferred) is named, which is not in \(rack), or records come with it")
            }
            return positions[number].replica = preferred
        }
        guard let records, records.readableBytes > 0 else { return }
        if let replica, world.committed(place.group).isDeposed(world.nodes[replica].configuration.id) { world.saw(.recordsOfFollower) }
        positions[number].offset = try world.model(place.group).read(records, from: offset, below: response.highWatermark)
    }

    private func findStart(_ number: Int, _ world: SimulatedWorld) {
        let place = positions[number].place
        guard let node = cluster.leader(of: place.topic, place.partition)?.node, let link = cluster.link(to: node, world),
            link.openCount < 5
        else { return }
        let partition = ListOffsetsRequest.ListOffsetsPartition.with {
            $0.partitionIndex = place.partition
            $0.timestamp = -2
        }
        let topic = ListOffsetsRequest.ListOffsetsTopic(name: place.topic, partitions: [partition])
        positions[number].isRequesting = true
        link.ask(
            ListOffsetsRequest.with {
                $0.replicaId = -1
                $0.topics = [topic]
            }, 1...8, world
        ) {
            [unowned self] (response, _) throws(SimulationFailure) in
            positions[number].isRequesting = false
            guard let response = response?.topics.first?.partitions.first, response.errorCode == .none else {
                return cluster.forgetLeader(of: place.topic, place.partition)
            }
            positions[number].offset = max(positions[number].offset, response.offset)
            positions[number].isLost = false
        }
        link.flush(world)
    }

    private func failure(_ text: String) -> SimulationFailure { SimulationFailure(.safety, "rack client \(index): \(text)") }
}
