import Environment
import Replication
import Synchronization

/// Keeps a peer's Raft messages from a node that has just started, until the two have exchanged a ``HistoryReport``. Thread-safe.
///
/// The node therefore forms no majority with a peer that could prove its data directory outdated.
final class PeerGate: Sendable {
    private struct State {
        let isEnabled: Bool
        var cleared: Set<NodeID> = []
        /// While any of these is not cleared, all peers are held back: it may be the only one that knows.
        var awaited: Set<NodeID>
        var hasStoppedWaiting = false
        /// If the gate is not enabled: the peers that have sent a handshake. It applies to them nevertheless.
        var reporting: Set<NodeID> = []
        var held: [(peer: NodeID, frame: PeerFrame)] = []

        func isOpen(to peer: NodeID) -> Bool { awaited.isEmpty && (cleared.contains(peer) || !isEnabled && !reporting.contains(peer)) }
    }

    /// Further frames are dropped, as are those with records. Raft sends them again.
    private static let heldMax = 256

    /// False if the node had no witnesses when it started: it is new or alone, or its data is from before release 0.4.0.
    let isEnabled: Bool
    private let state: Mutex<State>

    init(_ ledger: HistoryLedger) {
        isEnabled = ledger.isWitnessed
        state = Mutex(State(isEnabled: isEnabled, awaited: isEnabled ? Set(ledger.peers.map(\.voter.node)) : []))
    }

    func admits(_ frame: PeerFrame, from peer: NodeID) -> Bool {
        state.withLock { state in
            if state.isOpen(to: peer) { return true }
            if frame.lane == .control, state.held.count < Self.heldMax { state.held.append((peer, frame)) }
            return false
        }
    }

    /// Records a peer's handshake.
    func expectReport(from peer: NodeID) {
        guard !isEnabled else { return }
        state.withLock { state in
            state.reporting.insert(peer)
            if state.cleared.isEmpty, !state.hasStoppedWaiting { state.awaited.insert(peer) }
        }
    }

    /// Whether this node's data directory, or a handshake, shows that it has peers.
    var expectsReports: Bool { isEnabled || state.withLock { !$0.reporting.isEmpty || !$0.awaited.isEmpty } }

    func expectsReport(from peer: NodeID) -> Bool { isEnabled || state.withLock { $0.reporting.contains(peer) } }

    var isOpenToAny: Bool { state.withLock { $0.awaited.isEmpty && !$0.cleared.isEmpty } }

    func hasCleared(_ peer: NodeID) -> Bool { state.withLock { $0.cleared.contains(peer) } }

    /// - Parameter peer: nil stops waiting for the peers that have not reported.
    /// - Returns: the held frames that may now be delivered.
    func clear(_ peer: NodeID?) -> [(peer: NodeID, frame: PeerFrame)] {
        state.withLock { state in
            if let peer { state.cleared.insert(peer) } else { state.hasStoppedWaiting = true }
            state.awaited = peer == nil ? [] : state.awaited.subtracting(state.cleared)
            let due = state.held.filter { state.isOpen(to: $0.peer) }
            state.held = state.held.filter { !state.isOpen(to: $0.peer) }
            return due
        }
    }
}
