import Environment
import KafkaProtocol

/// Repeatedly fetches the offsets that others commit to a group, always from the same node. Only the coordinator may return them.
///
/// Checks that the offsets are linearizable (``GroupHistory``), including across elections.
final class OffsetReader: SimulatedClient {
    private let index: Int
    private let node: Int
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private let history: GroupHistory
    private var operationsLeft: Int
    private var isRequesting = false
    private var finishing = false

    init(index: Int, node: Int, history: GroupHistory, operationsMax: Int, nodes: Int, random: SeededRandom) {
        self.index = index
        self.node = node
        self.random = random
        self.history = history
        operationsLeft = operationsMax
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        let pause = max(1, world.profile.traffic.groups.committerPause.nanosecondsSaturating)
        defer { world.wake(index, after: Int64.random(in: 1...pause, using: &random)) }
        cluster.step(world, mayHangUp: !finishing)
        guard !finishing, !isRequesting, operationsLeft > 0, let link = cluster.link(to: node, world) else { return }
        operationsLeft -= 1
        isRequesting = true
        OffsetFetch(history: history).ask(link, using: &random, world) { [unowned self] _ in isRequesting = false }
        link.flush(world)
    }
}
