public import Environment
import Raft
import Synchronization

/// Limits the rate of the records that the replicas of one core fetch and serve in snapshots. Confined to its core.
///
/// The node's own limit applies to what all its cores fetch beyond the leaders' new writes (``CatchUpLedger``). Kafka's replication
/// throttle (KIP-73) applies to the listed replicas until they vote. Kafka also throttles an old replica that is out of sync, but it can
/// commit without that one. Here the majority may need it.
public final class CatchUpThrottle {
    /// One direction of Kafka's throttle.
    public struct Quota: Sendable {
        let groups: Set<RaftGroupID>
        let rate: Int64
        let debt: ByteDebt

        /// - Parameters:
        ///   - rate: bytes per second.
        ///   - debt: shared by all cores of the node.
        public init(groups: Set<RaftGroupID>, rate: Int64, debt: ByteDebt) {
            self.groups = groups
            self.rate = rate
            self.debt = debt
        }
    }

    public var leader: Quota?
    public var follower: Quota?
    /// The groups that any node throttles. They have fetch slots of their own, so that they do not hold up the others.
    public var throttledGroups: Set<RaftGroupID> = []
    /// See ``SnapshotLimits/bytesPerSecond``.
    public var bytesPerSecond: Int64
    public let ledger: CatchUpLedger

    private let limits: SnapshotLimits
    private let debt: ByteDebt
    /// The newest request of each member that waits for the leader's quota.
    private var held: [(request: SnapshotMessage, at: Instant)] = []
    private(set) var nextRelease: Instant?
    private let disk: any Disk

    /// - Parameter debt: shared by all cores of the node.
    init(_ limits: SnapshotLimits, debt: ByteDebt, disk: any Disk) {
        self.disk = disk
        self.limits = limits
        self.debt = debt
        ledger = CatchUpLedger(pieceBytes: limits.pieceBytesMax)
        bytesPerSecond = Int64(limits.bytesPerSecond)
    }

    /// An operator who has raised the limit prefers a quick repair to low latency, so the disk's pace does not apply.
    private var rate: Int64 {
        if bytesPerSecond > Int64(SnapshotLimits().bytesPerSecond) { return bytesPerSecond }
        return max(1, min(bytesPerSecond, disk.backgroundRate ?? .max))
    }

    // MARK: - Fetching

    /// Whether this node or the source may throttle the replica's fetch.
    func applies(to replica: Replica) -> Bool {
        guard throttledGroups.contains(replica.group) else { return false }
        // A new replica knows only the group's first voters, and may have been one of them.
        return replica.last == .zero || !replica.configuration.isVoter(replica.core.voter)
    }

    private func followerQuota(of replica: Replica) -> Quota? {
        guard let follower, follower.groups.contains(replica.group), applies(to: replica) else { return nil }
        return follower
    }

    /// - Returns: when to check again; nil if the replica may request records now.
    func nextRequest(of replica: Replica, at now: Instant) -> Instant? {
        if let quota = followerQuota(of: replica), let due = quota.debt.nextCheck(rate: quota.rate, at: now) { return due }
        guard let due = debt.nextCheck(rate: rate, at: now) else { return nil }
        let pending = replica.core.fetching.values.reduce(0) { $0 + ($1.fetch?.asked?.pending ?? 0) }
        return ledger.hasCredit(for: replica.group, besides: pending) ? nil : due
    }

    /// Whether the replica may request pieces before the earlier ones have arrived: the rate will allow them by the time they come.
    func allowsRequestAhead(of replica: Replica, roundTrip: Duration, at now: Instant) -> Bool {
        guard !applies(to: replica) else { return false }
        return debt.add(0, rate: rate, at: now) <= Double(rate) * (roundTrip / .seconds(1)) || nextRequest(of: replica, at: now) == nil
    }

    func noteFetched(_ bytes: Int, of replica: Replica, at now: Instant) {
        debt.add(ledger.noteFetched(bytes, of: replica.group), rate: rate, at: now)
        if let quota = followerQuota(of: replica) { quota.debt.add(bytes, rate: quota.rate, at: now) }
    }

    // MARK: - Serving

    private func leaderQuota(for request: SnapshotMessage, of replica: Replica?) -> Quota? {
        guard let leader, let replica, leader.groups.contains(request.group) else { return nil }
        return replica.configuration.isVoter(request.from) ? nil : leader
    }

    /// - Returns: the bytes to respond with; nil if the request is held until ``takeReleased(at:)`` returns it.
    func admit(_ request: SnapshotMessage, of replica: Replica, at now: Instant) -> Int? {
        guard let leader = leaderQuota(for: request, of: replica) else { return limits.pieceBytesMax }
        guard let due = leader.debt.nextCheck(rate: leader.rate, at: now) else {
            // Small pieces keep the waits shorter than the timeout of a request.
            return min(limits.pieceBytesMax, max(1, Int(leader.rate / 10)))
        }
        held.removeAll { $0.request.group == request.group && $0.request.from == request.from }
        held.append((request, now))
        nextRelease = due
        return nil
    }

    func noteServed(_ bytes: Int, for request: SnapshotMessage, by core: ReplicationCore) {
        guard let leader = leaderQuota(for: request, of: core.replicas[request.group]) else { return }
        leader.debt.add(bytes, rate: leader.rate, at: core.environment.clock.now)
    }

    /// The held requests that may be served now, except those whose senders have stopped waiting.
    func takeReleased(at now: Instant) -> [SnapshotMessage] {
        guard let due = nextRelease, due <= now else { return [] }
        held.removeAll { now - $0.at >= limits.answerMax }
        nextRelease = held.isEmpty ? nil : leader.flatMap { $0.debt.nextCheck(rate: $0.rate, at: now) }
        guard nextRelease == nil else { return [] }
        defer { held = [] }
        return held.map(\.request)
    }
}

/// The bytes that were transferred ahead of a rate. Counting bytes instead of time lets a new rate apply at once. Any thread.
public final class ByteDebt: Sendable {
    /// The longest time until a changed rate is noticed, in seconds.
    private static let checkMax = 0.25

    private let state = Mutex<(bytes: Double, at: Instant)>((0, .origin))

    public init() {}

    /// - Returns: the new debt.
    @discardableResult
    func add(_ bytes: Int, rate: Int64, at now: Instant) -> Double {
        state.withLock { state in
            let repaid = Double(rate) * (max(.zero, now - state.at) / .seconds(1))
            state = (max(0, state.bytes - repaid) + Double(bytes), max(now, state.at))
            return state.bytes
        }
    }

    /// - Returns: nil if the debt is repaid.
    func nextCheck(rate: Int64, at now: Instant) -> Instant? {
        let bytes = add(0, rate: rate, at: now)
        guard rate > 0 else { return now + .seconds(Self.checkMax) }
        return bytes < 1 ? nil : now + max(.microseconds(1), .seconds(min(Self.checkMax, bytes / Double(rate))))
    }
}
