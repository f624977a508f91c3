import Environment
import PeerCalls

/// Decides whether a peer can tell how complete a copied data directory is.
///
/// A peer can if it remembers the copy's last active run, or a later one. A peer that is an unconfirmed copy itself reports no memory.
struct CopyConfirmation {
    enum Verdict {
        /// This peer's memory either confirms the directory's history, or proves a loss.
        case witnessed(by: NodeID)
        case unconfirmed
    }

    /// How long the other peers have to connect, once the node could serve without them.
    private static let patience: Duration = .seconds(5)

    private let own: VoterID
    private let lastActiveRun: UInt64
    /// The known peers that have not reported yet.
    private var awaited: Set<NodeID>
    /// When the directory counts as unconfirmed. Nil while the node is alone, because it cannot serve anyway.
    private(set) var deadline: Instant?

    init(of own: VoterID, _ ledger: HistoryLedger) {
        self.own = own
        lastActiveRun = ledger.lastActiveRun
        awaited = Set(ledger.peers.map(\.voter.node))
    }

    mutating func startDeadline(at now: Instant) { deadline = deadline ?? now + Self.patience }

    /// - Returns: nil while another peer may still confirm the directory.
    mutating func receive(_ remembered: JournalWitness?, from peer: NodeID, at now: Instant) -> Verdict? {
        if let remembered, remembered.voter == own, remembered.run >= lastActiveRun { return .witnessed(by: peer) }
        startDeadline(at: now)
        return awaited.remove(peer) != nil && awaited.isEmpty ? .unconfirmed : nil
    }
}
