import ClusterMetadata
package import Coordination
package import Environment
package import Gateway
import KafkaProtocol
import PeerCalls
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

    /// Only the partitions that have share groups.
    private var byPartition: [RaftGroupID: LedShares] = [:]
    /// Starts, inspects and stops the leaders, of which most may be abandoned.
    private let passes: SharePasses
    package private(set) var leaderCount = 0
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
        passes = SharePasses(runtime: runtime)
        engine.embedded?.observeFollowerBytes { [budget] in budget.addFollowerBytes($0) }
        engine.embedded?.observeRoles(for: DeliverySection.slot) { [weak self] in self?.roleChanged(of: $0) }
    }

    package static func part(of core: GatewayCore) -> ShareLeaders { core.shareLeaders }

    package var operations: ShareStateServer { ShareStateServer(host: self) }
    package var deadLetterSearch: DeadLetterSearch { DeadLetterSearch(host: self) }

    /// A group that is asked for does not wait for its turn in a takeover.
    subscript(group: Name, partition: RaftGroupID) -> SharePartitionLeader? {
        guard let led = byPartition[partition] else { return nil }
        if led.isStarting { startLeader(of: group, in: partition) }
        return led.leaders[group.text]
    }

    /// Why ``subscript(_:_:)`` has returned nil.
    /// - Parameter code: for a group without state. Kafka's code depends on the API.
    func absence(in partition: RaftGroupID, code: ErrorCode) -> ShareFailure {
        engine.shares(of: partition) == nil ? .notLeader : ShareFailure(code, ShareFailure.noStateMessage)
    }

    /// Makes the group's leader match its committed state. Call it when the state was created, replaced or deleted.
    func reconcile(_ group: Name, in partition: RaftGroupID) {
        guard let shares = engine.shares(of: partition) else { return }
        if byPartition[partition]?.leaders[group.text]?.epoch != shares.table[group]?.epoch { restartLeader(of: group, in: partition) }
    }

    /// For a change of the state that the leader's dispatcher has not planned.
    func restartLeader(of group: Name, in partition: RaftGroupID) {
        if let led = byPartition[partition], let leader = led.leaders[group.text].take() {
            leaderCount -= 1
            led.reports[group.text] = nil
            if led.leaders.isEmpty, !led.isStarting { byPartition[partition] = nil }
            leader.stop()
        }
        startLeader(of: group, in: partition)
    }

    /// Does nothing if the group has a leader, or no state.
    private func startLeader(of group: Name, in partition: RaftGroupID) {
        guard byPartition[partition]?.leaders[group.text] == nil, let shares = engine.shares(of: partition), let state = shares.table[group]
        else { return }
        let led = byPartition[partition] ?? LedShares()
        byPartition[partition] = led
        let leader = SharePartitionLeader(group, state, in: shares, id: partition, tenure: led.tenure, host: self)
        led.leaders[group.text] = leader
        leaderCount += 1
        leader.schedule()
    }

    /// Stops the partition's leaders. If this node leads it now, new ones start. Both may take several turns.
    func roleChanged(of partition: RaftGroupID) {
        stopLeaders(of: partition)
        guard engine.shares(of: partition)?.table.isEmpty == false else { return }
        let led = LedShares()
        led.isStarting = true
        byPartition[partition] = led
        var cursor = NameCursor()
        passes.run { [unowned self] in
            guard !led.tenure.hasEnded, let shares = engine.shares(of: partition), let group = cursor.next(in: shares.table.states) else {
                led.isStarting = false
                return false
            }
            startLeader(of: Name(group), in: partition)
            return true
        }
    }

    private func stopLeaders(of partition: RaftGroupID) {
        guard let led = byPartition.removeValue(forKey: partition) else { return }
        led.tenure.hasEnded = true
        leaderCount -= led.leaders.count
        passes.run {
            guard let group = led.leaders.name(after: nil) else { return false }
            led.reports[group] = nil
            led.leaders[group].take()?.stop()
            return true
        }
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
        return !holding.isEmpty
            || byPartition.contains { $0.key < call.partition && $0.value.leaders[group.text]?.isolator.phase(of: id) != nil }
    }

    private func leaders(of group: Name, where isWanted: (SharePartitionLeader) -> Bool = { _ in true }) -> [SharePartitionLeader] {
        byPartition.values.compactMap { $0.leaders[group.text] }.filter(isWanted).sorted { $0.id < $1.id }
    }

    /// The partition that has had its turn comes last. Those without unfinished records have held nothing back.
    private func resumeLeaders(of group: Name, after partition: RaftGroupID) {
        let busy = leaders(of: group) { $0.state.startOffset < $0.partition.offsets.upperBound }
        for leader in busy where leader.id > partition { leader.resume() }
        for leader in busy where leader.id <= partition { leader.resume() }
    }

    // MARK: - Reports

    /// Has the partition's groups report the unfinished records that its log has lost, and renews their stored metrics. Call it regularly.
    package func inspect(_ partition: RaftGroupID) {
        guard let led = byPartition[partition], !led.isInspecting else { return }
        led.isInspecting = true
        var cursor = NameCursor()
        passes.run { [unowned self] in
            guard !led.tenure.hasEnded, let group = cursor.next(in: led.leaders), let leader = led.leaders[group] else {
                led.isInspecting = false
                return false
            }
            leader.noticeDeletedRecords()
            led.reports[group] = report(of: leader)
            return true
        }
    }

    var partitionGroupsMax: Int { limits.partitionGroupsMax }

    private static let groupsLimit = StoredLimit(
        "partition_share_groups", counts: "share groups", effect: "assigns the partition to no further share group",
        remedy: "delete unused share groups, or raise `limits.shares.partition-groups-max`")

    /// The usage of the node's memory, and of the partition with the most groups that this core leads.
    var limitUsages: [LimitUsage] {
        let fullest = byPartition.max { ($0.value.leaders.count, $0.key) < ($1.value.leaders.count, $1.key) }?.value.leaders ?? [:]
        let memory = budget.usage(withCrowdOf: fullest.count)
        guard let partition = fullest.first(where: { _ in true })?.value.partition else { return [memory] }
        let name = "partition \(partition.topic)-\(partition.index)"
        return [memory, Self.groupsLimit.usage(fullest.count, of: partitionGroupsMax, in: name)]
    }

    /// nil unless this core leads all the partitions.
    func tables(of partitions: [RaftGroupID]) -> [(partition: RaftGroupID, table: DeliveryTable)]? {
        let tables = partitions.compactMap { id in engine.shares(of: id).map { (partition: id, table: $0.table) } }
        return tables.count == partitions.count ? tables : nil
    }

    package func checkInvariants(in partition: RaftGroupID, _ audit: inout InvariantAudit) {
        for (_, leader) in byPartition[partition]?.leaders ?? [:] {
            guard let state = engine.shares(of: partition)?.table[leader.group], state.epoch == leader.epoch else { continue }
            DeliveryInvariants.check(state, leader.dispatcher, &audit)
            DeliveryInvariants.checkReservations(leader.isolator.reservedOffsets, leader.dispatcher, &audit)
        }
    }

    /// One table for each partition, in no order. If the leaders are too many for one turn, the reports are those of the last inspection.
    var reportTables: [SortedNameTable<SharePartitionReport>] {
        if leaderCount <= NameCursor.stepsPerTurn {
            for led in byPartition.values { for (group, leader) in led.leaders { led.reports[group] = report(of: leader) } }
        }
        return byPartition.values.map(\.reports)
    }

    package var reports: [SharePartitionReport] { reportTables.flatMap { $0.map(\.value) } }

    private func report(of leader: SharePartitionLeader) -> SharePartitionReport {
        let (figures, oldest) = leader.describe(from: 0, rangesMax: 0, maySearch: false)
        let now = runtime.environment.clock.wallTime.milliseconds
        return SharePartitionReport(
            group: leader.group.text, topic: leader.partition.topic, partition: leader.partition.index, figures: figures,
            oldestAge: oldest.timestamp().map { .milliseconds(max(0, now - $0)) }, tally: leader.dispatcher.tally,
            deleted: leader.deletions.total, bytes: leader.charge.bytes, fetchedAt: leader.fetchedAt)
    }
}

/// The share groups of one partition, for one leadership.
private final class LedShares {
    let tenure = ShareTenure()
    var leaders = SortedNameTable<SharePartitionLeader>()
    var reports = SortedNameTable<SharePartitionReport>()
    /// Whether some groups have no leader yet.
    var isStarting = false
    var isInspecting = false
}

/// Tells all share groups of a partition at once that its leadership has ended.
final class ShareTenure {
    fileprivate(set) var hasEnded = false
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
