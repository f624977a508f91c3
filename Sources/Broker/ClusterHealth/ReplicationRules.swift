import Environment

/// Finds the problems of Raft groups: the metadata group, the coordinator shards and the partitions.
struct ReplicationRules {
    /// The smallest Raft group that keeps its majority when it loses a voter.
    private static let votersMin = 3

    private let facts: HealthFacts
    private var unknownNodes: Set<NodeID> = []
    private var withoutLeader = PartitionList()
    private var withoutMajority = PartitionList()
    private var underReplicated = PartitionList()
    /// The nodes whose replicas are missing from partitions that have a leader.
    private var lagging: Set<NodeID> = []
    /// Whether a reassignment has running replicas that have not caught up.
    private var isCopying = false
    private var belowMinimum = PartitionList()
    private var withOneReplica = PartitionList(noun: "topic")
    private var needingAllReplicas = PartitionList(noun: "topic")
    /// For each node whose stop would end the writes of a replicated topic, the first such topic.
    private(set) var neededNodes: [NodeID: String] = [:]
    /// Reassignments, by the node that they wait for.
    private var waitingForNode: [NodeID: PartitionList] = [:]
    /// By leaving node: the partitions that already have a replica on every remaining node.
    private var withoutTarget: [NodeID: PartitionList] = [:]

    /// Makes a single pass over the partitions, because this runs on every scrape of the metrics.
    init(_ facts: HealthFacts, down: Set<NodeID>) {
        self.facts = facts
        let registered = facts.nodes.map(\.id)
        let leaving = facts.nodes.filter { $0.state == .leaving }.map(\.id)
        let staying = registered.filter { !leaving.contains($0) }
        unknownNodes = Set(facts.metadataVoters).subtracting(registered)
        var lastFragileTopic: String?
        for partition in facts.partitions {
            switch partition.condition {
            case .fullyReplicated: break
            case .underReplicated:
                underReplicated.add(partition.name)
                if partition.inSyncMin != nil, partition.inSyncCount < partition.neededCount { belowMinimum.add(partition.name) }
            case .withoutMajority: withoutMajority.add(partition.name)
            case .withoutLeader: withoutLeader.add(partition.name)
            }
            if partition.leader != nil { lagging.formUnion(partition.missing) }
            if partition.isMoving, !partition.missing.allSatisfy(down.contains) { isCopying = true }
            if facts.isMartlet, partition.needsEveryReplica {
                noteFragile(partition, isFirstOfTopic: partition.topic != lastFragileTopic)
                lastFragileTopic = partition.topic
            }
            for replica in partition.replicas {
                if !registered.contains(replica) { unknownNodes.insert(replica) }
                if partition.isMoving, down.contains(replica), partition.former?.contains(replica) != true {
                    waitingForNode[replica, default: PartitionList()].add(partition.name)
                }
                if leaving.contains(replica), !partition.isMoving, staying.allSatisfy(partition.replicas.contains) {
                    withoutTarget[replica, default: PartitionList()].add(partition.name)
                }
            }
        }
    }

    private mutating func noteFragile(_ partition: HealthFacts.Partition, isFirstOfTopic: Bool) {
        if partition.voters.count > 1 {
            if isFirstOfTopic { needingAllReplicas.add(partition.topic) }
            for node in partition.voters where !partition.missing.contains(node) && neededNodes[node] == nil {
                neededNodes[node] = partition.topic
            }
        } else if isFirstOfTopic, partition.replicas.count == 1, facts.nodes.count >= Self.votersMin {
            withOneReplica.add(partition.topic)
        }
    }

    var problems: [HealthProblem] { unregistered + unavailable + minimums + replication + voters + moves }

    private var unregistered: [HealthProblem] {
        unknownNodes.sorted().map { node in
            HealthProblem(
                .nodeUnknown, node: node, "node \(node) has replicas, but the cluster does not list it",
                remedy: "start node \(node), or decommission it: martlet cluster remove-node \(node)")
        }
    }

    private var unavailable: [HealthProblem] {
        let hasOfflineReplica = facts.nodes.contains { $0.report?.problems.contains { $0.kind == .replicaOffline } ?? false }
        let first = hasOfflineReplica ? "first follow the advice for the offline replicas. If this problem remains, " : ""
        let remedy =
            "\(first)start the nodes that are down, and check the network between the nodes. If the disks of a majority are lost, "
            + "run `martlet cluster recover`"
        var found: [(kind: HealthProblem.Kind, text: String)] = []
        if !facts.hasController { found.append((.noController, "the cluster has no controller: topics cannot be created or changed now")) }
        if facts.shardsWithoutLeader > 0 {
            let shards = counted(facts.shardsWithoutLeader, "coordinator shard")
            found.append((.noCoordinator, "no leader for \(shards): their consumer groups and transactions are unavailable"))
        }
        if !withoutLeader.isEmpty { found.append((.noLeader, "no leader for \(withoutLeader): reads and writes are unavailable")) }
        if !withoutMajority.isEmpty {
            found.append((.noMajority, "no majority for \(withoutMajority): committed records can be read, but writes are unavailable"))
        }
        return found.map { HealthProblem($0.kind, culprits: $0.kind == .noMajority ? lagging.sorted() : [], $0.text, remedy: remedy) }
    }

    private var minimums: [HealthProblem] {
        guard !belowMinimum.isEmpty else { return [] }
        return [
            HealthProblem(
                .underMinISR, culprits: lagging.sorted(),
                "fewer in-sync replicas than min.insync.replicas for \(belowMinimum): writes with acks=all are rejected",
                remedy: "start the nodes that are down, or lower `min.insync.replicas` with `martlet topics alter`")
        ]
    }

    private var replication: [HealthProblem] {
        var groups = underReplicated.isEmpty ? [] : ["\(underReplicated)"]
        if facts.shardsUnderReplicated > 0 { groups.append(counted(facts.shardsUnderReplicated, "coordinator shard")) }
        // What is unknown is not in sync: a node that has started needs proof, which no leader may have contradicted yet.
        let unproven = facts.nodes.compactMap { node in
            node.report?.problems.first { $0.kind == .underReplicated }.map { (node: node.id, problem: $0) }
        }
        let culprits = lagging.union(unproven.map(\.node)).sorted()
        guard !groups.isEmpty else {
            return unproven.prefix(1).map {
                HealthProblem(.underReplicated, culprits: culprits, "node \($0.node): \($0.problem.text)", remedy: $0.problem.remedy)
            }
        }
        let throttles =
            ". If a reassignment is slow, raise or delete its throttle: `limits.snapshots.bytes-per-second`, "
            + "`leader.replication.throttled.rate` or `follower.replication.throttled.rate`"
        return [
            HealthProblem(
                .underReplicated, culprits: culprits, "under-replicated: \(groups.joined(separator: " and "))",
                remedy: "the replicas catch up automatically once their nodes are running and have free disk space; "
                    + "do not stop another node until then" + (isCopying ? throttles : ""))
        ]
    }

    /// A single node is a deliberate choice without redundancy.
    private var voters: [HealthProblem] {
        var problems: [HealthProblem] = []
        let voters = facts.metadataVoters
        let nodes = max(facts.nodes.count, voters.count)
        if nodes > 1, !voters.isEmpty, voters.count < Self.votersMin {
            // The controller adds voters by itself once there are enough nodes. With two nodes there is nothing to wait for.
            let canGrow = nodes >= Self.votersMin
            problems.append(
                HealthProblem(
                    .tooFewVoters,
                    "the metadata group and the coordinator shards have only \(counted(voters.count, "voter")) (\(named(voters))): "
                        + "losing one stops the cluster",
                    remedy: canGrow
                        ? "keep three nodes running that are not being decommissioned: the controller then makes them voters"
                        : "add a third node with `martlet cluster add-node`"
                ).asWarning(if: !canGrow))
        }
        if !withOneReplica.isEmpty {
            problems.append(
                HealthProblem(
                    .tooFewVoters, "only one replica for \(withOneReplica): losing its node stops reads and writes",
                    remedy: "raise the replication factor with `martlet topics reassign TOPIC --replication-factor 3`"
                ).asWarning())
        }
        if !needingAllReplicas.isEmpty {
            problems.append(
                HealthProblem(
                    .tooFewVoters, "a write needs all replicas of \(needingAllReplicas): losing one stops writes",
                    remedy: "raise the replication factor with `martlet topics reassign`, or lower `min.insync.replicas` with "
                        + "`martlet topics alter`"
                ).asWarning())
        }
        return problems
    }

    private var moves: [HealthProblem] {
        let waiting = waitingForNode.sorted { $0.key < $1.key }.map { node, partitions in
            HealthProblem(
                .moveStuck, node: node, "the reassignment of \(partitions) waits for node \(node), which is down",
                remedy: "start node \(node), or cancel with `martlet topics reassign --cancel`")
        }
        let blocked = withoutTarget.sorted { $0.key < $1.key }.map { node, partitions in
            HealthProblem(
                .moveStuck, node: node, "node \(node) cannot leave: no other node can take its replicas of \(partitions)",
                remedy: "add a node or lower the replication factor, or cancel with `martlet cluster activate \(node)`")
        }
        return waiting + blocked
    }
}
