import ClusterMetadata
package import Coordination
package import Environment
package import Gateway
import KafkaProtocol
package import PeerCalls
import RecordLog
import Replication
package import ShareDelivery
import Storage

/// The share groups in the partitions that one core leads. Confined to its core.
package final class ShareLeaders: CorePart {
    package let runtime: CoreRuntime
    let localNode: LocalNode
    let limits: ShareLimits
    let cluster: ClusterState
    let engine: any StorageEngine
    let budget: ShareBudget
    let rejections: LimitRejections
    let deadLetterTargets: DeadLetterTargets
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    private(set) var pauses = MemberPauses()

    private var byPartition: [RaftGroupID: [Name: SharePartitionLeader]] = [:]
    /// The groups that a new leader of the partition has yet to start.
    private var unstarted: [RaftGroupID: ArraySlice<Name>] = [:]
    /// How often fetches have asked a partition.
    package private(set) var claimCount = 0

    init(
        runtime: CoreRuntime, localNode: LocalNode, cluster: ClusterState, engine: any StorageEngine, budget: ShareBudget,
        rejections: LimitRejections, deadLetterTargets: DeadLetterTargets, liveCluster: LiveCluster, peerClient: any PeerClient
    ) {
        self.runtime = runtime
        self.localNode = localNode
        limits = localNode.limits.shares
        self.cluster = cluster
        self.engine = engine
        self.budget = budget
        self.rejections = rejections
        self.deadLetterTargets = deadLetterTargets
        self.liveCluster = liveCluster
        self.peerClient = peerClient
        engine.embedded?.observeFollowerBytes { [budget] in budget.addFollowerBytes($0) }
        engine.embedded?.observeRoles(for: DeliverySection.slot) { [weak self] in self?.roleChanged(of: $0) }
    }

    package static func part(of core: GatewayCore) -> ShareLeaders { core.shareLeaders }

    package var operations: ShareStateServer { ShareStateServer(host: self) }
    package var deadLetterSearch: DeadLetterSearch { DeadLetterSearch(host: self) }

    /// A group that is asked for does not wait for its turn in a takeover.
    subscript(group: Name, partition: RaftGroupID) -> SharePartitionLeader? {
        if unstarted[partition] != nil { startLeader(of: group, in: partition) }
        return byPartition[partition]?[group]
    }

    /// Why ``subscript(_:_:)`` has returned nil.
    /// - Parameter code: for a group without state. Kafka's code depends on the API.
    func absence(in partition: RaftGroupID, code: ErrorCode) -> ShareFailure {
        engine.shares(of: partition) == nil ? .notLeader : ShareFailure(code, ShareFailure.noStateMessage)
    }

    /// Makes the group's leader match its committed state. Call it when the state was created, replaced or deleted.
    func reconcile(_ group: Name, in partition: RaftGroupID) {
        guard let shares = engine.shares(of: partition) else { return }
        if byPartition[partition]?[group]?.epoch != shares.table[group]?.epoch { restartLeader(of: group, in: partition) }
    }

    /// For a change of the state that the leader's dispatcher has not planned.
    func restartLeader(of group: Name, in partition: RaftGroupID) {
        let leader = byPartition[partition]?.removeValue(forKey: group)
        if byPartition[partition]?.isEmpty ?? false { byPartition[partition] = nil }
        leader?.stop()
        startLeader(of: group, in: partition)
    }

    /// Does nothing if the group has a leader, or no state.
    private func startLeader(of group: Name, in partition: RaftGroupID) {
        guard byPartition[partition]?[group] == nil, let shares = engine.shares(of: partition), let state = shares.table[group] else {
            return
        }
        let leader = SharePartitionLeader(group, state, in: shares, id: partition, host: self)
        byPartition[partition, default: [:]][group] = leader
        leader.schedule()
    }

    /// Stops the partition's leaders. If this node leads it now, new ones start over several turns.
    func roleChanged(of partition: RaftGroupID) {
        stopLeaders(of: partition)
        unstarted[partition] = engine.shares(of: partition).map { ArraySlice($0.table.groups) }
        continueTakeover(of: partition)
    }

    private func continueTakeover(of partition: RaftGroupID) {
        guard let groups = unstarted.removeValue(forKey: partition) else { return }
        for group in groups.prefix(NameCursor.stepsPerTurn) { startLeader(of: group, in: partition) }
        guard groups.count > NameCursor.stepsPerTurn else { return }
        unstarted[partition] = groups.dropFirst(NameCursor.stepsPerTurn)
        _ = runtime.setTimer(at: runtime.now + .milliseconds(1)) { [weak self] in self?.continueTakeover(of: partition) }
    }

    private func stopLeaders(of partition: RaftGroupID) {
        unstarted[partition] = nil
        for leader in (byPartition.removeValue(forKey: partition) ?? [:]).values.sorted(by: { $0.group < $1.group }) { leader.stop() }
    }

    // MARK: - Requests of members

    /// - Parameters:
    ///   - position: identifies the partition in the reports to the fetch.
    ///   - isConfirmed: whether the partition has committed acknowledgements of the same request, which proves its leadership.
    func add(_ claim: ShareClaim, to partition: RaftGroupID, position: Int, isConfirmed: Bool) {
        claimCount += 1
        guard let leader = self[claim.group, partition] else {
            return report(.failed(absence(in: partition, code: .unknownServerError)), to: claim, at: position)
        }
        leader.add(claim, position: position, isConfirmed: isConfirmed)
        let member = claim.holder.member
        if leader.isolator.isPaused(member), leader.dispatcher.hasLocks(of: member) { leader.interruptFetches(of: member) }
    }

    func report(_ report: ShareClaim.Report, to claim: ShareClaim, at position: Int) {
        let (core, fetch) = claim.home
        post(to: core) { $0.receiveReport(fetch, position, report) }
    }

    /// Passes a report to one of this core's fetches. ``ShareRequests`` sets it.
    var receiveReport: (_ fetch: UInt64, _ position: Int, ShareClaim.Report) -> Void = { _, _, _ in }

    func report(isIdle: Bool, to session: IdleSharePartitions.Address, at position: Int) {
        guard session.core == runtime.index else { return post(to: session.core) { $0.receiveIdleness(session, position, isIdle) } }
        // Not at once: the session may ask again, and a leader that is stopping has no successor yet.
        runtime.inbox.post { $0.shareLeaders.receiveIdleness(session, position, isIdle) }
    }

    /// Passes a report to one of this core's sessions. ``ShareRequests`` sets it.
    var receiveIdleness: (IdleSharePartitions.Address, _ position: Int, _ isIdle: Bool) -> Void = { _, _, _ in }

    /// Frees the records of a session on all cores. A session may hold records of partitions that it no longer fetches.
    func release(session: UInt64, of group: Name) {
        for core in 0..<localNode.coreCount {
            post(to: core) { owner in
                for leader in owner.leaders(of: group) { leader.release(session: session) }
            }
        }
    }

    /// - Returns: whether the caller's last delivery must wait. Of two partitions that isolate one member, the lower one goes first.
    func perform(_ call: PauseMemberCall) -> Bool {
        let group = Name(call.group)
        let id = Name(call.member)
        let member = MemberPauses.Member(id, of: group)
        guard !call.isOver else {
            if pauses.end(member, for: call.partition, number: call.number) { resumeLeaders(of: group, after: call.partition) }
            return false
        }
        pauses.renew(member, for: call.partition, number: call.number, at: runtime.now)
        _ = runtime.setTimer(at: runtime.now + MemberPauses.duration) { [weak self] in
            if let self, pauses.expire(member, for: call.partition, at: runtime.now) { resumeLeaders(of: group, after: call.partition) }
        }
        let holding = leaders(of: group) { $0.dispatcher.hasLocks(of: id) }
        for leader in holding { leader.interruptFetches(of: id) }
        return !holding.isEmpty || byPartition.contains { $0.key < call.partition && $0.value[group]?.isolator.phase(of: id) != nil }
    }

    private func leaders(of group: Name, where isWanted: (SharePartitionLeader) -> Bool = { _ in true }) -> [SharePartitionLeader] {
        byPartition.values.compactMap { $0[group] }.filter(isWanted).sorted { $0.id < $1.id }
    }

    /// The partition that has had its turn comes last. Those without unfinished records have held nothing back.
    private func resumeLeaders(of group: Name, after partition: RaftGroupID) {
        let busy = leaders(of: group) { $0.state.startOffset < $0.partition.offsets.upperBound }
        for leader in busy where leader.id > partition { leader.resume() }
        for leader in busy where leader.id <= partition { leader.resume() }
    }

    // MARK: - Reports

    /// Has the partition's groups report the unfinished records that its log has lost. Call it regularly.
    package func noticeDeletedRecords(in partition: RaftGroupID) {
        let affected = (byPartition[partition] ?? [:]).values.filter(\.hasDeletedRecords)
        for leader in affected.sorted(by: { $0.group < $1.group }) { leader.schedule() }
    }

    private static let groupsLimit = StoredLimit(
        "partition_share_groups", counts: "share groups", effect: "assigns the partition to no further share group",
        remedy: "delete unused share groups, or raise `limits.shares.partition-groups-max`")

    /// The usage of the node's memory, and of the partition with the most groups that this core leads.
    var limitUsages: [LimitUsage] {
        let fullest = byPartition.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.value ?? [:]
        let memory = budget.usage(withCrowdOf: fullest.count)
        guard let partition = fullest.values.first?.partition else { return [memory] }
        let name = "partition \(partition.topic)-\(partition.index)"
        return [memory, Self.groupsLimit.usage(fullest.count, of: limits.partitionGroupsMax, in: name)]
    }

    /// nil unless this core leads all the partitions.
    package func states(in partitions: [RaftGroupID]) -> [(start: ShareStart, state: DeliveryState)]? {
        var starts: [(start: ShareStart, state: DeliveryState)] = []
        for partition in partitions {
            guard let table = engine.shares(of: partition)?.table else { return nil }
            for group in table.groups {
                guard let state = table[group], state.hasStarted else { continue }
                starts.append((ShareStart(group: group.text, partition: partition, offset: state.startOffset), state))
            }
        }
        return starts
    }

    package func checkInvariants(in partition: RaftGroupID, _ audit: inout InvariantAudit) {
        for leader in (byPartition[partition] ?? [:]).values {
            guard let state = engine.shares(of: partition)?.table[leader.group], state.epoch == leader.epoch else { continue }
            DeliveryInvariants.check(state, leader.dispatcher, &audit)
            DeliveryInvariants.checkReservations(leader.isolator.reservedOffsets, leader.dispatcher, &audit)
        }
    }

    /// In no order.
    package var reports: [SharePartitionReport] { byPartition.values.flatMap(\.values).map { report(of: $0) } }

    private func report(of leader: SharePartitionLeader) -> SharePartitionReport {
        let (figures, oldest) = leader.describe(from: 0, rangesMax: 0, maySearch: false)
        let now = runtime.environment.clock.wallTime.milliseconds
        return SharePartitionReport(
            group: leader.group.text, topic: leader.partition.topic, partition: leader.partition.index, figures: figures,
            oldestAge: oldest.timestamp().map { .milliseconds(max(0, now - $0)) }, tally: leader.dispatcher.tally,
            deleted: leader.deletions.total, bytes: leader.charge.bytes, fetchedAt: leader.fetchedAt)
    }
}

/// The metrics of one share group in one partition.
package struct SharePartitionReport: Sendable {
    package var group: String
    package var topic: String
    package var partition: Int32
    package var figures: ShareStateResult
    /// nil if all records are finished.
    package var oldestAge: Duration?
    /// Since this node became the leader.
    package var tally: DeliveryTally
    /// The unfinished records that retention or DeleteRecords has removed in that time.
    package var deleted: Int64
    package var bytes: Int
    /// When a member last fetched from this leader; nil if none has.
    package var fetchedAt: Instant?
}

extension RecordTimeLookup {
    /// nil if there is no record, or it has no timestamp. Blocks if a search is needed.
    func timestamp() -> Int64? { time().flatMap { $0 == .onlyMarkers || $0.milliseconds < 0 ? nil : $0.milliseconds } }
}
