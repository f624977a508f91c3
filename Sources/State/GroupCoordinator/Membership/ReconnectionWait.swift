import Environment

/// A group's wait, beyond the session timeouts, for members that have lost their coordinator.
///
/// While no member has reconnected, waiting costs nothing, because nobody could take over the partitions of a dead member. The first member
/// to reconnect decides how the wait goes on:
/// - If it is prompt, living members can evidently find the new coordinator. The wait is cut to one session timeout from then.
/// - If it is late, it had to wait for a request to the unresponsive node to time out. Java and kafka-python often ask that node a second
///   time, so other living members can be another 30 s behind. The wait keeps its full length.
struct ReconnectionWait {
    /// Until then a reconnection counts as prompt.
    let promptUntil: Instant

    init(since: Instant, _ limits: GroupLimits) { promptUntil = since + Self.promptTime(limits) }

    /// Shorter than the usual request timeout, and long enough for Sarama. Its members with nothing to commit retry a dead node for as long
    /// as Metadata lists it, which can be 9 s of a session of 10 s.
    static func promptTime(_ limits: GroupLimits) -> Duration { limits.unheardMin / 3 }

    func isEnded(byFirstReconnectionAt now: Instant) -> Bool { now < promptUntil }
}
