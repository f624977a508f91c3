import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Turns a classic group into a consumer group and back while its members keep consuming. Each direction is one log entry, and leaves the
/// offsets alone. Members keep their ids, and their generation is their member epoch, so their commits stay valid.
struct GroupMigration {
    /// A classic member as it will be in the consumer group.
    struct Migrant {
        let id: String
        let info: ConsumerMemberInfo
        /// Its last assignment.
        let assigned: [GroupPartition]
        /// What it named as owned in its last JoinGroup. A cooperative member may still be revoking some of that.
        var claimed: [GroupPartition]
    }

    /// The assignors of the client libraries need no user data in an assignment. librdkafka's sticky assignor sends some anyway.
    private static let standardProtocols: Set<String> = ["range", "roundrobin", "sticky", "cooperative-sticky"]

    let state: GroupShardState
    let table: ConsumerGroupTable
    let classic: ClassicProtocol

    // MARK: - From classic to consumer

    /// Checks that a classic group can become a consumer group. It changes nothing.
    /// - Parameter mayLag: this node's metadata may lack topics that the members consume. Their owners would then be forgotten.
    /// - Returns: the members of its last generation. Newer ones own nothing, and join again.
    func migrants(of name: String, mayLag: Bool) throws(MemberRefusal) -> [Migrant] {
        guard let group = classic.table.live[name], !group.members.isEmpty else { return [] }
        func refusal(_ reason: String) -> MemberRefusal {
            MemberRefusal(
                .groupIdNotFound, "Cannot upgrade classic group \(name.prefix(bytesMax: 1024)) to consumer group because \(reason).")
        }
        let settings = state.catalog.settings
        guard settings.allowsUpgrade else { throw refusal("group.consumer.migration.policy does not allow it") }
        guard group.protocolType == ConsumerProtocolBytes.protocolType else { throw refusal("its members are not consumers") }
        guard group.members.count <= settings.membersMax else { throw refusal("it has more members than group.consumer.max.size") }
        let logged = classic.table.logged(name)
        var migrants: [Migrant] = []
        for member in group.inOrder {
            guard let imageID = member.imageID else { continue }
            guard let (info, claimed) = Self.parse(member.info) else { throw refusal("a member's subscription cannot be parsed") }
            var bytes = logged?.members[imageID]?.assignment ?? []
            if bytes.isEmpty { bytes = group.formerAssignments[member.id] ?? [] }
            let parsed = ConsumerProtocolBytes.parse(ConsumerProtocolAssignment.self, from: bytes)?.message
            guard let assignment = bytes.isEmpty ? ConsumerProtocolAssignment() : parsed else {
                throw refusal("a member's assignment cannot be parsed")
            }
            guard assignment.userData?.readableBytes ?? 0 == 0 || Self.standardProtocols.contains(group.protocolName ?? "") else {
                throw refusal(
                    "an unsupported custom assignor is in use. "
                        + "Please refer to the documentation or switch to a default assignor before re-attempting the upgrade")
            }
            let assigned = assignment.assignedPartitions.flatMap { topic in
                topic.partitions.map { GroupPartition(topic: topic.topic, partition: $0) }
            }
            if mayLag, assigned.contains(where: { info.subscription.names.containsSorted(Name($0.topic)) && !exists($0) }) {
                throw MemberRefusal(.coordinatorLoadInProgress, "The coordinator does not know all partitions of the group yet.")
            }
            migrants.append(Migrant(id: member.id, info: info, assigned: assigned, claimed: claimed))
        }
        // A claim can be outdated. An assignment takes precedence.
        let assigned = Set(migrants.flatMap(\.assigned))
        for index in migrants.indices { migrants[index].claimed.removeAll(where: assigned.contains) }
        return migrants
    }

    private func exists(_ partition: GroupPartition) -> Bool {
        partition.partition < state.catalog.topic(named: partition.topic)?.partitionCount ?? 0
    }

    /// Replaces a live classic group with a consumer group. Its generation becomes every epoch, and what each member owns its target.
    func upgrade(_ name: String, with migrants: [Migrant], _ decision: inout GroupDecision) -> LiveConsumerGroup {
        let epoch = migrants.isEmpty ? 1 : max(1, classic.table.logged(name)?.generation ?? 1)
        if let former = classic.table.live[name] {
            for member in former.inOrder.reversed() {
                classic.rebalancer.discard(member, from: former, answering: .rebalanceInProgress, &decision)
            }
            classic.table.forgetPendingMembers(of: former)
        }
        let group = table.open(name, epoch: epoch, &decision)
        guard !migrants.isEmpty else { return group }
        let catalog = state.catalog
        var topics = NameTable<AssignedTopic>()
        var targets: [ConsumerChange.MemberTarget] = []
        for migrant in migrants {
            var owned: Set<GroupTopicPartition> = []
            for named in migrant.assigned + migrant.claimed {
                guard let topic = catalog.topic(named: named.topic), (0..<topic.partitionCount).contains(named.partition) else { continue }
                topics[topic.name] = topic
                owned.insert(GroupTopicPartition(topic: topic.id, partition: named.partition))
            }
            let partitions = owned.filter { !group.heldPartitions.contains($0) }.sorted()
            let member = table.set(migrant.info, of: migrant.id, in: group, &decision)
            let progress = Reconciliation<GroupTopicPartition>(epoch: epoch, assigned: partitions.map { .init(item: $0, since: epoch) })
            table.set(progress, of: member, in: group, &decision)
            targets.append(ConsumerChange.MemberTarget(member: migrant.id, partitions: partitions))
        }
        let target = ConsumerChange.Target(
            epoch: epoch, assignor: "", metadataVersion: catalog.version, topics: topics.inOrder.map(\.value), members: targets)
        table.log(.target(target), of: group, &decision)
        return group
    }

    /// What a classic member's JoinGroup says about it; nil if its subscription cannot be parsed.
    static func parse(_ member: MemberImage) -> (info: ConsumerMemberInfo, owned: [GroupPartition])? {
        guard let metadata = member.protocols.first?.metadata,
            let subscription = ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: metadata)?.message
        else { return nil }
        // JoinGroup v0 has no rebalance timeout.
        let timeout = member.rebalanceTimeoutMilliseconds > 0 ? member.rebalanceTimeoutMilliseconds : member.sessionTimeoutMilliseconds
        let info = ConsumerMemberInfo(
            instanceID: member.instanceID, rackID: subscription.rackId?.isEmpty == false ? subscription.rackId : nil,
            clientID: member.clientID, clientHost: member.clientHost, rebalanceTimeoutMilliseconds: timeout,
            subscription: TopicSubscription(names: subscription.topics.map { Name($0) }, pattern: nil),
            classic: ConsumerMemberInfo.Classic(sessionTimeoutMilliseconds: member.sessionTimeoutMilliseconds, protocols: member.protocols))
        let owned = subscription.ownedPartitions.flatMap { topic in
            topic.partitions.map { GroupPartition(topic: topic.topic, partition: $0) }
        }
        return (info, owned)
    }

    // MARK: - From consumer to classic

    /// Makes an empty consumer or streams group a classic group.
    func reopenAsClassic(_ name: String, _ decision: inout GroupDecision) {
        state.log(.consumer(.ended(at: decision.wallTime)), of: name, in: &decision)
    }

    /// Makes the group classic if it has only classic members, and all have reached the epoch of the target assignment.
    ///
    /// Kafka does not wait for that. A member that is still at an older epoch would get ILLEGAL_GENERATION for its last commit.
    ///
    /// The classic group always rebalances, which gives it a group leader. Among Java clients, only the leader notices new partitions.
    /// - Returns: whether the group is classic now.
    func downgradeIfReady(_ group: LiveConsumerGroup, after causes: [RebalanceCause] = [], _ decision: inout GroupDecision) -> Bool {
        guard var generation = classicGeneration(of: group) else { return false }
        let cause = RebalanceCause(.protocolChanged, detail: "classic")
        generation.fact.begunAt = decision.wallTime
        generation.fact.causes = [cause] + causes.prefix(RebalanceFact.causesMax - 1)
        var assignments: [String: Bytes] = [:]
        for (id, member) in group.members.inOrder {
            assignments[id] = Bytes(group.classicAssignment(of: group.logged(member)).readableBytesView)
            table.failHeartbeat(of: member, in: group, with: .rebalanceInProgress, &decision)
        }
        table.close(group)
        reopenAsClassic(group.name, &decision)
        state.log(.generation(generation), of: group.name, in: &decision)
        state.log(.assignment(generation: generation.number, byMember: assignments, syncMilliseconds: 0), of: group.name, in: &decision)
        // The rebalance is logged too, so that a new coordinator does not take the group for stable (KAFKA-19546).
        state.log(.membersRemoved([], at: decision.wallTime), of: group.name, in: &decision)
        classic.table.adopt(group.name, cause: causes.first ?? cause, at: decision.now)
        return true
    }

    /// The generation that the group would have as a classic group; nil if it cannot become one yet.
    private func classicGeneration(of group: LiveConsumerGroup) -> GroupRecord.Generation? {
        let logged = group.logged
        // No member knows a later group epoch, and the classic group needs no target for it.
        let epoch = logged.assignmentEpoch
        guard logged.index.classicMembers == logged.members.count, state.catalog.settings.allowsDowngrade,
            logged.members.unordered.allSatisfy({ $0.progress.epoch == epoch && $0.progress.revoking.isEmpty })
        else { return nil }
        // A classic group would reject the members beyond `group.max.size` when they rejoin, which is fatal to their clients.
        guard logged.members.count <= Int(state.settings.membersMax) else { return nil }
        let members = logged.members.inOrder.map { id, member in
            MemberImage(
                id: id, instanceID: member.info.instanceID, clientID: member.info.clientID, clientHost: member.info.clientHost,
                sessionTimeoutMilliseconds: member.info.classic?.sessionTimeoutMilliseconds ?? 0,
                rebalanceTimeoutMilliseconds: member.info.rebalanceTimeoutMilliseconds, protocols: member.info.classic?.protocols ?? [])
        }
        guard let leader = members.first,
            let name = leader.protocols.first(where: { logged.index.protocolSupporters[$0.name] == members.count })?.name
        else { return nil }
        // A member that is about to sync will name its own first protocol, and the classic group would reject another than its own.
        for member in members where group.members[member.id]?.rebalanceDeadline?.cause == .notSynced {
            guard member.protocols.first?.name == name else { return nil }
        }
        let fact = RebalanceFact(
            generation: epoch, begunAt: WallTime(milliseconds: 0), causes: [], joinMilliseconds: 0, lastToJoin: nil,
            members: Int32(clamping: members.count))
        return GroupRecord.Generation(
            number: epoch, protocolType: ConsumerProtocolBytes.protocolType, protocolName: name, leader: leader.id, members: members,
            fact: fact)
    }
}

extension LiveConsumerGroup {
    /// The member's assignment as SyncGroup returns it, in the version of the member's subscription.
    func classicAssignment(of member: ConsumerMember) -> ByteBuffer {
        let metadata = member.info.classic?.protocols.first?.metadata ?? []
        let version = ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: metadata)?.version ?? 0
        var assignment = ConsumerProtocolAssignment()
        for run in member.progress.assigned.map(\.item).byTopic {
            guard let topic = name(ofTopic: run.topic) else { continue }
            assignment.assignedPartitions.append(
                .with {
                    $0.topic = topic
                    $0.partitions = run.partitions
                })
        }
        return ConsumerProtocolBytes.encode(assignment, version: version)
    }
}
