import Environment
import KafkaProtocol

/// What only a group's coordinator knows of it: who lives, who joins, what is parked. Confined to the shard's core; made anew from the image when
/// a node begins to lead. A group without members, joins and pending ids has none.
final class LiveGroup {
    let name: String
    private(set) var members = NameTable<LiveMember>()
    /// Static members' ids, by instance (KIP-345).
    private(set) var instances = NameTable<String>()
    /// How many members support each protocol: one that all support can be chosen.
    private(set) var supporters = NameTable<Int>()
    /// Bytes of all members' protocols.
    private(set) var metadataBytes = 0
    private(set) var pending = NameTable<PendingMember>()
    /// The estimated memory of the members and the pending ids.
    private(set) var footprint = 0 { didSet { resized?(footprint) } }
    var resized: ((Int) -> Void)?
    /// Pending ids that a join phase still waits for.
    var awaited: Set<String> = []

    var phase = LivePhase.empty
    /// The image's generation, at hand.
    var generation: Int32 = 0
    var protocolType: String?
    /// What the last generation voted for.
    var protocolName: String?
    /// The id of the member that leads, or will if it joins in time.
    var leader: String?
    /// Joins parked.
    private(set) var joined = 0
    /// Members that have not sent SyncGroup for the generation.
    private(set) var unsynced = 0
    /// Assignments of the generation before, shown by DescribeGroups until there are new ones.
    var formerAssignments: [String: Bytes] = [:]
    /// Some member may have lost its connection and not been heard since.
    var mayHaveAbsent = false
    private var nextOrder: UInt64 = 0

    /// When time moves the phase on.
    var phaseDeadline: Instant? {
        switch phase {
        case .empty: nil
        case .preparing(let preparing):
            if let gathering = preparing.gathering {
                awaited.isEmpty ? min(gathering.quietUntil, gathering.until) : gathering.until
            } else {
                preparing.deadline
            }
        case .completing(let syncing): syncing.deadline
        case .stable(let syncing): unsynced == 0 ? nil : syncing.deadline
        }
    }

    /// The entry in the heap for the phase's deadline.
    var armedAt: Instant?
    var isGone = false

    init(_ name: String) { self.name = name }

    var hasAllJoined: Bool { joined == members.count && awaited.isEmpty }
    var isIdle: Bool { members.isEmpty && pending.isEmpty }
    /// The longest that any member lets the others wait.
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

    /// The member's parked requests stay with it: the caller answers them.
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

    /// Where the member stands in ``inOrder``, or will: found by halving, since no two have the same order.
    private func position(of member: LiveMember) -> Int {
        // Who arrives comes last; only a static member that was replaced has another's place.
        if let last = inOrder.last, last.order < member.order { return inOrder.count }
        var low = 0
        var high = inOrder.count
        while low < high {
            let middle = (low + high) / 2
            if inOrder[middle].order < member.order { low = middle + 1 } else { high = middle }
        }
        return low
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
