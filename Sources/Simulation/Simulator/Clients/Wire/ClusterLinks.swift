import Environment
import KafkaMessages
import KafkaProtocol

/// A client's cached cluster metadata and its connections, one per node as in Kafka's clients.
final class ClusterLinks {
    private struct Key: Hashable {
        var topic: String
        var partition: Int32
    }

    private let client: Int
    private var random: SeededRandom
    private let links: [ClientLink]
    /// For each link, the simulated time before which it must not reconnect.
    private var notBefore: [Int64]
    private var leaders: [Key: LeaderGuess] = [:]
    /// The controller, if known.
    private(set) var controller: Int?
    /// The topics to request metadata for.
    var topics: [String]
    private var isRequesting = false
    private var isStale = true
    private var usesOnlyIdleLinks = false
    private var requestedAt: Int64 = -1_000_000_000

    private static let metadataPause: Int64 = 100_000_000
    private static let reconnectPause: Int64 = 50_000_000

    init(client: Int, name: String? = nil, topics: [String], nodes: Int, random: SeededRandom) {
        self.client = client
        self.topics = topics
        self.random = random
        var made: [ClientLink] = []
        for _ in 0..<nodes { made.append(ClientLink(client: client, name: name, random: self.random.fork())) }
        links = made
        notBefore = Array(repeating: 0, count: nodes)
    }

    var answers: Int { links.reduce(0) { $0 + $1.answers } }

    /// When the client last closed a connection; negative if never.
    var hungUpAt: Int64 { links.reduce(-1) { max($0, $1.hungUpAt) } }

    func link(_ connection: UInt64) -> ClientLink? { links.first { $0.leads(connection) } }

    /// The link to a node if it is connected. Otherwise starts connecting and returns nil.
    func link(to node: Int, _ world: SimulatedWorld) -> ClientLink? {
        let link = links[node]
        if link.isClosed, world.queue.now >= notBefore[node] {
            notBefore[node] = world.queue.now + Self.reconnectPause
            link.open(to: node, world)
        }
        return link.peer == nil ? nil : link
    }

    /// Closes all connections, as an exiting process does.
    func hangUp(_ world: SimulatedWorld) { for link in links { link.hangUp(world) } }

    /// The established connections and their nodes.
    var standing: [(node: Int, link: ClientLink)] {
        links.enumerated().compactMap { $0.element.peer == nil ? nil : ($0.offset, $0.element) }
    }

    /// The cached leader of a partition. If there is none, schedules a metadata refresh and returns nil.
    func leader(of topic: String, _ partition: Int32) -> LeaderGuess? {
        guard let guess = leaders[Key(topic: topic, partition: partition)], guess.node != nil else {
            isStale = true
            return nil
        }
        return guess
    }

    /// Call this when the cached node is not the leader or is unreachable.
    func forgetLeader(of topic: String, _ partition: Int32) {
        leaders[Key(topic: topic, partition: partition)]?.node = nil
        isStale = true
    }

    /// Schedules a metadata refresh, and keeps the cached leaders until then. Like the Java client, it avoids nodes that owe a response.
    func refreshThroughIdleLink() {
        isStale = true
        usesOnlyIdleLinks = true
    }

    /// Call this when a node has served a request that only the controller can serve.
    func learnController(_ node: Int) { controller = node }

    func forgetController() {
        controller = nil
        isStale = true
    }

    /// Drops a topic's cached leaders, which belong to an earlier topic with the same name.
    func forgetTopic(_ topic: String) { for key in leaders.keys where key.topic == topic { leaders[key] = nil } }

    /// Closes connections that have timed out, and occasionally a healthy one. Refreshes stale metadata.
    func step(_ world: SimulatedWorld, mayHangUp: Bool) {
        for link in links {
            link.hangUpIfOverdue(world)
            if mayHangUp, link.peer != nil, random.chance(0.003) { link.hangUp(world) }
        }
        guard isStale, !isRequesting, world.queue.now >= requestedAt + Self.metadataPause else { return }
        guard let link = link(to: Int.random(in: 0..<links.count, using: &random), world) else { return }
        if usesOnlyIdleLinks, link.openCount > 0 { return }
        isRequesting = true
        requestedAt = world.queue.now
        let request = MetadataRequest.with {
            $0.topics = topics.map { topic in .with { $0.name = topic } }
            $0.allowAutoTopicCreation = false
        }
        link.ask(request, 7...13, world) { [unowned self] (response, _) throws(SimulationFailure) in
            isRequesting = false
            if let response { learn(response) }
        }
        link.flush(world)
    }

    private func learn(_ response: MetadataResponse) {
        isStale = false
        if response.controllerId > 0 { controller = NodeID(response.controllerId).linkIndex } else { isStale = true }
        for topic in response.topics {
            guard let name = topic.name, topic.errorCode == .none else { continue }
            for known in topic.partitions where known.leaderId > 0 && known.errorCode == .none {
                leaders[Key(topic: name, partition: known.partitionIndex), default: LeaderGuess()]
                    .learn(node: NodeID(known.leaderId), epoch: known.leaderEpoch)
            }
        }
    }
}
