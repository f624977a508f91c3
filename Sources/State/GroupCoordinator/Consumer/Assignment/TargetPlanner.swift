import Coordination
package import Environment
import GroupAssignment
import KafkaProtocol

/// Where a group's next target assignment stands.
struct TargetPlanning {
    enum Job {
        case none
        case running(number: UInt64, since: Instant)
        case finished(AssignmentResult, since: Instant)
    }

    var job = Job.none
    /// The ``GroupCatalog/version`` that the last job saw; nil if the target must be checked again anyway.
    var checkedVersion: UInt64?
    /// The static members that were replaced since the job began. Its result has their old ids.
    var replacements = 0
    /// The results that were dropped in a row.
    var dropped = 0
    /// No job begins before then.
    var notBefore = Instant.origin
    /// Set if there was no memory for further partitions: when to try again.
    var growthRetry: Instant?
    /// The regular expressions that the last job could not match against all topics.
    var overruns = NameTable<ExpressionMatches.Overrun>()
    let timer = TimerSlot()

    var isRunning: Bool { if case .running = job { true } else { false } }
}

/// Keeps the target assignments of a shard's consumer groups current. A small group is assigned at once. For a large one, the host runs an
/// ``AssignmentJob`` on a worker thread, one at a time for each group.
package final class TargetPlanner {
    /// After this many outdated results in a row, the next is used, so that constant joins cannot keep a group without any assignment.
    private static let droppedMax = 3
    /// A group with more members pauses after each job on the core, so that a burst of joins shares a few jobs.
    private static let unpacedMembersMax = 64
    private static let pausePerMember: Duration = .microseconds(25)
    /// How long a new coordinator waits for its metadata to catch up. Only a recovery from a lost majority can keep it behind for good.
    static let catchUpMax: Duration = .seconds(30)
    private static let growthRetryPause: Duration = .seconds(5)

    var matchingStepsMax = TopicExpression.maximumSteps
    private let state: GroupShardState
    private let table: ConsumerGroupTable
    private var jobs: UInt64 = 0
    private var catchUpEnd = Instant.origin

    init(state: GroupShardState, table: ConsumerGroupTable) {
        self.state = state
        self.table = table
    }

    func lead(at now: Instant) { catchUpEnd = now + Self.catchUpMax }

    /// Whether this node has led for so short a time that its metadata may still be older than its predecessor's.
    func isCatchingUp(at now: Instant) -> Bool { now < catchUpEnd }

    /// Takes the result of ``GroupEffect/assign(_:)``. It needs no decision, so it cannot be lost to a full log. The shard's next deadline
    /// changes.
    package func finished(_ result: AssignmentResult, at now: Instant) {
        guard let group = table.live[result.group], case .running(result.number, let since) = group.planning.job else { return }
        group.planning.job = .finished(result, since: since)
        table.timers.arm(group.planning.timer, for: .target(group), at: now)
    }

    /// Computes a new target, or begins to, if the members or the metadata have changed.
    func refresh(_ group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        if case .finished(let result, let since) = group.planning.job {
            group.planning.job = .none
            // The worker thread serves all groups, so one group may keep it busy for half of the time at most.
            group.planning.notBefore = decision.now + (decision.now - since)
            install(result, in: group, &decision)
        }
        let catalog = state.catalog
        guard !group.planning.isRunning, isDue(group, catalog, at: decision.now) else { return }
        guard group.planning.notBefore <= decision.now else {
            return table.timers.arm(group.planning.timer, for: .target(group), at: group.planning.notBefore)
        }
        group.planning.checkedVersion = catalog.version
        group.planning.replacements = 0
        guard let result = begin(for: group, catalog, &decision) else { return }
        let members = group.members.count
        if members > Self.unpacedMembersMax { group.planning.notBefore = decision.now + Self.pausePerMember * members }
        install(result, in: group, &decision)
    }

    /// Whether the group will have a new target in a moment.
    func isAssigning(_ group: LiveConsumerGroup, at now: Instant) -> Bool {
        !group.logged.hasCurrentTarget && (group.planning.isRunning || group.planning.notBefore < now + state.limits.heartbeatPause)
    }

    private func isDue(_ group: LiveConsumerGroup, _ catalog: any GroupCatalog, at now: Instant) -> Bool {
        let logged = group.logged
        // With older metadata than its predecessor had, a new coordinator would take the newest topics away.
        if catalog.version < logged.metadataVersion, isCatchingUp(at: now) { return false }
        guard logged.hasCurrentTarget else { return true }
        if let retry = group.planning.growthRetry, retry <= now { return true }
        return group.planning.checkedVersion != catalog.version
    }

    /// - Returns: the result if the job was small enough to run here.
    private func begin(for group: LiveConsumerGroup, _ catalog: any GroupCatalog, _ decision: inout GroupDecision) -> AssignmentResult? {
        jobs += 1
        if let retry = group.planning.growthRetry, retry <= decision.now { group.planning.growthRetry = nil }
        let job = AssignmentJob(
            group: group.name, number: jobs, membership: group.logged, catalog: catalog, mayGrow: group.planning.growthRetry == nil,
            matchingStepsMax: matchingStepsMax)
        if job.isWithin(state.limits.inlineAssignmentMax) { return job.run() }
        group.planning.job = .running(number: jobs, since: decision.now)
        decision.emitImmediately(.assign(job))
        return nil
    }

    private func install(_ result: AssignmentResult, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        group.planning.overruns = result.overruns
        guard var target = result.target else { return }
        guard hasMemory(for: target, in: group) else {
            // The group must still rebalance, so the next job leaves the further partitions out.
            group.planning.growthRetry = decision.now + Self.growthRetryPause
            group.planning.checkedVersion = nil
            return table.timers.arm(group.planning.timer, for: .target(group), at: decision.now)
        }
        let epoch = group.logged.epoch
        let assignmentEpoch = group.logged.assignmentEpoch
        if result.epoch != epoch || group.planning.replacements > 0 {
            group.planning.checkedVersion = nil
            group.planning.dropped += 1
            // An outdated result can only be the target of its own epoch, with the current epoch's target still to come.
            guard group.planning.dropped > Self.droppedMax, result.epoch != epoch, result.epoch != assignmentEpoch else { return }
        } else if epoch == assignmentEpoch {
            table.raiseEpoch(of: group, result.cause.map { [$0] } ?? [], &decision)
            target.epoch = group.logged.epoch
        }
        group.planning.dropped = 0
        log(target, of: group, &decision)
        group.planning.notBefore = max(group.planning.notBefore, decision.now + state.catalog.timing(of: group.name).assignmentInterval)
        for change in target.members { table.wake(change.member, in: group, at: decision.now) }
        // Other members reach the new epoch when their short holds end. Classic members are held for seconds.
        guard group.logged.index.classicMembers > 0, group.heldHeartbeats > 0 else { return }
        for (id, member) in group.members.inOrder {
            if case .classic = member.held { table.wake(id, in: group, at: decision.now) }
        }
    }

    /// No request announces the partitions that an expression matches, or that are created later. A rejection shows in the node's health.
    private func hasMemory(for target: ConsumerChange.Target, in group: LiveConsumerGroup) -> Bool {
        guard let topics = target.topics else { return true }
        let growth = topics.reduce(0) { $0 + $1.footprint } - group.logged.topics.values.reduce(0) { $0 + $1.footprint }
        return state.memory.shard.admits(growth, for: group.name, by: nil)
    }

    /// Gives a group that has lost its last member an empty target, so that its assignment epoch does not stay behind (KAFKA-20442).
    func clearTarget(of group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        let version = max(group.logged.metadataVersion, state.catalog.version)
        log(
            ConsumerChange.Target(epoch: group.logged.epoch, assignor: "", metadataVersion: version, topics: [], members: []), of: group,
            &decision)
    }

    private func log(_ target: ConsumerChange.Target, of group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        var target = target
        let draft = group.draft ?? .inherited(at: decision.now)
        target.fact = draft.fact(generation: target.epoch, members: group.members.count, at: decision)
        if target.epoch == group.logged.epoch { group.draft = nil }
        table.watch.beginWait(of: group.name, at: decision.now)
        table.log(.target(target), of: group, &decision)
    }
}

extension RebalanceDraft {
    /// The draft of a rebalance that began under another coordinator.
    static func inherited(at now: Instant) -> RebalanceDraft {
        var draft = RebalanceDraft(begunAt: nil, begun: now)
        draft.note(RebalanceCause(.coordinatorMoved))
        return draft
    }
}
