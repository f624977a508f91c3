import Environment

/// The reconnect policy: redial immediately after a connection that lasted a while, and otherwise back off exponentially.
struct Redial {
    private enum State {
        case ready, underway, pausing
    }

    /// A connection that ends sooner than this counts as a failed attempt.
    private static let brief: Duration = .seconds(1)

    private var state = State.ready
    private var pause: RetryPause
    private var began = Instant.origin

    init(_ limits: PeerLimits) { pause = RetryPause(min(limits.retryMin, limits.retryMax)...limits.retryMax) }

    /// Begins an attempt. Returns false if an attempt or a backoff is in progress.
    mutating func begin() -> Bool {
        guard state == .ready else { return false }
        state = .underway
        return true
    }

    /// The attempt has led to a connection.
    mutating func succeeded() { state = .ready }

    /// Records that the attempt failed, or that its connection was not used.
    ///
    /// - Returns: the backoff before the next attempt. It has jitter, so that nodes that failed together do not retry together.
    mutating func failed(using random: inout SeededRandom) -> Duration {
        state = .pausing
        return pause.failed() * Double.random(in: 0.5...1, using: &random)
    }

    /// The pause is over.
    mutating func due() { if state == .pausing { state = .ready } }

    /// Records when a connection was put into use, whichever node dialled it.
    mutating func began(at now: Instant) { began = now }

    /// The connection in use has ended.
    ///
    /// - Returns: the pause before the next attempt if there must be one.
    mutating func ended(at now: Instant, using random: inout SeededRandom) -> Duration? {
        if now - began < Self.brief { return state == .ready ? failed(using: &random) : nil }
        pause.reset()
        due()
        return nil
    }
}
