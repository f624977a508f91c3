public import Environment

/// Compares the bytes that a core's replicas fetch in snapshots with the bytes that their leaders write meanwhile. Confined to its core.
///
/// Each written byte is a credit for one fetched byte, so the node's rate limit never keeps a replica from gaining on its leader.
public final class CatchUpLedger {
    private struct Account {
        var credit = 0
        /// Bytes in the current window.
        var written = 0
        var fetched = 0
    }

    /// Leaders report about once a second.
    public static let window: Duration = .seconds(10)
    /// The backlog must grow in this many consecutive windows, so that a burst of writes is not reported.
    public static let growingWindowsMin = 3

    /// The replicas that keep falling behind, sorted. Empty while the core's backlog as a whole shrinks, because a replica that waits for a
    /// fetch slot catches up when its turn comes.
    public private(set) var fallingBehind: [RaftGroupID] = []
    private var accounts: [RaftGroupID: Account] = [:]
    /// The whole core. Its credit comes from replicas that wait for a fetch slot, and any replica may use it.
    private var core = Account()
    private var growingWindows = 0
    /// The bytes by which the backlog has grown in those windows.
    private var growth = 0
    /// Nil while no leader reports writes.
    private var windowEnd: Instant?
    private let pieceBytes: Int

    init(pieceBytes: Int) { self.pieceBytes = pieceBytes }

    /// Records a leader's report of the bytes that it has written since its previous report.
    /// - Parameter reception: nil if the replica is between two snapshots, or needs none.
    public func noteWritten(_ bytes: UInt32, to group: RaftGroupID, _ reception: SnapshotReception?, at now: Instant) {
        guard reception != nil || accounts[group] != nil else { return }
        let bytes = Int(bytes)
        if windowEnd == nil { windowEnd = now + Self.window }
        accounts[group, default: Account()].written += bytes
        core.written += bytes
        if reception == .queued { core.credit += bytes } else { accounts[group]?.credit += bytes }
    }

    /// Whether the replica's credit covers another piece.
    /// - Parameter pending: the core's requests in flight, whose responses may use the shared credit first.
    func hasCredit(for group: RaftGroupID, besides pending: Int = 0) -> Bool {
        max(0, core.credit - pending * pieceBytes) + (accounts[group]?.credit ?? 0) >= pieceBytes
    }

    /// - Returns: the bytes that no credit covers.
    func noteFetched(_ bytes: Int, of group: RaftGroupID) -> Int {
        guard windowEnd != nil else { return bytes }
        let own = min(bytes, accounts[group]?.credit ?? 0)
        let shared = min(bytes - own, core.credit)
        accounts[group]?.credit -= own
        accounts[group]?.fetched += bytes
        core.credit -= shared
        core.fetched += bytes
        return bytes - own - shared
    }

    /// Ends the current window if it is due.
    /// - Returns: when to call it again; nil if there is no window.
    public func review(at now: Instant) -> Instant? {
        guard let end = windowEnd, end <= now else { return windowEnd }
        let isGrowing = core.written > core.fetched
        growingWindows = isGrowing ? growingWindows + 1 : 0
        growth = isGrowing ? growth + core.written - core.fetched : 0
        // Under a low rate limit, several windows can pass between two rounds of pieces.
        let isProblem = growingWindows >= Self.growingWindowsMin && growth > 4 * pieceBytes
        fallingBehind = isProblem ? accounts.filter { $1.written > $1.fetched }.keys.sorted() : []
        accounts = accounts.filter { $1.written > 0 }.mapValues(carriedOver)
        core = accounts.isEmpty ? Account() : carriedOver(core)
        windowEnd = accounts.isEmpty ? nil : now + Self.window
        return windowEnd
    }

    /// Old credit expires. Otherwise a replica that was held up for an hour would then fetch without any limit.
    private func carriedOver(_ account: Account) -> Account { Account(credit: min(account.credit, max(account.written, pieceBytes))) }
}
