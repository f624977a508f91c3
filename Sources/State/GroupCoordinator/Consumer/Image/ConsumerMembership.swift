package import Environment
package import KafkaProtocol

/// The replicated membership of a consumer group (KIP-848): its members, their target assignment, and how far each has reached it.
package struct ConsumerMembership: Equatable, Sendable {
    /// The group epoch. It counts the changes of what the assignor is given.
    package internal(set) var epoch: Int32
    /// The group epoch for which the target assignment was computed.
    package internal(set) var assignmentEpoch: Int32
    /// The assignor that computed the target; empty if none did.
    package internal(set) var assignor = ""
    /// The ``GroupCatalog/version`` that the target is based on.
    package internal(set) var metadataVersion: UInt64 = 0
    /// The topics that the target covers.
    package internal(set) var topics: [KafkaUUID: AssignedTopic] = [:]
    package private(set) var members = NameTable<ConsumerMember>()
    /// When the last member left; nil while the group has members.
    package internal(set) var emptySince: WallTime?
    /// One entry for each of the last targets, oldest first.
    package internal(set) var history: [RebalanceFact]
    private(set) var index = ConsumerIndex()

    init(epoch: Int32, emptySince: WallTime?, history: [RebalanceFact]) {
        self.epoch = epoch
        assignmentEpoch = epoch
        self.emptySince = emptySince
        self.history = history
    }

    var hasCurrentTarget: Bool { epoch == assignmentEpoch }

    /// Whether every member has its part of the current target.
    package var isStable: Bool { hasCurrentTarget && index.unsettled == 0 }

    var state: GroupState { members.isEmpty ? .empty : !hasCurrentTarget ? .assigning : isStable ? .stable : .reconciling }

    var subscription: GroupSubscription {
        if members.isEmpty { return .none }
        let hasPattern = index.subscriptions.keys.contains { $0.pattern != nil }
        // An expression that is not resolved yet may match any topic.
        if hasPattern, !hasCurrentTarget { return .unreadable }
        // The target has the topics that expressions match. An outdated one also has those that the members have given up.
        var names: Set<String> = hasPattern ? Set(topics.values.map(\.name)) : []
        for subscription in index.subscriptions.keys { names.formUnion(subscription.names.map(\.text)) }
        return .topics(names)
    }

    // MARK: - Replay

    mutating func replay(_ change: ConsumerChange) {
        switch change {
        // These replace the whole membership.
        case .begun, .ended: break
        case .member(let id, let info):
            insert(take(id)?.with(info: info) ?? ConsumerMember(id: id, info: info))
            emptySince = nil
        case .replaced(let old, let new):
            guard members[new] == nil, let member = take(old) else { return }
            insert(member.with(id: new, progress: member.progress.vacated, isAway: false))
        case .progress(let id, let progress, let isAway): update(id) { $0.with(progress: progress, isAway: isAway) }
        case .removed(let ids, let time):
            for id in ids { _ = take(id) }
            if members.isEmpty, emptySince == nil { emptySince = time }
        case .epoch(let number): epoch = number
        case .target(let target): install(target)
        case .settled(let milliseconds, let member):
            guard let last = history.indices.last else { return }
            history[last].syncMilliseconds = milliseconds
            history[last].lastToJoin = member.isEmpty ? nil : member
        }
    }

    /// The group must have no member with that id.
    mutating func insert(_ member: ConsumerMember) {
        var info = member.info
        info.subscription = index.shared(info.subscription)
        let member = member.with(info: info)
        index.countInfo(of: member, by: 1)
        index.countProgress(of: member, assignmentEpoch: assignmentEpoch, by: 1)
        members[member.id] = member
    }

    private mutating func take(_ id: String) -> ConsumerMember? {
        guard let member = members[id] else { return nil }
        members[id] = nil
        index.countInfo(of: member, by: -1)
        index.countProgress(of: member, assignmentEpoch: assignmentEpoch, by: -1)
        return member
    }

    /// - Parameter change: must leave the member's id and info alone.
    private mutating func update(_ id: String, _ change: (ConsumerMember) -> ConsumerMember) {
        guard let former = members[id] else { return }
        let member = change(former)
        index.countProgress(of: former, assignmentEpoch: assignmentEpoch, by: -1)
        index.countProgress(of: member, assignmentEpoch: assignmentEpoch, by: 1)
        members[id] = member
    }

    private mutating func install(_ target: ConsumerChange.Target) {
        for change in target.members { update(change.member) { $0.with(target: change.partitions) } }
        assignmentEpoch = target.epoch
        assignor = target.assignor
        metadataVersion = target.metadataVersion
        index.unsettled = members.unordered.count { !$0.isSettled(at: target.epoch) }
        if let list = target.topics { topics = Dictionary(list.map { ($0.id, $0) }, uniquingKeysWith: { $1 }) }
        guard let fact = target.fact else { return }
        history.append(fact)
        if history.count > ClassicMembership.historyMax { history.removeFirst(history.count - ClassicMembership.historyMax) }
    }
}

extension ConsumerMember {
    func isSettled(at assignmentEpoch: Int32) -> Bool { !isAway && progress.hasReached(target, epoch: assignmentEpoch) }
}

/// Counts that follow from the members of a consumer group, so that no request has to visit all members. Snapshots do not store them.
struct ConsumerIndex: Equatable, Sendable {
    /// The member ids of static members, by instance id.
    private(set) var instances = NameTable<String>()
    /// The number of members with each subscription.
    private(set) var subscriptions: [TopicSubscription: Int] = [:]
    /// The number of different subscriptions with each regular expression.
    private(set) var expressions = NameTable<Int>()
    /// The number of members that prefer each assignor.
    private(set) var assignorVotes = NameTable<Int>()
    private(set) var membersWithRack = 0
    private(set) var classicMembers = 0
    /// The number of classic members that support each protocol.
    private(set) var protocolSupporters = NameTable<Int>()
    private(set) var classicMetadataBytes = 0
    /// The number of members that do not have their part of the target.
    fileprivate(set) var unsettled = 0
    /// The estimated memory of the members.
    private(set) var footprint = 0

    /// An equal subscription that a member already has, so that the two share their memory.
    fileprivate func shared(_ subscription: TopicSubscription) -> TopicSubscription {
        subscriptions.index(forKey: subscription).map { subscriptions.keys[$0] } ?? subscription
    }

    fileprivate mutating func countInfo(of member: ConsumerMember, by step: Int) {
        let info = member.info
        if let instance = info.instanceID { instances[instance] = step > 0 ? member.id : nil }
        let before = subscriptions[info.subscription] ?? 0
        subscriptions[info.subscription] = before + step == 0 ? nil : before + step
        if before == 0 || before + step == 0 {
            footprint += step * info.subscription.footprint
            if let pattern = info.subscription.pattern { expressions.add(step, to: pattern.expression.text) }
        }
        if let assignor = info.assignor { assignorVotes.add(step, to: assignor) }
        if info.rackID != nil { membersWithRack += step }
        if let classic = info.classic {
            classicMembers += step
            classicMetadataBytes += step * classic.metadataBytes
            for name in Set(classic.protocols.map { Name($0.name) }) { protocolSupporters.add(step, to: name.text) }
        }
        footprint += step * info.footprint(id: member.id)
    }

    fileprivate mutating func countProgress(of member: ConsumerMember, assignmentEpoch: Int32, by step: Int) {
        if !member.isSettled(at: assignmentEpoch) { unsettled += step }
        // A target reserves the memory that the member will need to hold it.
        let held = max(member.target.count, member.progress.assigned.count + member.progress.revoking.count)
        footprint += step * (member.target.count * GroupTopicPartition.targetBytes + held * GroupTopicPartition.heldBytes)
    }
}

extension NameTable where Value == Int {
    fileprivate mutating func add(_ step: Int, to name: String) {
        let count = self[name, default: 0] + step
        self[name] = count == 0 ? nil : count
    }
}
