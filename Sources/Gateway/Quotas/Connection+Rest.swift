import Environment

extension Connection {
    /// Starts no further request until then: the client is beyond a quota.
    func rest(until end: Instant) { restsUntil = max(restsUntil ?? end, end) }

    /// Ends the throttling earlier, because a quota was raised or removed.
    func shortenRest(to end: Instant) { restsUntil = restsUntil.map { min($0, end) } }

    func endRest(at now: Instant) {
        guard let end = restsUntil, now >= end else { return }
        restsUntil = nil
        resumeIfRelieved()
    }
}
