import Environment
import PeerCalls

/// Decides whether the peers can tell how complete a copied data directory is.
///
/// A witness is a peer that remembers the copy's last active run, or a later one. A peer that is an unconfirmed copy itself reports no
/// memory. One witness suffices if it proves a loss, or has been running since the copy last heard from it. Any other may have been down
/// while the copy's successor wrote, so such witnesses must be too many for a majority to have worked without them.
struct CopyConfirmation {
    enum Verdict {
        /// This peer's memory either confirms the directory's history, or proves a loss.
        case witnessed(by: NodeID)
        case unconfirmed
    }

    /// How long the other peers have to connect, once the node could serve without them.
    private static let patience: Duration = .seconds(5)

    private let own: VoterID
    /// As the copy had it.
    private let ledger: HistoryLedger
    /// The known peers that have not reported yet.
    private var awaited: Set<NodeID>
    private var witnesses: Set<NodeID> = []
    /// When the directory counts as unconfirmed. Nil while the node is alone, because it cannot serve anyway.
    private(set) var deadline: Instant?

    init(of own: VoterID, _ ledger: HistoryLedger) {
        self.own = own
        self.ledger = ledger
        awaited = Set(ledger.peers.map(\.voter.node))
    }

    mutating func startDeadline(at now: Instant) { deadline = deadline ?? now + Self.patience }

    /// - Parameter flush: where the journal ends now.
    /// - Returns: nil while another peer may still confirm the directory.
    mutating func receive(_ report: HistoryReport, from peer: NodeID, flush: UInt64, at now: Instant) -> Verdict? {
        if let remembered = report.remembered, remembered.voter == own, remembered.run >= ledger.lastActiveRun {
            witnesses.insert(peer)
            let hasKeptRunning = report.own != nil && report.own?.run == ledger.witness(of: peer)?.run
            let isInEveryMajority = witnesses.count * 2 >= ledger.peers.count + 1
            if hasKeptRunning || isInEveryMajority || !ledger.covers(remembered, flush: flush) { return .witnessed(by: peer) }
        }
        startDeadline(at: now)
        return awaited.remove(peer) != nil && awaited.isEmpty ? .unconfirmed : nil
    }
}
