import Coordination
package import Environment

/// The consumer groups (KIP-848) of one shard, whose partitions the coordinator assigns. It connects the parts, and passes leadership and
/// time on to them.
package final class ServerAssignedGroups {
    /// A member's step costs far more than a classic deadline, and a new target can wake thousands of members. Other groups on the core
    /// wait for a whole turn.
    static let timersPerTurn = 64

    package let heartbeats: ConsumerHeartbeats
    package let planner: TargetPlanner
    let table: ConsumerGroupTable
    let roster: ConsumerRoster
    let bridge: ClassicMemberBridge
    let reporter: ConsumerReporter

    init(table: ConsumerGroupTable, classic: ClassicProtocol, memberships: Memberships) {
        let state = table.state
        let planner = TargetPlanner(state: state, table: table)
        let migration = GroupMigration(state: state, table: table, classic: classic)
        let roster = ConsumerRoster(state: state, table: table, planner: planner, migration: migration)
        self.table = table
        self.planner = planner
        self.roster = roster
        heartbeats = ConsumerHeartbeats(roster: roster, memberships: memberships)
        bridge = ClassicMemberBridge(roster: roster, classic: classic)
        reporter = ConsumerReporter(state: state, table: table)
    }

    func lead(_ adoption: Adoption) {
        table.adoptMembers(adoption)
        planner.lead(at: adoption.now)
    }

    /// The groups whose rebalance has stalled, sorted by name.
    package func stalledRebalances(at now: Instant) -> [StalledRebalance] {
        table.watch.stalled(among: table.live, for: table.state.limits.rebalanceStallMax, at: now)
    }

    /// The groups with a regular expression that gets no new topics, because matching it takes too many steps. In no order.
    package var groupsWithCostlyExpressions: [String] {
        table.live.unordered.filter { !$0.planning.overruns.isEmpty }.map(\.name)
    }

    /// Handles the timers that are due, or as many as fit one turn.
    func timePassed(_ decision: inout GroupDecision) {
        for _ in 0..<min(table.state.limits.deadlinesPerTurn, Self.timersPerTurn) {
            switch table.timers.due(at: decision.now) {
            case .expiry(let group, let member): roster.expiryPassed(of: member, in: group, &decision)
            case .target(let group): planner.refresh(group, &decision)
            case .hold(let group, let member):
                switch group.takeHeartbeat(of: member) {
                case .consumer(let open): heartbeats.resume(open, of: member, in: group, &decision)
                case .classic(let parked): bridge.resume(parked, of: member, in: group, &decision)
                case nil: break
                }
            case nil: return
            }
        }
    }
}
