import Environment
import PeerCalls
import Replication

/// Asks all cores and all nodes for clients that lost the connection over which they spoke for members. That one alone may have been dropped on the way, by a
/// proxy or an address translation that found it idle. A process that dies loses those over which it reads in the same moment, wherever they lead, and who lives
/// connects again to go on reading. Confined to its core.
final class ClientSearch {
    private var found: [ClientTrace]
    private var open: Int
    private var giveUp: [() -> Void] = []
    private let done: ([ClientTrace]) -> Void

    /// How long other nodes' answers are waited for. Who does not answer knows of nobody.
    private static let patience: Duration = .milliseconds(300)

    private init(_ count: Int, open: Int, _ done: @escaping ([ClientTrace]) -> Void) {
        found = Array(repeating: ClientTrace(), count: count)
        (self.open, self.done) = (open, done)
    }

    /// Calls `done` with what is known of each, in the order asked.
    static func begin(_ clients: [LostClient], on core: GatewayCore, _ done: @escaping ([ClientTrace]) -> Void) {
        let nodes = core.shared.nodes.living.filter { $0 != core.shared.node }
        let search = ClientSearch(clients.count, open: core.shared.inboxes.count + nodes.count, done)
        for index in core.shared.inboxes.indices {
            core.on(index, { core, done in done(core.traces(of: clients)) }, done: { search.heard($0) })
        }
        guard !nodes.isEmpty else { return }
        for node in nodes {
            let call = ClientTracesCall(clients: clients)
            search.giveUp.append(core.ask({ core.shared.peerClient.send(call, to: node, done: $0) }) { search.heard($0 ?? []) })
        }
        let timer = core.setTimer(at: core.now + patience) { search.end() }
        search.giveUp.append { [unowned core] in core.cancelTimer(timer) }
    }

    private func heard(_ traces: [ClientTrace]) {
        for (position, trace) in zip(found.indices, traces) {
            found[position].hasLostOthers = found[position].hasLostOthers || trace.hasLostOthers
            found[position].isBack = found[position].isBack || trace.isBack
        }
        open -= 1
        if open == 0 { end() }
    }

    private func end() {
        open = 0
        for question in giveUp { question() }
        giveUp = []
        done(found)
    }
}
