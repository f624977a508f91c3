import Environment
import KafkaProtocol

/// The terms on which a new leader takes over the members in its image, for all types of group.
struct Adoption {
    let now: Instant
    /// A node has just stopped responding, and it may be the previous leader. Its clients notice that only when a request times out, so
    /// members get a session of at least `GroupLimits.unheardMin`.
    let isAfterSilence: Bool
    let state: GroupShardState

    var reconnectionWait: ReconnectionWait? { isAfterSilence ? ReconnectionWait(since: now, state.limits) : nil }

    func extended(_ timeout: Duration) -> Duration { max(timeout, isAfterSilence ? state.limits.unheardMin : .zero) }

    /// Sorted, because equal deadlines fire in the order in which they were armed.
    func groups(where isAdopted: (GroupMembership) -> Bool) -> [Name] {
        state.image.index.active.filter { state.membership(of: $0.text).map(isAdopted) ?? false }.sorted()
    }
}
