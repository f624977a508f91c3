import Environment
import KafkaProtocol

/// An admin client that repeatedly creates a rule for guests and deletes it a little later.
final class RuleKeeper: SimulatedClient {
    private let index: Int
    private let nodes: Int
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private let rules: any KeptRules
    private var isMade = false
    private var isRequesting = false
    private var finishing = false

    private static let pause: Int64 = 300_000_000

    init(index: Int, of rules: any KeptRules, nodes: Int, random: SeededRandom) {
        self.index = index
        self.rules = rules
        self.nodes = nodes
        self.random = random
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...Self.pause, using: &random)) }
        cluster.step(world, mayHangUp: !finishing)
        guard !finishing, !isRequesting, let link = cluster.link(to: Int.random(in: 0..<nodes, using: &random), world) else { return }
        isRequesting = true
        let isMaking = !isMade
        if isMaking { rules.history.begins() }
        guard let rule = rules.history.latest else { return }
        let settle = { [unowned self] (code: ErrorCode?, _: SimulatedWorld) throws(SimulationFailure) in
            isRequesting = false
            // The request may have taken effect, or may still do so. Move on to a new rule.
            if code != ErrorCode.none { rules.history.losesTrack() }
            isMade = isMaking && code == ErrorCode.none
        }
        if isMaking { rules.make(rule, link, world, done: settle) } else { rules.takeBack(rule, link, world, done: settle) }
        link.flush(world)
    }
}
