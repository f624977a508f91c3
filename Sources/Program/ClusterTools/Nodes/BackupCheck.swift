import DisplayText
package import KafkaClient

/// Whether the data directories of some nodes are a complete backup: together they must have every partition and the coordinators.
package struct BackupCheck: Encodable, Equatable, Sendable {
    package let nodes: [Int32]
    package let isComplete: Bool
    /// The partitions that have no in-sync replica on the nodes.
    package let missingPartitions: [String]
    /// What the backup would lack, as sentences.
    package let problems: [String]

    /// - Parameter account: the report of any node.
    package init(of nodes: Set<Int32>, partitions inSync: [TopicPartition: [Int32]], account: NodeAccount) throws(KafkaClientError) {
        let coordinators = account.metadataVoters
        guard !coordinators.isEmpty else {
            throw .invalid("the cluster does not say where its coordinators are: this needs Describe on a Martlet cluster")
        }
        let unknown = nodes.subtracting(account.nodeStates.keys).sorted()
        guard unknown.isEmpty else { throw .invalid("node \(unknown.abridged) is not part of the cluster") }
        let missing = inSync.filter { nodes.isDisjoint(with: $0.value) }.keys.sorted()
        var problems: [String] = []
        if nodes.isDisjoint(with: coordinators) {
            problems.append("the backup lacks the committed offsets and the transactions: add one of the nodes \(coordinators.abridged)")
        } else if account.shardsLacking > 0 || account.shardsWithoutLeader > 0 {
            problems.append("the backup may lack committed offsets, because coordinators are not in sync: see `martlet cluster status`")
        }
        if !missing.isEmpty { problems.append("the backup lacks \(missing.abridged): these nodes have no in-sync replica") }
        self.nodes = nodes.sorted()
        self.problems = problems
        isComplete = problems.isEmpty
        missingPartitions = missing.map(\.description)
    }

    package static func run(of nodes: Set<Int32>, _ client: KafkaClient) async throws(KafkaClientError) -> BackupCheck {
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.wholeCluster() }
        try view.requireDirectListener()
        let account = try await client.retrying { () async throws(KafkaClientError) in try await client.connection(to: .any).account() }
        try await client.requireAllTopics()
        var inSync: [TopicPartition: [Int32]] = [:]
        for topic in view.topics {
            // Without a leader, every running replica is listed as in sync, even an emptied one.
            for partition in topic.partitions {
                inSync[TopicPartition(topic.name, partition.index)] = partition.leader < 0 ? [] : partition.inSync
            }
        }
        return try BackupCheck(of: nodes, partitions: inSync, account: account)
    }
}
