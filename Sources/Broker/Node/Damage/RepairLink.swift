import Environment
import PeerCalls
import Replication
import Storage

/// Sends one core's repair requests to other nodes, and gives each a response, if need be after a timeout.
final class RepairLink: RepairPeers {
    private struct Pending {
        var deadline: Instant
        /// Cancels the call; nil if the request was not sent.
        var cancel: (@Sendable () -> Void)?
        var done: (RepairResponse) -> Void
    }

    private let node: Node
    private let core: Int
    private var pending: [UInt64: Pending] = [:]
    private var nextID: UInt64 = 0

    init(_ node: Node, core: Int) {
        self.node = node
        self.core = core
    }

    func send(_ request: RepairRequest, of group: RaftGroupID, to peer: NodeID, done: @escaping (RepairResponse) -> Void) {
        nextID += 1
        let id = nextID
        let inbox = node.inboxes[core]
        let now = node.environment.clock.now
        pending[id] = Pending(deadline: now, done: done)
        node.environment.cores.wake(core: core)
        guard node.nodes.living.contains(peer) else { return }
        pending[id]?.deadline = now + node.configuration.limits.snapshots.answerMax * 4
        // An older release responds with something that cannot be decoded.
        pending[id]?.cancel = node.peerClient.send(RepairCall(group: group, request: request), to: peer) { response in
            inbox.post { $0.selfRepair.link.pending.removeValue(forKey: id)?.done(response ?? .unavailable) }
        }
    }

    /// Ends the requests that have timed out.
    /// - Returns: the next deadline.
    func turn(at now: Instant) -> Instant? {
        guard !pending.isEmpty else { return nil }
        for id in pending.filter({ $0.value.deadline <= now }).keys.sorted() {
            guard let request = pending.removeValue(forKey: id) else { continue }
            request.cancel?()
            request.done(.unavailable)
        }
        return pending.values.map(\.deadline).min()
    }
}
