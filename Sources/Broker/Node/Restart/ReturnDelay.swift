import Environment

/// Tracks the nodes that have connected too recently to get their leaderships back. Clients may still have such a node's former address in
/// a DNS cache, and would stall until it expires.
struct ReturnDelay {
    private let delay: Duration
    private var waitingSince: [NodeID: Instant] = [:]

    init(_ delay: Duration) { self.delay = delay }

    var isEnabled: Bool { delay > .zero }

    mutating func note(living: [NodeID], at now: Instant) {
        waitingSince = Dictionary(uniqueKeysWithValues: living.map { ($0, waitingSince[$0] ?? now) })
    }

    /// Begins the delay again for a node that has given up a leadership. It may be stopping, with its listeners already closed.
    mutating func restart(for node: NodeID, at now: Instant) { waitingSince[node]? = now }

    func holdsBack(_ node: NodeID, at now: Instant) -> Bool { isEnabled && now - (waitingSince[node] ?? now) < delay }
}
