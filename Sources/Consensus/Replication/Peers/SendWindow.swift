import Environment

/// The bytes of partition entries that one core may have on their way to one peer. Pure.
///
/// The peer confirms bytes when it receives them, so the window depends on the link and not on any disk. It holds a minimum, and what the
/// link has delivered in the last `horizon`. It therefore grows until the link's queue is about that long.
struct SendWindow {
    private let sizes: ClosedRange<Int>
    /// The bytes sent so far. An echo request carries this position, and its response confirms it.
    private(set) var sent = 0
    private var confirmed = 0
    private var requested = 0
    /// The positions that were confirmed before each recent confirmation, oldest first.
    private var history: [(at: Instant, confirmed: Int)] = []

    init(sizes: ClosedRange<Int>) { self.sizes = sizes }

    var size: Int { min(sizes.upperBound, sizes.lowerBound + confirmed - (history.first?.confirmed ?? confirmed)) }
    var isOpen: Bool { sent - confirmed < size }

    mutating func noteSent(_ bytes: Int) { sent += bytes }

    /// - Returns: whether so much was sent since the last request for a confirmation that another is due now.
    mutating func takeRequest() -> Bool {
        guard sent - requested > sizes.lowerBound / 4 else { return false }
        requested = sent
        return true
    }

    /// The connection keeps its order, so all bytes before `position` have arrived or are lost.
    mutating func confirm(_ position: Int, horizon: Duration, at now: Instant) {
        guard position > confirmed, position <= sent else { return }
        history.removeFirst(history.prefix { now - $0.at >= horizon }.count)
        history.append((now, confirmed))
        confirmed = position
    }

    /// Forgets what was on its way when the peer was lost.
    mutating func reset() {
        confirmed = sent
        requested = sent
        history = []
    }
}
