import KafkaClient
import NIOCore

/// A member of either group protocol, on its own connection.
protocol BenchMember: AnyObject {
    /// - Parameter changed: the member is in the group already, and must cause a rebalance.
    func join(changed: Bool)
    /// Sends a heartbeat ahead of its time, if the protocol leaves that to the client.
    func heartbeat()
    /// Leaves the group. The member may join again later.
    func leave(_ done: @escaping () -> Void)
    func close()
}

extension BenchMember {
    func join() { join(changed: false) }
}

/// A group whose members all run on one event loop. It tracks when the group is stable, and the timing of each rebalance. Confined to that
/// loop.
final class MemberGroup {
    let name: String
    let settings: MemberSettings
    let meter: HeartbeatMeter
    private(set) var members: [any BenchMember] = []
    /// The number of members that must sync in one generation for the group to count as stable.
    var expected = 0
    /// The newest generation in which a member has synced.
    private(set) var generation: Int32 = -1
    private var synced: Set<ObjectIdentifier> = []
    private var ownership = PartitionOwnership()
    /// The number of generations or epochs seen.
    private(set) var generations = 0
    var course = RebalanceTimeline()
    /// Called each time a member has synced.
    var memberSynced: (Member) -> Void = { _ in }
    /// Called each time all expected members have synced in one generation.
    var becameStable: (RebalanceTimeline) -> Void = { _ in }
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
        if settings.assignedTopic == nil {
            members.append(try Member(of: self, number: members.count, phase: phase, pipe: pipe, loop: loop))
        } else {
            members.append(try ReconcilingMember(of: self, phase: phase, pipe: pipe, loop: loop))
        }
    }

    func note(generation: Int32) {
        guard generation > self.generation else { return }
        self.generation = generation
        generations += 1
        synced = []
    }

    /// With the consumer protocol, the group is stable when its members hold all partitions in even shares.
    func memberHolds(_ partitions: [Int32]?, insteadOf before: [Int32]?) {
        if let shared = ownership.replace(before, with: partitions) {
            return failed(.invalid("the server gave partition \(shared) of \(settings.topic) to two members of group \(name)"))
        }
        guard let topic = settings.assignedTopic, ownership.isBalanced(members: expected, partitions: topic.partitionCount) else { return }
        course.lastSyncAnswered = .now()
        becameStable(course)
    }

    func hasSynced(_ member: Member, generation: Int32) {
        if generation < self.generation { return }
        note(generation: generation)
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

    /// The interval that the server last gave a member of the consumer protocol.
    var intervalMilliseconds: Int32?

    func record(nanoseconds: Int64) { latencies.record(nanoseconds: nanoseconds) }

    /// Returns the samples so far, and resets them.
    func take() -> LatencyHistogram {
        defer { latencies = LatencyHistogram() }
        return latencies
    }
}
