import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Replication

/// Commits an offset, replaces its topic with a new one of the same name, and repeats. The offset must last exactly as long as its topic.
///
/// It names topics by id, so that neither a late request nor a node with old metadata can excuse a wrong offset.
final class TopicRecreator: SimulatedClient {
    private enum Step {
        case replace
        case commit
        case fetch(expected: Int64)
    }

    private static let topic = "recreated"
    private static let roundsMax: Int64 = 6

    private let index: Int
    private var random: SeededRandom
    private let links: GroupLinks
    private var next = Step.replace
    private var round: Int64 = 0
    /// Nil before the first topic.
    private var topicID: KafkaUUID?
    private var isRequesting = false
    private var finishing = false

    init(index: Int, nodes: Int, random: SeededRandom) {
        self.index = index
        self.random = random
        links = GroupLinks(client: index, group: "recreators", nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { links.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func step(_ world: SimulatedWorld) {
        guard isRequesting || (!finishing && round <= Self.roundsMax) else { return }
        world.wake(index, after: Int64.random(in: 1...300_000_000, using: &random))
        links.step(world, mayHangUp: false)
        guard !isRequesting, !finishing else { return }
        switch next {
        case .replace: replace(world)
        case .commit: commit(world)
        case .fetch(let expected): fetch(expecting: expected, world)
        }
    }

    private func replace(_ world: SimulatedWorld) {
        let committed = world.committed(.metadata).metadata
        guard committed.isFormed else { return }
        if let id = committed.topics[Self.topic]?.id, id != topicID {
            topicID = id
            round += 1
            next = .fetch(expected: -1)
            return
        }
        let name = Self.topic
        let old = topicID
        let new = KafkaUUID.random(using: &random)
        let replicas = world.nodes.map(\.configuration.id)
        for gateway in world.nodes.compactMap({ $0.alive?.node.gateway }) {
            gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                guard let controller = core.controller, controller.isLeading else { return }
                controller.perform(
                    { image in
                        if let id = image.topics[name]?.id { return MetadataDecision(id == old ? [.deleteTopic(id: id)] : [], ()) }
                        let partitions = [PartitionRecord(group: image.nextGroup, replicas: replicas)]
                        return MetadataDecision([.createTopic(TopicRecord(name: name, id: new, partitions: partitions, configs: [:]))], ())
                    }, done: { _ in })
            }
        }
    }

    private func commit(_ world: SimulatedWorld) {
        guard let topicID, let link = links.toCoordinator(world) else { return }
        var request = OffsetCommitRequest()
        request.groupId = links.group
        request.topics = [.init(topicId: topicID, partitions: [.with { $0.committedOffset = round }])]
        isRequesting = true
        link.ask(request, 10...10, world) { [unowned self] (response, _) throws(SimulationFailure) in
            if try succeeded(response?.topics.first?.partitions.first?.errorCode) { next = .fetch(expected: round) }
        }
        link.flush(world)
    }

    private func fetch(expecting expected: Int64, _ world: SimulatedWorld) {
        guard let topicID, let link = links.toCoordinator(world) else { return }
        var group = OffsetFetchRequest.OffsetFetchRequestGroup()
        group.groupId = links.group
        group.topics = [
            .with {
                $0.topicId = topicID
                $0.partitionIndexes = [0]
            }
        ]
        isRequesting = true
        link.ask(OffsetFetchRequest.with { $0.groups = [group] }, 10...10, world) {
            [unowned self] (response, world) throws(SimulationFailure) in
            let partition = response?.groups.first?.topics.first?.partitions.first
            guard try succeeded(partition?.errorCode ?? response?.groups.first?.errorCode) else { return }
            guard partition?.committedOffset == expected else {
                throw SimulationFailure(.safety, "topic \(Self.topic) has offset \(partition?.committedOffset ?? -1), not \(expected)")
            }
            if expected < 0, round > 1 { world.saw(.offsetEndedWithTopic) }
            next = expected < 0 ? .commit : .replace
        }
        link.flush(world)
    }

    /// - Parameter code: nil without a response.
    private func succeeded(_ code: ErrorCode?) throws(SimulationFailure) -> Bool {
        isRequesting = false
        let code = code ?? .requestTimedOut
        if code.isNone { return true }
        guard code.isOfCoordinator || code == .unknownTopicId else { throw SimulationFailure(.safety, "client \(index) gets \(code)") }
        links.forgetCoordinator()
        return false
    }
}
