import Environment

/// Limits the requests that a core starts between two turns, so that clients cannot delay Raft's heartbeats or each other. Confined to its
/// core.
///
/// Newly read requests have one budget, and the connections that resume share another, so neither kind can starve the other. A connection
/// that exceeds its part pauses, and resumes after those that already wait.
struct TurnBudget {
    /// The size of each budget. This many small requests take a few milliseconds.
    static let requestsMax = 512
    /// No further connection resumes in a turn after this long, because some requests cost far more than others.
    static let resumingMax = Duration.milliseconds(5)

    private var left = Self.requestsMax

    /// A connection may start one request even then, so a client that sends one at a time never waits for those that pipeline.
    var isSpent: Bool { left <= 0 }

    mutating func charge() { left -= 1 }

    /// Sets the budget for one of the connections that resume in this turn.
    mutating func beginResuming(oneOf count: Int) { left = Self.requestsMax / count }

    /// Sets the budget for the requests that are read before the next turn.
    mutating func beginReading() { left = Self.requestsMax }
}
