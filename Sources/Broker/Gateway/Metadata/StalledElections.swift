import Environment

/// The Raft groups whose elections have outlasted the waits of requests for a long time.
///
/// Waiting for such a group is futile. It would also keep a client whose timeout is shorter than the wait from getting any response, even
/// about healthy partitions.
struct StalledElections {
    /// How long a group is remembered after a request last found it without a leader. This outlasts a client's longest retry backoff.
    private static let memory: Duration = .seconds(12)

    private var leaderless: [RaftGroupID: (since: Instant, until: Instant)] = [:]
    private var nextCleanup = Instant.origin

    /// The groups that are worth waiting for.
    mutating func exclude(from groups: [RaftGroupID], at now: Instant) -> [RaftGroupID] {
        if now >= nextCleanup {
            leaderless = leaderless.filter { now - $0.value.until < Self.memory }
            nextCleanup = now + Self.memory
        }
        guard !leaderless.isEmpty else { return groups }
        return groups.filter { group in span(of: group, at: now).map { $0.until - $0.since < PeerTiming.awaitedElectionMax } ?? true }
    }

    /// Notes whether a group had a leader at the end of a wait.
    mutating func note(_ group: RaftGroupID, hasLeader: Bool, at now: Instant) {
        leaderless[group] = hasLeader ? nil : (span(of: group, at: now)?.since ?? now, now)
    }

    var isEmpty: Bool { leaderless.isEmpty }

    private func span(of group: RaftGroupID, at now: Instant) -> (since: Instant, until: Instant)? {
        leaderless[group].flatMap { now - $0.until < Self.memory ? $0 : nil }
    }
}
