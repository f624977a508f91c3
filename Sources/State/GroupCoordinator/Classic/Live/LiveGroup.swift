import Algorithms
import Environment
import KafkaProtocol

/// The leader-only state of a classic group: live members, joins in progress and parked requests. Confined to the shard's core.
/// It is rebuilt from the image when a node becomes the leader. A group without members, joins or pending member ids has no `LiveGroup`.
final class LiveGroup {
    let name: String
    private(set) var members = NameTable<LiveMember>()
    /// The member ids of static members, by instance id (KIP-345).
    private(set) var instances = NameTable<String>()
    /// The number of members that support each protocol. Only a protocol that all support can be selected.
    private(set) var supporters = NameTable<Int>()
    /// The total size of all members' protocol metadata.
    private(set) var metadataBytes = 0
    private(set) var pending = NameTable<PendingMember>()
    /// The estimated memory of the members and the pending ids.
    private(set) var footprint = 0 { didSet { resized?(footprint) } }
    var resized: ((Int) -> Void)?
    /// Pending ids that a join phase still waits for.
    var awaited: Set<String> = []

    var phase = LivePhase.empty
    /// Caches the generation in the image.
    var generation: Int32 = 0
    var protocolType: String?
    /// The protocol that the last generation selected.
    var protocolName: String?
    /// The id of the group leader. It remains the leader in a rebalance if it rejoins in time.
    var leader: String?
    /// The number of parked JoinGroup requests.
    private(set) var joined = 0
    /// The number of members that have not sent SyncGroup for this generation.
    private(set) var unsynced = 0
    /// The previous generation's assignments. DescribeGroups shows them until there are new ones.
    var formerAssignments: [String: Bytes] = [:]
    /// Whether some member may have lost its connection and sent no request since.
    var mayHaveAbsent = false
    var latestLoss: ConnectionLoss?
    /// Set while members have extended sessions, and none of them has reconnected.
    var reconnectionWait: ReconnectionWait?
    private var nextOrder: UInt64 = 0

    /// When the current phase times out.
    var phaseDeadline: Instant? {
        switch phase {
        case .empty: nil
        case .preparing(let preparing):
            if let initialDelay = preparing.initialDelay {
                awaited.isEmpty ? min(initialDelay.quietUntil, initialDelay.until) : initialDelay.until
            } else {
                preparing.deadline
            }
        case .completing(let syncing): syncing.deadline
        case .stable(let syncing): unsynced == 0 ? nil : syncing.deadline
        }
    }

    /// When the phase's entry in ``Deadlines`` fires.
    var armedAt: Instant?
    var isGone = false

    init(_ name: String) { self.name = name }

    var hasAllJoined: Bool { joined == members.count && awaited.isEmpty }
    var isIdle: Bool { members.isEmpty && pending.isEmpty }
    /// The largest rebalance timeout of any member.
    var rebalanceTimeout: Duration { members.unordered.reduce(.zero) { max($0, $1.rebalanceTimeout) } }

    /// Members by time of arrival.
    private(set) var inOrder: [LiveMember] = []

    func makeOrder() -> UInt64 {
        nextOrder += 1
        return nextOrder
    }

    func add(_ member: LiveMember) {
        members[member.id] = member
        inOrder.insert(member, at: position(of: member))
        if let instance = member.info.instanceID { instances[instance] = member.id }
        count(member.info.protocols, by: 1)
        footprint += member.info.footprint
        if member.join != nil { joined += 1 }
    }

    /// The caller must respond to the member's parked requests.
    func remove(_ member: LiveMember) {
        invariant(members[member.id] === member, "only a member of the group may be removed from it")
        members[member.id] = nil
        inOrder.remove(at: position(of: member))
        if let instance = member.info.instanceID, instances[instance] == member.id { instances[instance] = nil }
        count(member.info.protocols, by: -1)
        footprint -= member.info.footprint
        if member.join != nil { joined -= 1 }
        setAwaitsSync(false, of: member)
        member.isGone = true
    }

    /// The member's index or insertion point in ``inOrder``. A binary search works because `order` is unique.
    private func position(of member: LiveMember) -> Int {
        // A new member goes last. Only a static member's replacement takes an earlier position.
        if let last = inOrder.last, last.order < member.order { return inOrder.count }
        return inOrder.partitioningIndex { $0.order >= member.order }
    }

    func setProtocols(_ protocols: [MemberProtocol], of member: LiveMember) {
        count(member.info.protocols, by: -1)
        let former = member.info.footprint
        member.info.protocols = protocols
        if member.info.footprint != former { footprint += member.info.footprint - former }
        count(protocols, by: 1)
    }

    func park(_ join: ParkedJoin, of member: LiveMember) {
        if member.join == nil { joined += 1 }
        member.join = join
    }

    func takeJoin(of member: LiveMember) -> ParkedJoin? {
        guard let join = member.join else { return nil }
        joined -= 1
        member.join = nil
        return join
    }

    func setAwaitsSync(_ awaits: Bool, of member: LiveMember) {
        guard member.awaitsSync != awaits else { return }
        member.awaitsSync = awaits
        unsynced += awaits ? 1 : -1
        invariant(unsynced >= 0, "a member's SyncGroup must be counted only once")
    }

    func addPending(_ member: PendingMember, id: String) {
        pending[id] = member
        awaited.insert(id)
        footprint += member.footprint(id: id)
    }

    func removePending(_ id: String) {
        footprint -= pending[id]?.footprint(id: id) ?? 0
        pending[id] = nil
        awaited.remove(id)
    }

    private func count(_ protocols: [MemberProtocol], by step: Int) {
        for offered in protocols {
            metadataBytes += step * offered.metadata.count
            let count = supporters[offered.name, default: 0] + step
            supporters[offered.name] = count == 0 ? nil : count
        }
    }
}
