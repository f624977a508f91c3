/// What the clients of a ``FailoverBench`` have seen. The records are numbered from 0, in the order in which they are produced.
package struct FailoverTally: Sendable {
    /// The longest time between two successes of one client.
    package struct Pause: Sendable {
        package private(set) var longest = Duration.zero
        /// The latest success of each client.
        private(set) var latest: [Int: ContinuousClock.Instant] = [:]

        mutating func noteSuccess(of client: Int, at now: ContinuousClock.Instant) {
            if let before = latest.updateValue(now, forKey: client) { longest = max(longest, now - before) }
        }

        /// Forgets the pauses so far, such as those of the group's first rebalances.
        mutating func restart(at now: ContinuousClock.Instant) {
            longest = .zero
            latest = latest.mapValues { _ in now }
        }

        /// How many clients have succeeded after that time.
        func clients(after time: ContinuousClock.Instant) -> Int { latest.values.count { $0 > time } }
    }

    package private(set) var commits = Pause()
    package private(set) var writes = Pause()
    /// How many records the cluster has acknowledged to the producer.
    package private(set) var acknowledged = 0
    /// How often a member has received a record that the group had received before.
    package private(set) var repeated = 0
    private var received: Set<Int> = []

    package init() {}

    /// The acknowledged records that no member has received.
    package var missing: Int { (0..<acknowledged).count { !received.contains($0) } }

    package mutating func noteAcknowledgement(at now: ContinuousClock.Instant) {
        acknowledged += 1
        writes.noteSuccess(of: 0, at: now)
    }

    package mutating func noteRecords(_ numbers: [Int]) {
        for number in numbers where !received.insert(number).inserted { repeated += 1 }
    }

    package mutating func noteCommit(of member: Int, at now: ContinuousClock.Instant) { commits.noteSuccess(of: member, at: now) }

    package mutating func restartPauses(at now: ContinuousClock.Instant) {
        commits.restart(at: now)
        writes.restart(at: now)
    }
}
