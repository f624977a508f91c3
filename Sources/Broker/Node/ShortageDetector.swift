import Environment
import PeerCalls

/// Decides which nodes cannot write for lack of disk space, inodes or descriptors. It does no I/O.
struct ShortageDetector {
    /// A shortage that the first retry overcomes moves no leadership.
    private static let patience: Duration = .milliseconds(250)
    /// How long a node must be able to write before it leads again.
    private static let recovery: Duration = .seconds(3)
    private static let reportKept: Duration = .seconds(3)
    /// An offline peer may have been removed for good, and every Raft group does extra work while any node counts as sick.
    private static let offlineKept: Duration = .seconds(60)
    /// For how long a node reports that it has recovered. A single report could be lost.
    private static let reportRepeated: Duration = .milliseconds(500)

    private(set) var canWrite = true
    /// Since when the observations contradict `canWrite`.
    private var changedSince: Instant?
    private var reportsUntil = Instant.origin
    /// When each peer last reported that it cannot write, and when it must repeat that.
    private var peers: [NodeID: (heardAt: Instant, due: Instant)] = [:]

    func unwritable(own: NodeID) -> Set<NodeID> { Set(peers.keys).union(canWrite ? [] : [own]) }

    mutating func hear(_ report: FitnessReport, from node: NodeID, at now: Instant) {
        peers[node] = report.canWrite ? nil : (heardAt: now, due: now + Self.reportKept)
    }

    /// - Returns: a report to send to all peers.
    mutating func observe(isShort: Bool, living: [NodeID], at now: Instant) -> FitnessReport? {
        // A peer that is offline cannot repeat its report. It keeps its state across a restart.
        for (node, peer) in peers {
            if !living.contains(node), now - peer.heardAt < Self.offlineKept {
                peers[node] = (heardAt: peer.heardAt, due: now + Self.reportKept)
            } else if now >= peer.due {
                peers[node] = nil
            }
        }
        changedSince = isShort == canWrite ? changedSince ?? now : nil
        if let since = changedSince, now - since >= (canWrite ? Self.patience : Self.recovery) {
            canWrite = !isShort
            changedSince = nil
        }
        if !canWrite { reportsUntil = now + Self.reportRepeated }
        return now < reportsUntil ? FitnessReport(canWrite: canWrite) : nil
    }
}
