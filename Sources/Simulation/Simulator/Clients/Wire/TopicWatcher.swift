import Environment
import KafkaMessages
import KafkaProtocol

/// Repeatedly sends one node CreateTopics with `validate_only`, for topics that other clients create and delete. Only the controller may
/// report whether the topic exists, and its response must be current.
///
/// ``TopicHistory`` checks the responses. The watcher stays with its node across elections, so that a controller that was deposed while
/// isolated or paused has a client to give stale responses to.
final class TopicWatcher: SimulatedClient {
    private let index: Int
    private let node: Int
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private var isRequesting = false
    private var finishing = false

    init(index: Int, node: Int, nodes: Int, random: SeededRandom) {
        self.index = index
        self.node = node
        self.random = random
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        let pause = max(1, world.profile.traffic.adminPause.nanosecondsSaturating)
        defer { world.wake(index, after: Int64.random(in: 1...pause, using: &random)) }
        cluster.step(world, mayHangUp: !finishing)
        guard !finishing, !isRequesting, let name = world.topicHistory.names.randomElement(using: &random),
            let link = cluster.link(to: node, world)
        else { return }
        ask(name, link, world)
    }

    private func ask(_ name: String, _ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        let invoked = world.queue.now
        let topic = CreateTopicsRequest.CreatableTopic.with {
            $0.name = name
            $0.numPartitions = 1
            $0.replicationFactor = Int16(world.profile.nodes)
        }
        let request = CreateTopicsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 2000
            $0.validateOnly = true
        }
        link.ask(request, 1...7, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let code = response?.topics.first?.errorCode else { return }
            switch code {
            case .none, .topicAlreadyExists:
                try world.topicHistory.told(name, exists: code == .topicAlreadyExists, by: node, invoked: invoked)
            case .notController, .requestTimedOut, .kafkaStorageError: break
            default: throw SimulationFailure(.safety, "topic \(name): node \(node) says that it could not be made: \(code)")
            }
        }
        link.flush(world)
    }
}
