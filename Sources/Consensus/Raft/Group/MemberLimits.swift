import Environment

/// The part of ``RaftLimits`` that the algorithm uses. Every group has a copy, so it leaves out those of the host.
struct MemberLimits: Sendable {
    let appendBytesMax: Int
    let electionTicks: Int
    let heartbeatTicks: Int
    let inFlightAppendsMax: Int
    let uncommittedBytesMax: Int

    init(_ limits: RaftLimits) {
        appendBytesMax = limits.appendBytesMax
        electionTicks = limits.electionTicks
        heartbeatTicks = limits.heartbeatTicks
        inFlightAppendsMax = limits.inFlightAppendsMax
        uncommittedBytesMax = limits.uncommittedBytesMax
    }
}
