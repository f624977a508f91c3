package import Coordination
package import Environment
package import KafkaProtocol

package typealias GroupDecision = Decision<GroupRecord, GroupEffect>

/// What the group coordinator asks its host to do. In a node, `GroupEffectPerformer` does it.
package enum GroupEffect: Equatable, Sendable {
    /// Asks the controller which of these topics were deleted. Report the response to ``OffsetCleaner/topicsDeleted(_:_:)``.
    case findDeletedTopics(Set<String>, at: WallTime)
    /// Runs the job on a worker thread. Report its result to ``TargetPlanner/finished(_:at:)``.
    case assign(AssignmentJob)
    /// Calls the leaders of the partitions. Report their responses to ``ShareStateKeeper/finished(_:_:at:)``.
    case changeShareState(ShareStateJob)
}

/// The coordinator of all of one shard's groups (classic, consumer, share and streams), while this node leads the shard. Confined to the
/// core that owns the shard.
///
/// Requests about offsets go to ``offsets``, and ConsumerGroupHeartbeat to ``consumer``. This type passes leadership and time on to the
/// parts. ConsumerGroups+Members.swift routes the classic requests to the protocol that has the group, and ConsumerGroups+Admin.swift
/// serves the admin requests.
package final class ConsumerGroups: CoordinatorLogic {
    package let offsets: OffsetManager
    package let classic: ClassicProtocol
    /// The groups of the consumer protocol (KIP-848).
    package let consumer: ServerAssignedGroups
    package let share: ShareGroups
    package let streams: StreamsGroups
    let state: GroupShardState

    /// The pending image.
    package var image: GroupsImage { state.image }
    package var memory: ShardMemory<GroupFootprint> { state.memory.shard }

    /// The groups that records have named since this was last set. Nothing is tracked while it is nil, which it becomes again when this
    /// node stops leading or rolls a decision back.
    package var changedGroups: SortedNameTable<Void>? {
        get { state.changedGroups }
        set { state.changedGroups = newValue }
    }

    /// Read at every decision. The host replaces them when the node's settings change.
    package var settings: GroupSettings {
        get { state.settings }
        set { state.settings = newValue }
    }

    /// - Parameters:
    ///   - exportsOffsets: whether committed offsets are copied to tiered storage.
    ///   - meter: shared by all shards of the core.
    ///   - load: shared likewise.
    ///   - catalog: returns the newest metadata.
    package init(
        settings: GroupSettings, limits: GroupLimits, random: SeededRandom, exportsOffsets: Bool = false,
        meter: RebalanceMeter = RebalanceMeter(), load: HeartbeatLoad = HeartbeatLoad(),
        memory: ShardMemory<GroupFootprint> = ShardMemory(),
        catalog: @escaping () -> any GroupCatalog
    ) {
        let state = GroupShardState(
            settings: settings, limits: limits, random: random, meter: meter, memory: GroupMemory(shard: memory),
            catalog: catalog)
        let classic = ClassicProtocol(state: state)
        let consumers = ConsumerGroupTable(state: state, load: load)
        let memberships = Memberships(state: state, classic: classic.table, consumer: consumers)
        self.state = state
        self.classic = classic
        consumer = ServerAssignedGroups(table: consumers, classic: classic, memberships: memberships)
        share = ShareGroups(table: ShareGroupTable(state: state, load: load, memberships: memberships))
        streams = StreamsGroups(table: StreamsGroupTable(state: state, load: load), classic: classic.table)
        offsets = OffsetManager(state: state, memberships: memberships, exports: exportsOffsets)
    }

    package func lead(_ image: GroupsImage, at now: Instant, in cluster: any ClusterContext) {
        state.load(image)
        let adoption = Adoption(now: now, isAfterSilence: cluster.hasSilentPeer, state: state)
        classic.table.adoptMembers(adoption)
        consumer.lead(adoption)
        share.lead(adoption)
        streams.lead(adoption)
        offsets.lead(at: now)
    }

    package var largeTables: any Sendable { (state.image, memory.table, state.tallies) }

    package func resign(_ error: CoordinatorError) {
        classic.table.failParked(error)
        consumer.table.failHeld(error)
        share.table.resign(error)
        streams.table.resign()
        offsets.resign(error)
        state.unload()
    }

    package var nextDeadline: Instant? {
        if state.memory.isCounting { return Instant(nanoseconds: .min) }
        let members = Instant.earliest(classic.table.deadlines.next, Instant.earliest(consumer.table.timers.next, share.table.timers.next))
        return Instant.earliest(members, Instant.earliest(streams.table.timers.next, offsets.nextDeadline))
    }

    package func timePassed(topics: any TopicView, _ decision: inout GroupDecision) {
        state.memory.countInherited(in: state.image)
        classic.liveness.timePassed(&decision)
        consumer.timePassed(&decision)
        share.timePassed(&decision)
        streams.table.timePassed(&decision)
        offsets.timePassed(topics: topics, &decision)
    }
}
