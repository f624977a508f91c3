import ClusterHealth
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
    /// `node.state` of the ``legacyNodes``, read from their settings.
    var legacyStates: [Int32: String] = [:]

    /// What the node says about itself, at whichever address.
    func account(of node: Int32) -> NodeAccount? {
        if case .account(let account) = responses[node], contact(with: node) == .responds { return account }
        return bootstrapAccounts.first { $0.node == node && otherCluster(of: $0) == nil }
    }

    /// Of all nodes that responded, the controller's first: it has the newest metadata.
    var accounts: [NodeAccount] {
        let nodes = view.brokers.map(\.id)
        return (nodes.filter { $0 == view.controller } + nodes.filter { $0 != view.controller }).compactMap(account)
    }

    /// The nodes that must be asked for their state, because every node runs release 0.2.0 or older.
    var legacyNodes: [Int32] {
        guard accounts.allSatisfy({ $0.nodeStates.isEmpty }) else { return [] }
        return view.brokers.map(\.id).filter { contact(with: $0) == .responds && account(of: $0)?.node != nil }
    }

    /// What the verdict leaves out because a node responded without reporting on itself; nil if none did.
    var note: String? {
        if accounts.allSatisfy({ $0.node != nil }) { return nil }
        return "the nodes' own problems and states were not checked: that needs Martlet nodes, and Describe on the cluster"
    }

    /// `node.state` of the nodes for which it is known.
    var states: [Int32: String] {
        let newest = accounts.first { !$0.nodeStates.isEmpty }
        return newest?.nodeStates ?? legacyStates
    }

    var facts: HealthFacts {
        let accounts = accounts
        let newest = accounts.first { !$0.nodeStates.isEmpty }
        let states = self.states
        var facts = HealthFacts(now: now)
        // A node without the listener through which this client came is registered, but is not among the brokers.
        facts.nodes = Set(view.brokers.map(\.id)).union(states.keys).sorted().map { id in
            HealthFacts.Node(
                NodeID(id), state: states[id].flatMap { .init(rawValue: $0) } ?? .active, contact: contact(with: id),
                report: account(of: id).map(NodeReport.init))
        }
        for index in facts.nodes.indices {
            let problems = newest?.securityProblems[facts.nodes[index].id.rawValue] ?? []
            facts.nodes[index].securityProblems = problems.map { .init(.init($0.kind), $0.text, remedy: $0.remedy) }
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
                facts.partitions.append(
                    HealthFacts.Partition(
                        topic: topic.name, index: partition.index, leader: partition.leader < 0 ? nil : NodeID(partition.leader),
                        replicas: partition.replicas.map { NodeID($0) }, missing: missing.map { NodeID($0) },
                        isMoving: moves.contains(TopicPartition(topic.name, partition.index))))
            }
        }
        return facts
    }

    private func contact(with node: Int32) -> HealthFacts.Node.Contact {
        guard let address = view.broker(node)?.address, let response = responses[node] else { return .notTried }
        func leads(to other: String) -> HealthFacts.Node.Contact { .leadsElsewhere(address: "\(address)", to: other) }
        switch response {
        case .failed(let reason): return .failed(reason: reason)
        case .otherNode: return leads(to: "another node")
        case .account(let account):
            if let cluster = otherCluster(of: account) { return leads(to: "a node of another cluster, \(cluster)") }
            if let id = account.node { return id == node ? .responds : leads(to: "node \(id)") }
            // The server does not say which node it is, but it can be only one.
            for twin in view.brokers where twin.id < node && twin.address == address {
                if case .account = responses[twin.id] { return leads(to: "the same server as the address of node \(twin.id)") }
            }
            return .responds
        }
    }

    /// The id of the account's cluster, if that is not the one surveyed.
    private func otherCluster(of account: NodeAccount) -> String? {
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
