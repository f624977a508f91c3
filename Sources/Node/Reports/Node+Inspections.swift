public import Environment
public import Gateway
public import GroupCoordinator
public import Replication

// What a node tells people who look for a fault. Any thread asks.

extension Node {
    /// What became of the question for a group.
    public enum GroupFound: Sendable {
        case here(GroupInspection)
        /// Another node coordinates it; nil: none is known.
        case elsewhere(NodeID?)
        /// This node coordinates it, or would, and knows of no such group.
        case unknown
    }

    /// Looks for a consumer group. `done` is called on a core, or at once.
    public func inspect(group: String, _ done: @escaping @Sendable (GroupFound) -> Void) {
        guard let shard = gateway.metadata.current.shards?.group(for: group) else { return done(.elsewhere(nil)) }
        let leader = gateway.leaders.leader(of: shard)?.node
        inboxes[gateway.owner(of: shard)].post { core in
            guard let coordinator = core.gateway.coordinators[shard], coordinator.isLeading else {
                return done(.elsewhere(leader == core.context.nodeID ? nil : leader))
            }
            done(coordinator.logic.inspect(group, at: core.context.node.environment.clock.now).map { .here($0) } ?? .unknown)
        }
    }

    /// Raft groups with a member here, at most so many, in order; and how many there are.
    /// - Parameter all: also those that are well.
    public func raftGroups(all: Bool, atMost count: Int, _ done: @escaping @Sendable ([RaftInspection], _ all: Int) -> Void) {
        ask({ ($0.replication.inspect(all: all, atMost: count), $0.replication.groups.count) }) { (answers: [([RaftInspection], Int)]) in
            done(Array(answers.flatMap(\.0).sorted { $0.group < $1.group }.prefix(count)), answers.reduce(0) { $0 + $1.1 })
        }
    }

    /// The client connections, at most so many, and how many there are.
    public func connections(atMost count: Int, _ done: @escaping @Sendable ([ConnectionReport], _ all: Int) -> Void) {
        let share = (count + inboxes.count - 1) / inboxes.count
        ask({ core in
            let connections = core.gateway.connections
            return (
                connections?.report(atMost: share, at: core.context.node.environment.clock.now) ?? [], connections?.connectionCount ?? 0
            )
        }) { (answers: [([ConnectionReport], Int)]) in
            done(Array(answers.flatMap(\.0).prefix(count)), answers.reduce(0) { $0 + $1.1 })
        }
    }
}
