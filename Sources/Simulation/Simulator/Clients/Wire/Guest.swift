import Authorization
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// A client that is subject to a ``RuleKeeper``'s rules. It probes whether one node applies the latest rules.
final class Guest: SimulatedClient {
    /// The authorizer settings of every node in a run with guests. All other clients are anonymous super users.
    static let authorization: Authorizer.Settings = {
        var settings = Authorizer.Settings()
        settings.superUsers = [Name("\(Principal.anonymous)")]
        return settings
    }()

    private let index: Int
    private let node: Int
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private let rules: any KeptRules
    private var isRequesting = false
    private var finishing = false

    init(index: Int, of rules: any KeptRules, node: Int, nodes: Int, random: SeededRandom) {
        self.index = index
        self.rules = rules
        self.node = node
        self.random = random
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    var principal: Principal { rules.guest }
    var isIdle: Bool { !isRequesting }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...50_000_000, using: &random)) }
        cluster.step(world, mayHangUp: !finishing)
        guard !finishing, !isRequesting, let latest = rules.history.latest, let link = cluster.link(to: node, world) else { return }
        let rule = Int.random(in: max(0, latest - 1)...latest, using: &random)
        let node = link.peer?.node ?? node
        guard rules.history.probedNodes.insert(node).inserted else { return }
        isRequesting = true
        if world.profile.hasSingleAddress, principal != .anonymous { probeForwardedPrincipal(link, world) }
        rules.attempt(rule, link, world) { [unowned self] (counts, world) throws(SimulationFailure) in
            isRequesting = false
            rules.history.probedNodes.remove(node)
            guard let counts else { return }
            if try rules.history.told(rule, counts: counts, by: node) { world.saw(.ruleTakenBack) }
        }
        link.flush(world)
    }

    /// No rule lets a guest describe the first topic, so its leader must deny that whichever node has forwarded the request.
    private func probeForwardedPrincipal(_ link: ClientLink, _ world: SimulatedWorld) {
        guard let place = world.places.first else { return }
        let partition = ListOffsetsRequest.ListOffsetsPartition.with {
            $0.partitionIndex = place.partition
            $0.timestamp = -2
        }
        let topic = ListOffsetsRequest.ListOffsetsTopic(name: place.topic, partitions: [partition])
        link.ask(
            ListOffsetsRequest.with {
                $0.replicaId = -1
                $0.topics = [topic]
            }, 1...8, world
        ) {
            (response, _) throws(SimulationFailure) in
            guard let code = response?.topics.first?.partitions.first?.errorCode else { return }
            if code != .topicAuthorizationFailed, code != .notLeaderOrFollower {
                throw SimulationFailure(.safety, "a guest without permission gets \(code) for the offsets of \(place.topic)")
            }
        }
    }
}
