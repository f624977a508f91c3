import ClusterHealth
import ClusterMetadata
import Environment
import KafkaClient

/// What a command has received from a cluster, and the facts of the health verdict that follow from it.
struct ClusterSurvey {
    /// What came from a node's advertised address.
    enum Response {
        case account(NodeAccount)
        /// A server that says it is another node, but not which.
        case otherNode
        case failed(String)
    }

    var view: ClusterView
    var now: WallTime
    var responses: [Int32: Response] = [:]
    /// From the bootstrap addresses. They may reach a node whose advertised address does not.
    var bootstrapAccounts: [NodeAccount] = []

    /// The ids of the nodes that clients are sent to. A single-address listener lists none, so there they come from the nodes' reports.
    var nodeIDs: [Int32] {
        guard view.isSingleAddress else { return view.brokers.map(\.id) }
        let own = bootstrapAccounts.filter { otherCluster(of: $0) == nil }
        return Set(own.compactMap(\.node) + own.flatMap(\.nodeStates.keys)).sorted()
    }

    /// What the node says about itself, at whichever address.
    func account(of node: Int32) -> NodeAccount? {
        if case .account(let account) = responses[node], contact(with: node) == .responds { return account }
        return bootstrapAccounts.first { $0.node == node && otherCluster(of: $0) == nil }
    }

    /// Of all nodes that responded, the controller's first: it has the newest metadata.
    var accounts: [NodeAccount] {
        let nodes = nodeIDs
        return (nodes.filter { $0 == view.controller } + nodes.filter { $0 != view.controller }).compactMap(account)
    }

    /// What the verdict leaves out, because the user may not see it or a node was not reached; nil if it is complete.
    var note: String? {
        let accounts = accounts
        let reports = view.isSingleAddress && accounts.isEmpty ? [NodeAccount()] : accounts
        if let blindSpot = reports.compactMap(\.blindSpot).first { return blindSpot }
        let unseen = Set(accounts.flatMap { $0.hears ?? [] }).subtracting(accounts.compactMap(\.node)).sorted()
        guard view.isSingleAddress, !unseen.isEmpty else { return nil }
        return
            "the own problems of node \(unseen.map { "\($0)" }.joined(separator: ", ")) were not checked: no connection to the address led there"
    }

    /// `node.state` of the nodes for which it is known.
    var states: [Int32: String] {
        let newest = accounts.first { !$0.nodeStates.isEmpty }
        return newest?.nodeStates ?? [:]
    }

    var facts: HealthFacts {
        let accounts = accounts
        let newest = accounts.first { !$0.nodeStates.isEmpty }
        let states = self.states
        var facts = HealthFacts(now: now)
        // A node without the listener through which this client came is registered, but is not among the brokers.
        var ids = Set(nodeIDs).union(states.keys)
        // Behind a single address, a user without Describe on the cluster learns of the nodes only from their replicas.
        if view.isSingleAddress, ids.isEmpty { ids = Set(view.topics.flatMap { $0.partitions.flatMap(\.replicas) }) }
        facts.nodes = ids.sorted().map { id in
            HealthFacts.Node(
                NodeID(id), state: states[id].flatMap { .init(rawValue: $0) } ?? .active, contact: contact(with: id),
                report: account(of: id).map(NodeReport.init))
        }
        let racks = accounts.first { !$0.nodeRacks.isEmpty }?.nodeRacks ?? [:]
        for index in facts.nodes.indices {
            let problems = newest?.securityProblems[facts.nodes[index].id.rawValue] ?? []
            facts.nodes[index].securityProblems = problems.map { .init(.init($0.kind), $0.text, remedy: $0.remedy) }
            // Metadata responses omit the nodes that are down, and with them their racks.
            facts.nodes[index].rack = racks[facts.nodes[index].id.rawValue]
        }
        facts.isMartlet = accounts.contains { $0.node != nil }
        facts.hasController = view.controller != nil
        facts.metadataVoters = (newest?.metadataVoters ?? []).map { NodeID($0) }
        facts.shardsWithoutLeader = accounts.map(\.shardsWithoutLeader).max() ?? 0
        facts.shardsUnderReplicated = accounts.map(\.shardsLacking).max() ?? 0
        let moves = Set(newest?.moves ?? [])
        for topic in view.topics {
            for partition in topic.partitions {
                let missing = partition.replicas.filter { !partition.inSync.contains($0) }
                let place = TopicPartition(topic.name, partition.index)
                var described = HealthFacts.Partition(
                    topic: topic.name, index: partition.index, leader: partition.leader < 0 ? nil : NodeID(partition.leader),
                    replicas: partition.replicas.map { NodeID($0) }, missing: missing.map { NodeID($0) }, isMoving: moves.contains(place),
                    former: newest?.formerReplicas[place]?.map { NodeID($0) })
                described.inSyncMin = newest?.inSyncMinimums[topic.name]
                if described.inSyncMin == 1 { described.hasElectedLeader = newest?.inSyncMinimums.mayLeadAlone(place) == true }
                facts.partitions.append(described)
            }
        }
        // The user may not see all topics, so the cluster must also report the node as empty.
        let holders = Set(facts.partitions.lazy.flatMap(\.replicas)).union(facts.metadataVoters)
        for (index, node) in facts.nodes.enumerated() {
            facts.nodes[index].holdsNothing = !holders.contains(node.id) && newest?.storedBytes[node.id.rawValue] == 0
        }
        return facts
    }

    /// The view, in which the partitions that seem to lack a majority are read again. It is older than the accounts, so it may show the
    /// new replicas of a reassignment as missing, although the accounts count them as voters.
    func confirmedView(reading read: @Sendable () async throws(KafkaClientError) -> ClusterView) async throws(KafkaClientError)
        -> ClusterView
    {
        let doubtful = Set(facts.partitions.filter { $0.condition == .withoutMajority }.map { TopicPartition($0.topic, $0.index) })
        guard !doubtful.isEmpty else { return view }
        let later = Dictionary(try await read().topics.map { ($0.name, $0.partitions) }) { $1 }
        var confirmed = view
        for (place, topic) in view.topics.enumerated() {
            for (index, partition) in zip(topic.partitions.indices, later[topic.name] ?? [])
            where doubtful.contains(TopicPartition(topic.name, partition.index)) {
                confirmed.topics[place].partitions[index] = partition
            }
        }
        return confirmed
    }

    private func contact(with node: Int32) -> HealthFacts.Node.Contact {
        if view.isSingleAddress {
            return bootstrapAccounts.contains(where: { $0.node == node && otherCluster(of: $0) == nil }) ? .responds : .notTried
        }
        guard let address = view.broker(node)?.address, let response = responses[node] else { return .notTried }
        func leads(to other: String) -> HealthFacts.Node.Contact { .leadsElsewhere(address: "\(address)", to: other) }
        switch response {
        case .failed(let reason): return .failed(reason: reason)
        case .otherNode: return leads(to: "another node")
        case .account(let account):
            if let cluster = otherCluster(of: account) { return leads(to: "a node of another cluster, \(cluster)") }
            if let id = account.node, id != node { return leads(to: "node \(id)") }
            // An address can belong to only one node, even if a load balancer happened to pick the expected node each time.
            for twin in view.brokers where twin.id < node && twin.address == address {
                guard case .account(let other) = responses[twin.id] else { continue }
                if account.node == nil { return leads(to: "the same server as the address of node \(twin.id)") }
                if other.node == twin.id {
                    return leads(to: "node \(twin.id) too: for a load balancer, set \(BrokerConfigs.singleAddressListeners.name)")
                }
            }
            return .responds
        }
    }

    /// The id of the account's cluster, if that is not the one surveyed.
    func otherCluster(of account: NodeAccount) -> String? {
        view.clusterID == nil || account.clusterID == view.clusterID ? nil : account.clusterID
    }
}

extension NodeReport {
    fileprivate init(_ account: NodeAccount) {
        self.init(peers: account.hears?.map { NodeID($0) })
        metadataAge = account.metadataAge
        certificates = account.certificates.map { .init(file: $0.file, end: $0.end) }
        compactionFailures = account.compactionTroubles.map { ("\($0.partition)", $0.cause) }
        archive = NodeArchive(account)?.facts
        problems = account.problems.map { .init(.init($0.kind), $0.text, remedy: $0.remedy) }
    }
}
