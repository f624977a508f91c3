package import Coordination
package import Environment
import KafkaProtocol

package typealias GroupDecision = Decision<GroupRecord, GroupEffect>

/// What the group coordinator asks its host to do. In a node, `DeletedTopicFinder` does it.
package enum GroupEffect: Equatable, Sendable {
    /// Asks the controller which of these topics were deleted. Report the response to ``OffsetCleaner/topicsDeleted(_:_:)``.
    case findDeletedTopics(Set<String>, at: WallTime)
}

/// The coordinator of one shard's consumer groups, while this node leads the shard. Confined to the core that owns the shard.
///
/// Requests about offsets go to ``offsets``, and those of the classic group protocol to ``classic``. This type passes leadership and time
/// on to both, and serves the admin requests that apply to groups of any protocol.
package final class ConsumerGroups: CoordinatorLogic {
    package let offsets: OffsetManager
    package let classic: ClassicProtocol
    let state: GroupShardState

    package var image: GroupsImage { state.image }

    /// Read at every decision. The host replaces them when the node's settings change.
    package var settings: GroupSettings {
        get { state.settings }
        set { state.settings = newValue }
    }

    /// - Parameters:
    ///   - exportsOffsets: whether committed offsets are copied to tiered storage.
    ///   - meter: shared by all shards of the core.
    package init(
        settings: GroupSettings, limits: GroupLimits, random: SeededRandom, exportsOffsets: Bool = false, mutant: Mutant? = nil,
        meter: RebalanceMeter = RebalanceMeter(), memory: ShardMemory<GroupFootprint> = ShardMemory()
    ) {
        let state = GroupShardState(
            settings: settings, limits: limits, random: random, mutant: mutant, meter: meter, memory: GroupMemory(shard: memory))
        let classic = ClassicProtocol(state: state)
        self.state = state
        self.classic = classic
        offsets = OffsetManager(state: state, memberships: Memberships(state: state, classic: classic.table), exports: exportsOffsets)
    }

    package func lead(_ image: GroupsImage, at now: Instant, in cluster: any ClusterContext) {
        state.load(image)
        classic.table.adoptMembers(at: now, afterSilence: cluster.hasSilentPeer)
        offsets.lead(at: now)
    }

    package func resign(_ error: CoordinatorError) {
        classic.table.failParked(error)
        offsets.resign(error)
        state.unload()
    }

    package var nextDeadline: Instant? { Instant.earliest(classic.table.deadlines.next, offsets.nextDeadline) }

    package func timePassed(topics: any TopicView, _ decision: inout GroupDecision) {
        classic.liveness.timePassed(&decision)
        offsets.timePassed(topics: topics, &decision)
    }
}
