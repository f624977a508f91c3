import KafkaClient
import NIOCore

/// A group whose members all run on one event loop. It tracks when the group is stable, and the timing of each rebalance. Confined to that
/// loop.
final class MemberGroup {
    let name: String
    let settings: MemberSettings
    let meter: HeartbeatMeter
    private(set) var members: [Member] = []
    /// The number of members that must sync in one generation for the group to count as stable.
    var expected = 0
    /// The newest generation in which a member has synced.
    private(set) var generation: Int32 = -1
    private var synced: Set<ObjectIdentifier> = []
    /// The number of generations seen.
    private(set) var generations = 0
    var course = RebalanceCourse()
    /// Called each time a member has synced.
    var memberSynced: (Member) -> Void = { _ in }
    /// Called each time all expected members have synced in one generation.
    var becameStable: (RebalanceCourse) -> Void = { _ in }
    /// Called when a member has a fatal error.
    var failed: (KafkaClientError) -> Void = { _ in }

    init(name: String, settings: MemberSettings, meter: HeartbeatMeter) {
        self.name = name
        self.settings = settings
        self.meter = meter
    }

    var isStable: Bool { synced.count == expected && expected > 0 }

    /// Adds a member that has not joined yet.
    ///
    /// - Parameter phase: the offset of its heartbeats within the interval, from 0 to 1.
    func add(_ pipe: RequestPipe, phase: Double, loop: any EventLoop) throws(KafkaClientError) {
        members.append(try Member(of: self, number: members.count, phase: phase, pipe: pipe, loop: loop))
    }

    func hasSynced(_ member: Member, generation: Int32) {
        if generation < self.generation { return }
        if generation > self.generation {
            self.generation = generation
            generations += 1
            synced = []
        }
        synced.insert(ObjectIdentifier(member))
        memberSynced(member)
        if synced.count == expected { becameStable(course) }
    }

    /// Notes that a member is rejoining or leaving, so it no longer counts as synced.
    func isRejoining(_ member: Member) { synced.remove(ObjectIdentifier(member)) }
}

/// Collects the heartbeat latencies of many members. Confined to its event loop.
final class HeartbeatMeter {
    private(set) var latencies = LatencyHistogram()

    func record(nanoseconds: Int64) { latencies.record(nanoseconds: nanoseconds) }

    /// Returns the samples so far, and resets them.
    func take() -> LatencyHistogram {
        defer { latencies = LatencyHistogram() }
        return latencies
    }
}
