import Environment

/// A group's wait, beyond the session timeouts, for members that have lost their coordinator.
///
/// The wait costs nothing until a member reconnects, because none could take over the partitions of those that died with the coordinator.
/// If one reconnects promptly, the others get one more session timeout. If the first is late, it has waited for a request to the
/// unresponsive node to time out. Java and kafka-python then often ask that node again, so living members can be another 30 s behind, and
/// the wait goes on.
struct ReconnectionWait {
    /// Until then a reconnection counts as prompt.
    let promptUntil: Instant

    init(since: Instant, _ limits: GroupLimits) { promptUntil = since + Self.promptTime(limits) }

    /// Shorter than the usual request timeout, and long enough for Sarama. Its members with nothing to commit retry a dead node for as long
    /// as Metadata lists it, which can be 9 s of a session of 10 s.
    static func promptTime(_ limits: GroupLimits) -> Duration { limits.unheardMin / 3 }

    func isEnded(byFirstReconnectionAt now: Instant) -> Bool { now < promptUntil }
}
