import Environment
import KafkaMessages
import KafkaProtocol

/// Commits and fetches the offsets of a group without members. Several of these clients share the group's partitions.
///
/// Checks that the offsets are linearizable (``GroupHistory``).
final class OffsetCommitter: SimulatedClient {
    private let index: Int
    private var random: SeededRandom
    private let links: GroupLinks
    private let history: GroupHistory
    private var operationsLeft: Int
    private let pause: Int64
    private var isRequesting = false
    private var finishing = false

    /// The probability of looking up the coordinator again without having received an error.
    private static let forgettingChance = 0.1

    init(index: Int, history: GroupHistory, traffic: GroupTraffic, nodes: Int, random: SeededRandom) {
        self.index = index
        self.random = random
        self.history = history
        operationsLeft = traffic.operationsMax
        pause = max(1, traffic.committerPause.nanosecondsSaturating)
        links = GroupLinks(client: index, group: history.name, nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { links.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...pause, using: &random)) }
        links.step(world, mayHangUp: !finishing)
        if !isRequesting, random.chance(Self.forgettingChance) { links.forgetCoordinator() }
        guard !finishing, !isRequesting, operationsLeft > 0, let link = links.toCoordinator(world) else { return }
        operationsLeft -= 1
        isRequesting = true
        if random.chance(0.5) {
            commit(link, world)
        } else {
            OffsetFetch(history: history).ask(link, using: &random, world) { [unowned self] code in settle(code) }
        }
        link.flush(world)
    }

    private func commit(_ link: ClientLink, _ world: SimulatedWorld) {
        let all = Array(history.places.indices)
        let chosen = random.chance(0.3) ? all : Array(all.shuffled(using: &random).prefix(1))
        let commit = history.beginCommit(chosen, generation: -1, member: "", at: world.queue.now)
        link.ask(history.request(commit), 0...9, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard let response else { return settle(.requestTimedOut) }
            let codes = response.topics.flatMap(\.partitions).map(\.errorCode)
            guard codes.count == chosen.count, let code = codes.first else {
                throw history.failure("\(chosen.count) offsets were committed, \(codes.count) are answered")
            }
            // A node rejects only the partitions that it does not know yet. With mixed error codes, treat the commit's result as unknown.
            if codes.allSatisfy({ $0 == code }) { try history.answered(commit, code, at: world.queue.now) }
            if code == .none { world.saw(.offsetCommitted) }
            settle(code)
        }
    }

    private func settle(_ code: ErrorCode) {
        isRequesting = false
        if code.isOfCoordinator { links.forgetCoordinator() }
    }
}
