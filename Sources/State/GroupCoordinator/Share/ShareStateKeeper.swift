package import Coordination
package import Environment
package import KafkaProtocol

/// Creates, resets and deletes the delivery state that the partitions keep for a shard's share groups.
///
/// It logs what it intends before it emits a ``ShareStateJob``, so a new coordinator completes creations and deletions. It does not
/// complete a reset: the client gets an error and repeats it.
package final class ShareStateKeeper {
    private static let requestsMax = 16
    private static let retryPause: Duration = .milliseconds(500)
    private static let auditInterval: Duration = .seconds(60)
    private static let auditIntervalAfterRecovery: Duration = .seconds(2)
    /// The host gives up sooner. This covers an effect that was dropped.
    private static let jobTimeout: Duration = .seconds(15)
    /// How long a new coordinator waits for its metadata to catch up. Only a recovery from a lost majority can keep it behind for good.
    private static let catchUpMax: Duration = .seconds(30)

    private let state: GroupShardState
    private let table: ShareGroupTable
    private var jobs: UInt64 = 0
    /// The highest state epoch that this node has used, for a group that is deleted and created again within a millisecond.
    private var lastStateEpoch: Int64 = 0
    private var catchUpEnd = Instant.origin

    init(table: ShareGroupTable) {
        state = table.state
        self.table = table
    }

    func lead(at now: Instant) { catchUpEnd = now + Self.catchUpMax }

    // MARK: - Requests

    /// AlterShareGroupOffsets. It creates the group if there is none.
    /// - Parameters:
    ///   - topics: those of `offsets`.
    ///   - isRestore: the topics are being restored and deliver nothing yet, so the group may have members.
    package func reset(
        _ name: String, to offsets: [GroupTopicPartition: Int64], in topics: [AssignedTopic], from client: GroupClient,
        isRestore: Bool = false, reply: @escaping Reply<ShareAdminResult>, _ decision: inout GroupDecision
    ) {
        do throws(MemberRefusal) {
            try table.checkName(name, decision)
            let known = state.membership(of: name)?.share?.topics
            let growth = topics.reduce(known == nil ? 1 : 0) { $0 + (known?[$1.id] == nil ? $1.footprint : 0) }
            try table.checkMemory(for: growth, in: name, from: client)
        } catch {
            return decision.respond(reply, ShareAdminResult(code: error.code, message: error.message))
        }
        enqueue(.reset(offsets, in: topics), for: name, allowsMembers: isRestore, reply: reply, &decision)
    }

    /// DeleteShareGroupOffsets. The result has no partitions of a topic that the group does not have.
    package func deleteOffsets(
        of name: String, in topics: Set<KafkaUUID>, reply: @escaping Reply<ShareAdminResult>, _ decision: inout GroupDecision
    ) {
        guard state.membership(of: name)?.share != nil else {
            return decision.respond(reply, ShareAdminResult(code: .groupIdNotFound, message: "There is no share group with this id."))
        }
        enqueue(.deleteTopics(topics), for: name, reply: reply, &decision)
    }

    /// The group stays until its state is gone from all partitions, so that a new group of the same name inherits none.
    func deleteGroup(_ name: String, reply: @escaping Reply<ErrorCode>, _ decision: inout GroupDecision) {
        enqueue(.deleteGroup, for: name, reply: { reply($0.map(\.code)) }, &decision)
    }

    private func enqueue(
        _ change: ShareUpkeep.Change, for name: String, allowsMembers: Bool = false, reply: @escaping Reply<ShareAdminResult>,
        _ decision: inout GroupDecision
    ) {
        let group = table.open(name, &decision)
        guard group.members.isEmpty || allowsMembers else {
            return decision.respond(reply, ShareAdminResult(code: .nonEmptyGroup, message: "The group has members. Stop them first."))
        }
        let isBeingDeleted = if case .deleteGroup = group.upkeep.requests.last?.change { true } else { false }
        guard group.upkeep.requests.count < Self.requestsMax, !isBeingDeleted else {
            return decision.respond(reply, ShareAdminResult(code: .coordinatorLoadInProgress, message: "The group is being changed."))
        }
        group.upkeep.requests.append(ShareUpkeep.AdminRequest(change: change, reply: reply))
        advance(group, &decision)
    }

    // MARK: - Jobs

    /// Takes the result of ``GroupEffect/changeShareState(_:)``, one code for each step. It needs no decision, so it cannot be lost to a
    /// full log. The shard's next deadline changes.
    package func finished(_ job: ShareStateJob, _ results: [ErrorCode], at now: Instant) {
        guard let group = table.live[job.group], group.upkeep.running?.job.number == job.number else { return }
        group.upkeep.running?.results = results
        wake(group, at: now)
    }

    /// Shortens the wait for the group's next audit. Its members get no records from a partition that has lost its state until then.
    func hastenAudit(of name: String) { table.live[name]?.upkeep.isAuditUrgent = true }

    /// Concludes the group's job if it has ended, and starts the next one that is due.
    func advance(_ group: LiveShareGroup, _ decision: inout GroupDecision) {
        let now = decision.now
        if let running = group.upkeep.running {
            guard running.results != nil || running.deadline <= now else { return wake(group, at: running.deadline) }
            group.upkeep.running = nil
            conclude(running, of: group, &decision)
        }
        let catalog = state.catalog
        // With older metadata than its predecessor had, a new coordinator would take the newest topics for deleted.
        guard catalog.version >= group.logged.metadataVersion || now >= catchUpEnd else { return wake(group, at: now + Self.retryPause) }
        if let request = group.upkeep.requests.first {
            let steps = prepare(request.change, in: group, &decision)
            return start(steps, of: group, isRequested: true, &decision)
        }
        let interval = group.upkeep.isAuditUrgent ? Self.auditIntervalAfterRecovery : Self.auditInterval
        let isAudit = group.upkeep.auditedAt.map { $0 + interval <= now } ?? true
        if isAudit || group.upkeep.checkedVersion != catalog.version || group.upkeep.retryAt.map({ $0 <= now }) ?? false {
            group.upkeep.checkedVersion = catalog.version
            group.upkeep.retryAt = nil
            if isAudit {
                group.upkeep.auditedAt = now
                group.upkeep.isAuditUrgent = false
            }
            let steps = prepareUpkeep(of: group, catalog, isAudit: isAudit, &decision)
            if !steps.isEmpty { return start(steps, of: group, isRequested: false, &decision) }
        }
        if let retry = group.upkeep.retryAt { wake(group, at: retry) }
        table.closeIfIdle(group, at: now)
    }

    private func wake(_ group: LiveShareGroup, at time: Instant) { table.timers.arm(group.upkeep.timer, for: .upkeep(group), at: time) }

    private func start(_ steps: [ShareStateJob.Step], of group: LiveShareGroup, isRequested: Bool, _ decision: inout GroupDecision) {
        jobs += 1
        lastStateEpoch = max(max(lastStateEpoch, group.logged.stateEpoch).saturatingAdd(1), decision.wallTime.milliseconds)
        group.log(.stateEpoch(lastStateEpoch, metadataVersion: state.catalog.version), &decision)
        let job = ShareStateJob(group: group.name, stateEpoch: lastStateEpoch, steps: steps, number: jobs)
        let deadline = decision.now + (steps.isEmpty ? .zero : Self.jobTimeout)
        group.upkeep.running = ShareUpkeep.Running(job: job, isRequested: isRequested, deadline: deadline)
        if !steps.isEmpty { decision.emit(.changeShareState(job)) }
        wake(group, at: deadline)
    }

    /// Follows the subscriptions and the metadata, and returns the steps that are outstanding.
    private func prepareUpkeep(
        of group: LiveShareGroup, _ catalog: any GroupCatalog, isAudit: Bool, _ decision: inout GroupDecision
    ) -> [ShareStateJob.Step] {
        // A topic's deletion removes the state with the partitions.
        for (id, _) in group.logged.topicsInOrder where catalog.name(ofTopic: id) == nil { set(nil, of: id, in: group, &decision) }
        var steps = deletions(in: group) { _ in true }
        let subscribed = group.logged.subscribedNames
        for name in subscribed.union(group.logged.grownTopics(in: catalog)).sorted() {
            guard let found = catalog.topic(named: name.text), let topic = extended(to: found, in: group) else { continue }
            let growth = topic.footprint - (group.logged.topics[found.id]?.footprint ?? 0)
            guard state.memory.shard.admits(growth, for: group.name, by: nil) else {
                group.upkeep.retryAt = decision.now + Self.retryPause
                continue
            }
            set(topic, of: found.id, in: group, &decision)
            var indexes = isAudit ? Array(0..<topic.partitionCount) : topic.unconfirmed
            if !subscribed.contains(name) { indexes.removeAll { $0 < topic.originalCount } }
            steps += indexes.map { index in
                ShareStateJob.Step(
                    partition: GroupTopicPartition(topic: found.id, partition: index),
                    action: .initialize(startOffset: topic.startOffset(of: index)))
            }
        }
        return steps
    }

    private func prepare(_ change: ShareUpkeep.Change, in group: LiveShareGroup, _ decision: inout GroupDecision) -> [ShareStateJob.Step] {
        let doomed: Set<KafkaUUID>
        switch change {
        case .reset(let offsets, let topics):
            for found in topics { if let topic = extended(to: found, in: group) { set(topic, of: found.id, in: group, &decision) } }
            // A topic that is still being deleted gets no step, and so no result.
            return offsets.filter { group.logged.topics[$0.key.topic]?.isDeleting == false }.sorted { $0.key < $1.key }.map {
                ShareStateJob.Step(partition: $0.key, action: .reset(startOffset: $0.value))
            }
        case .deleteTopics(let ids): doomed = ids
        case .deleteGroup: doomed = Set(group.logged.topics.keys)
        }
        for (id, var topic) in group.logged.topicsInOrder where doomed.contains(id) {
            topic.isDeleting = true
            set(topic, of: id, in: group, &decision)
        }
        return deletions(in: group, where: doomed.contains)
    }

    private func deletions(in group: LiveShareGroup, where isIncluded: (KafkaUUID) -> Bool) -> [ShareStateJob.Step] {
        group.logged.topicsInOrder.filter { $0.value.isDeleting && isIncluded($0.key) }.flatMap { id, topic in
            (0..<topic.partitionCount).map { ShareStateJob.Step(partition: GroupTopicPartition(topic: id, partition: $0), action: .delete) }
        }
    }

    /// The group's entry for the topic with all current partitions; nil while its former state is being deleted.
    private func extended(to found: AssignedTopic, in group: LiveShareGroup) -> ShareTopic? {
        let count = found.partitionCount
        var topic = group.logged.topics[found.id] ?? ShareTopic(name: found.name, originalCount: count, partitionCount: 0, unconfirmed: [])
        if count > topic.partitionCount {
            topic.unconfirmed += topic.partitionCount..<count
            topic.partitionCount = count
        }
        return topic.isDeleting ? nil : topic
    }

    private func set(_ topic: ShareTopic?, of id: KafkaUUID, in group: LiveShareGroup, _ decision: inout GroupDecision) {
        guard topic != group.logged.topics[id] else { return }
        group.log(.topic(id, topic), &decision)
        group.needsAssignment = true
    }

    private func conclude(_ running: ShareUpkeep.Running, of group: LiveShareGroup, _ decision: inout GroupDecision) {
        let steps = running.job.steps
        var result = ShareAdminResult()
        for (step, code) in zip(steps, running.results ?? steps.map { _ in .coordinatorNotAvailable }) {
            let isGone = step.action == .delete && code == .unknownTopicOrPartition
            // A later attempt has a higher epoch.
            result.partitions[step.partition] = isGone ? ErrorCode.none : code == .fencedStateEpoch ? .coordinatorNotAvailable : code
        }
        group.upkeep.rejectedTopic = nil
        for (id, indexes) in steps.map(\.partition).byTopic {
            guard var topic = group.logged.topics[id] else { continue }
            func code(_ index: Int32) -> ErrorCode? { result.partitions[GroupTopicPartition(topic: id, partition: index)] }
            let isComplete = indexes.allSatisfy { code($0) == ErrorCode.none }
            if !isComplete { group.upkeep.retryAt = decision.now + Self.retryPause }
            if indexes.contains(where: { code($0) == .groupMaxSizeReached }) { group.upkeep.rejectedTopic = topic.name }
            // Members may be waiting to use the topic anew.
            if topic.isDeleting, isComplete { group.upkeep.checkedVersion = nil }
            topic.unconfirmed.removeAll { code($0) == ErrorCode.none }
            set(topic.isDeleting && isComplete ? nil : topic, of: id, in: group, &decision)
        }
        guard running.isRequested else { return }
        let request = group.upkeep.requests.removeFirst()
        if case .deleteGroup = request.change {
            if group.logged.topics.isEmpty {
                state.log(.deleted, of: group.name, in: &decision)
            } else {
                result.code = .coordinatorNotAvailable
            }
        }
        decision.respond(request.reply, result)
    }
}

extension ShareMembership {
    /// The group's topics with added partitions in which it has no state yet. In no order.
    func grownTopics(in catalog: any GroupCatalog) -> [Name] {
        var names: [Name] = []
        for (id, topic) in topics where !topic.isDeleting {
            guard let found = catalog.topic(named: topic.name), found.id == id else { continue }
            let isUnconfirmed = topic.unconfirmed.contains { $0 >= topic.originalCount }
            if isUnconfirmed || found.partitionCount > topic.partitionCount { names.append(Name(topic.name)) }
        }
        return names
    }
}
