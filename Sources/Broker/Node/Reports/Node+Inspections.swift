package import Environment
package import Gateway
package import GroupCoordinator
package import Replication

// Diagnostic queries for operators. Thread-safe.

extension Node {
    /// The result of looking up a consumer group.
    package enum GroupFound: Sendable {
        case here(GroupInspection)
        /// Another node is the group's coordinator; nil if the coordinator is unknown.
        case elsewhere(NodeID?)
        /// This node is the coordinator for the group id, and has no such group.
        case unknown
    }

    /// Looks for a consumer group. `done` is called on a core, or at once.
    package func inspect(group: String, _ done: @escaping @Sendable (GroupFound) -> Void) {
        guard let shard = gateway.metadata.current.shards?.group(for: group) else { return done(.elsewhere(nil)) }
        let leader = gateway.leaders.leader(of: shard)?.node
        inboxes[gateway.owner(of: shard)].post { core in
            guard let coordinator = core.gateway.coordinators[shard], coordinator.isLeading else {
                return done(.elsewhere(leader == core.context.nodeID ? nil : leader))
            }
            done(coordinator.logic.inspect(group, at: core.context.environment.clock.now).map { .here($0) } ?? .unknown)
        }
    }

    /// Lists up to `count` Raft groups with a replica here, sorted by id. `done` also gets their total number.
    /// - Parameter all: whether to include healthy groups.
    package func raftGroups(all: Bool, atMost count: Int, _ done: @escaping @Sendable ([RaftInspection], _ all: Int) -> Void) {
        ask({ ($0.replication.inspect(all: all, atMost: count), $0.replication.groups.count) }) { (answers: [([RaftInspection], Int)]) in
            done(Array(answers.flatMap(\.0).sorted { $0.group < $1.group }.prefix(count)), answers.reduce(0) { $0 + $1.1 })
        }
    }

    /// Lists up to `count` client connections. `done` also gets their total number.
    package func connections(atMost count: Int, _ done: @escaping @Sendable ([ConnectionReport], _ all: Int) -> Void) {
        ask({ core in
            let connections = core.gateway.connections
            return (
                connections?.report(atMost: count, at: core.context.environment.clock.now) ?? [], connections?.connectionCount ?? 0
            )
        }) { (answers: [([ConnectionReport], Int)]) in
            done(Array(answers.flatMap(\.0).prefix(count)), answers.reduce(0) { $0 + $1.1 })
        }
    }
}
