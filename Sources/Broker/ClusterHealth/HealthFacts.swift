package import Environment

/// What is known about a cluster at one moment. A node gathers the facts from its own state, and a command from the responses of all nodes.
package struct HealthFacts: Sendable {
    package struct Node: Sendable {
        /// The setting `node.state`.
        package enum State: String, Sendable {
            case active, drained, leaving
        }

        /// The result of connecting to the node's advertised address.
        package enum Contact: Sendable, Equatable {
            case notTried
            case responds
            case failed(reason: String)
            /// Something else responds there, for example "node 2".
            case leadsElsewhere(address: String, to: String)
        }

        package var id: NodeID
        package var state: State
        package var contact: Contact
        package var rack: String?
        /// Whether it is known to have no replica and no vote.
        package var holdsNothing = false
        /// The node's own status report; nil if it was not requested or not returned.
        package var report: NodeReport?
        /// How its registered security settings differ from the cluster's. These come from the metadata, so any node can report them.
        package var securityProblems: [NodeProblem] = []

        package init(_ id: NodeID, state: State = .active, contact: Contact = .notTried, report: NodeReport? = nil) {
            self.id = id
            self.state = state
            self.contact = contact
            self.report = report
        }
    }

    package struct Partition: Sendable {
        package var topic: String
        package var index: Int32
        /// The leader, or the node that serves reads while there is no majority.
        package var leader: NodeID?
        /// During a reassignment, both the new and the old ones.
        package var replicas: [NodeID]
        /// Replicas that are offline, lagging or not voters yet.
        package var missing: [NodeID]
        package var isMoving: Bool
        /// The replicas that vote during a reassignment; nil if there is none, or if the release does not report them.
        package var former: [NodeID]?
        /// The replicas that the topic's writes need, by its `min.insync.replicas`; nil for a majority.
        package var inSyncMin: Int?
        /// False if ``leader`` is known to be a replica that only serves reads.
        package var hasElectedLeader = true

        package init(
            topic: String, index: Int32, leader: NodeID?, replicas: [NodeID], missing: [NodeID] = [], isMoving: Bool = false,
            former: [NodeID]? = nil
        ) {
            self.topic = topic
            self.index = index
            self.leader = leader
            self.replicas = replicas
            self.missing = missing
            self.isMoving = isMoving
            self.former = former
        }
    }

    package var now: WallTime
    /// The registered nodes, in order of id.
    package var nodes: [Node] = []
    /// False if the server may not be Martlet, in which case its partitions need no majority.
    package var isMartlet = true
    package var hasController = true
    /// The nodes that should vote in the metadata group and in every coordinator shard; empty if unknown.
    package var metadataVoters: [NodeID] = []
    /// Coordinator shards that have no leader.
    package var shardsWithoutLeader = 0
    /// Coordinator shards, including the metadata group, with a replica that is offline, lagging or not a voter yet.
    package var shardsUnderReplicated = 0
    /// The pairs of running nodes that have no link, as one node has learnt from its peers. A command compares the nodes' reports instead.
    package var brokenLinks: [(NodeID, NodeID)] = []
    /// In order of topic and index.
    package var partitions: [Partition] = []

    package init(now: WallTime) { self.now = now }

    /// Nodes that do not respond at their own address, and with which no other node has contact.
    var downNodes: Set<NodeID> {
        let heard = Set(nodes.flatMap { $0.report?.peers ?? [] } + brokenLinks.flatMap { [$0, $1] })
        let hasWitness = nodes.contains { $0.report?.peers != nil }
        let down = nodes.filter { node in
            guard node.report == nil, !heard.contains(node.id) else { return false }
            switch node.contact {
            case .responds: return false
            case .failed: return true
            case .notTried, .leadsElsewhere: return hasWitness
            }
        }
        return Set(down.map(\.id))
    }
}

extension HealthFacts.Partition {
    package enum Condition: Sendable {
        case fullyReplicated, underReplicated, withoutMajority, withoutLeader
    }

    package var condition: Condition {
        guard leader != nil else { return .withoutLeader }
        guard !missing.isEmpty else { return .fullyReplicated }
        // The old replicas of a reassignment keep voting until the new ones have caught up.
        guard !isMoving || former != nil else { return .underReplicated }
        return inSyncCount > voters.count / 2 || mayBeLedAlone && hasElectedLeader ? .underReplicated : .withoutMajority
    }

    /// Whether the failure of any one replica stops the writes with `acks=all`, even if all are in sync.
    package var needsEveryReplica: Bool { neededCount == voters.count }

    var neededCount: Int { mayBeLedAlone ? 1 : max(voters.count / 2 + 1, min(voters.count, inSyncMin ?? 1)) }

    var inSyncCount: Int { voters.count { !missing.contains($0) } }

    private var mayBeLedAlone: Bool { voters.count == 2 && inSyncMin == 1 }

    var voters: [NodeID] { former ?? replicas }

    var name: String { "\(topic)-\(index)" }
}
