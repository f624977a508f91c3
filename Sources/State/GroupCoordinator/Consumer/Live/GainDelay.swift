import Environment

/// Delays the partitions that a librdkafka member gains after another member on its host has left, until Kafka would deliver them.
///
/// The two may belong to one program that is ending. librdkafka hangs if a consumer is destroyed without `close` while an assignment waits
/// for its callback. Kafka's next heartbeat usually comes too late for that.
struct GainDelay {
    /// When a member last left a group, for each host.
    struct Leaves {
        private static let hostsMax = 16
        private var leaves: [(host: String, at: Instant)] = []

        mutating func note(_ host: String, at now: Instant) {
            leaves = leaves.filter { $0.host != host }.suffix(Self.hostsMax - 1) + [(host, now)]
        }

        func latest(on host: String) -> Instant? { leaves.first { $0.host == host }?.at }
    }

    /// When the member's assignment last changed. With Kafka, its heartbeats would follow from then at the configured interval.
    private let assignedAt: Instant
    /// Further leaves do not move it.
    private var end: Instant?

    init(assignedAt: Instant) { self.assignedAt = assignedAt }

    mutating func isDelaying(afterLeaveAt leftAt: Instant, interval: Duration, at now: Instant) -> Bool {
        guard leftAt > assignedAt else { return false }
        let heartbeats = (leftAt - assignedAt).milliseconds / max(1, interval.milliseconds) + 1
        let end = end ?? assignedAt + interval * heartbeats
        self.end = end
        return now < end
    }
}
