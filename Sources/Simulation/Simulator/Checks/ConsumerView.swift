import Environment
import KafkaProtocol

/// A partition as the consumer protocol names it. A topic that is created again has other partitions.
struct ConsumedPartition: Hashable, Comparable, CustomStringConvertible {
    var topic: KafkaUUID
    var index: Int32

    static func < (left: Self, right: Self) -> Bool { (left.topic, left.index) < (right.topic, right.index) }

    var description: String { "\(topic)-\(index)" }
}

extension PartitionPlace {
    var consumed: ConsumedPartition { ConsumedPartition(topic: topicID, index: partition) }
}

/// What one incarnation of a consumer believes about its place in its group. The checks use only these beliefs, never a node's state.
final class ConsumerView {
    /// Every member's session timeout and rebalance timeout.
    static let timeout: Duration = .seconds(4)

    let client: Int
    let instance: String?
    var memberID = ""
    /// The member epoch, or a classic member's generation. 0 until the member has joined.
    var epoch: Int32 = 0
    /// The partitions that the application processes. It takes new ones at once, and needs time to revoke.
    var owned: Set<ConsumedPartition> = []
    /// The newest assignment.
    var assigned: Set<ConsumedPartition> = []
    /// Since when the member has been in the group without interruption; nil while it is not.
    var admittedAt: Int64?
    /// The member that got one of `owned` after this one had been silent for too long. This one must then have been removed.
    var displacedBy: (member: String, at: Int64)?
    /// The send time of the newest request whose response showed that the coordinator expects nothing from this member.
    private(set) var confirmedAt: Int64 = -1_000_000_000_000
    /// When the client has closed connections since `confirmedAt`.
    private var hangUps: [Int64] = []

    init(client: Int, instance: String?) {
        self.client = client
        self.instance = instance
    }

    var mustRevoke: Bool { !owned.isSubset(of: assigned) }

    var name: String { "\(memberID) (client \(client))" }

    func confirm(requestSentAt time: Int64) {
        confirmedAt = max(confirmedAt, time)
        hangUps.removeAll { $0 < confirmedAt }
    }

    func noteHangUp(at time: Int64) { if time >= confirmedAt, time != hangUps.last { hangUps.append(time) } }

    /// Whether the coordinator may have removed the member by now: for its session timeout, its rebalance timeout, or a closed
    /// connection. Three tenths of each limit allow for clock drift, and for a deposed coordinator that has not noticed yet.
    func mayBeRemoved(in world: SimulatedWorld) -> Bool {
        func isOver(_ limit: Duration, since start: Int64) -> Bool { world.queue.now - start >= limit.nanosecondsSaturating / 10 * 7 }
        if world.clockJumpedAt >= confirmedAt || isOver(Self.timeout, since: confirmedAt) { return true }
        // Behind a load balancer, a closed connection excuses no removal.
        if world.profile.hasSingleAddress { return false }
        return hangUps.first.map { isOver(world.profile.limits.groups.disconnectGrace, since: $0) } ?? false
    }

    /// The application loses its partitions.
    func reset() {
        epoch = 0
        owned = []
        assigned = []
        admittedAt = nil
        displacedBy = nil
    }
}
