package import Environment

/// Whether a node can be decommissioned, and what that costs. The controller and `martlet cluster remove-node` both decide with it.
package struct NodeRemoval: Sendable {
    /// The per-node setting with which an operator accepts that the removal lowers fault tolerance.
    package static let consentSetting = BrokerConfigs.nodeAllowLowerFaultTolerance.name

    private let node: NodeID
    private let remaining: Int
    private let voters: Int
    private let topicsTooWide: [(name: String, replicas: Int)]

    /// Topics that a message names; the rest are counted.
    private static let namedMax = 3

    /// - Parameters:
    ///   - remaining: the number of other nodes that are not being decommissioned.
    ///   - voters: the number of voters of the metadata and of each coordinator shard.
    ///   - topics: the largest replication factor of each topic's partitions.
    package init(of node: NodeID, remaining: Int, voters: Int, topics: [(name: String, replicas: Int)]) {
        self.node = node
        self.remaining = remaining
        self.voters = voters
        topicsTooWide = topics.filter { $0.replicas > remaining }.sorted { $0.name < $1.name }
    }

    /// How many nodes of a Raft group may fail while it keeps a majority.
    private static func failuresTolerated(byVoters count: Int) -> Int { max(0, count - 1) / 2 }

    /// Why the removal could never finish; nil if it can.
    package var obstacle: String? {
        guard remaining > 0 else { return "node \(node) cannot be removed: no other node would remain" }
        guard !topicsTooWide.isEmpty else { return nil }
        let named = topicsTooWide.prefix(Self.namedMax).map { "\($0.name) (\($0.replicas))" }.joined(separator: ", ")
        let more = topicsTooWide.count > Self.namedMax ? " and \(topicsTooWide.count - Self.namedMax) more" : ""
        return "node \(node) cannot be removed: \(Self.counted(remaining, "node")) would remain, fewer than the replication factor of "
            + "\(named)\(more). Add a node first (martlet cluster add-node), or lower the replication factor (martlet topics reassign)"
    }

    /// How the removal lowers fault tolerance; nil if it does not.
    package var toleranceLoss: String? {
        let before = Self.failuresTolerated(byVoters: voters)
        let after = Self.failuresTolerated(byVoters: min(voters, remaining))
        guard after < before else { return nil }
        let consequence =
            after == 0
            ? "the failure of any one node would stop the cluster"
            : "the cluster would survive the failure of \(Self.counted(after, "node")) instead of \(before)"
        return "removing node \(node) lowers fault tolerance: the metadata and the coordinators would have "
            + "\(Self.counted(remaining, "voter")) instead of \(voters), so \(consequence)"
    }

    /// Why the removal must not start; nil if it may. Three voters survive as much as a partition with three replicas, so only fewer need
    /// consent.
    package func refusal(hasConsent: Bool) -> String? {
        if let obstacle { return obstacle }
        guard !hasConsent, remaining < 3, let toleranceLoss else { return nil }
        return "\(toleranceLoss). Add a node first, or run `martlet cluster remove-node \(node) --allow-lower-fault-tolerance`"
    }

    private static func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
}

extension MetadataImage {
    func removal(of node: NodeID) -> NodeRemoval {
        NodeRemoval(
            of: node, remaining: nodesForReplicas.count { $0.id != node }, voters: shards?.replicas.count ?? 0,
            topics: topics.values.map { ($0.name, $0.partitions.map(\.replicas.count).max() ?? 0) })
    }

    func allowsLowerFaultTolerance(_ node: NodeID) -> Bool {
        BrokerConfigs.nodeAllowLowerFaultTolerance.value(in: brokerConfigs[node] ?? [:])
    }

    /// Checks a node's new dynamic settings. An operator's consent applies to one removal, so it ends when the node no longer leaves.
    func checkRemoval(of node: NodeID, _ configs: inout [String: String]) throws(OperationError) {
        let wanted = BrokerConfigs.nodeState.value(in: configs)
        if wanted == .drained, state(of: node) == .leaving {
            let reason =
                wasRemoved(node)
                ? "node \(node) is not part of the cluster"
                : "node \(node) is being decommissioned; `martlet cluster activate \(node)` cancels that"
            throw OperationError(.invalidRequest, reason)
        }
        guard wanted == .leaving else {
            configs[NodeRemoval.consentSetting] = nil
            return
        }
        guard state(of: node) != .leaving, nodes[node] != nil,
            let refusal = removal(of: node).refusal(hasConsent: BrokerConfigs.nodeAllowLowerFaultTolerance.value(in: configs))
        else { return }
        throw OperationError(.invalidRequest, refusal)
    }

    /// The image as it would be if these nodes were being decommissioned.
    package func assuming(leaving: Set<NodeID>, hasConsent: Bool) -> MetadataImage {
        var image = self
        for node in leaving {
            image.brokerConfigs[node, default: [:]][NodeState.setting] = NodeState.leaving.rawValue
            if hasConsent { image.brokerConfigs[node, default: [:]][NodeRemoval.consentSetting] = "true" }
        }
        return image
    }

    /// Whether the node was decommissioned. It must not register again until an operator adds it back.
    package func wasRemoved(_ node: NodeID) -> Bool { nodes[node] == nil && state(of: node) == .leaving }
}
