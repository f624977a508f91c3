import ClusterMetadata
package import KafkaClient
import KafkaMessages
package import KafkaProtocol

/// The unclean elections of `cluster recover`. Unlike Kafka's, they say what is lost, and restart nothing empty without consent.
package struct RecoveryElection {
    package struct Outcome: Sendable {
        package var place: TopicPartition
        package var error: ErrorCode
        package var message: String?
        /// Whether no replica is left. If there is an error, it has not restarted.
        package var restartsEmpty: Bool
        /// The highest leader epoch that a lost record may have; nil if no offset gets another record, or the node does not say.
        var lostEpoch: Int32?

        /// What is lost if it restarts empty.
        package var contents: String {
            switch place.topic {
            case RecoveryElection.metadata: "all topics, users, ACLs and settings"
            case RecoveryElection.groups: "the committed offsets and the members of its groups"
            case RecoveryElection.transactions: "its transactional ids and their open transactions"
            case RegistryTopic.name: "all schemas"
            default: "all its records"
            }
        }
    }

    /// Kafka's topic names for the metadata, the group coordinators and the transaction coordinators.
    package static let metadata = "__cluster_metadata"
    package static let groups = "__consumer_offsets"
    package static let transactions = "__transaction_state"

    private let client: KafkaClient
    private let acceptsLoss: Bool

    package init(_ client: KafkaClient, acceptsLoss: Bool) { (self.client, self.acceptsLoss) = (client, acceptsLoss) }

    /// - Parameter partitions: by topic. For the three internal names, an empty list means all.
    /// - Returns: the outcomes of those that needed an election.
    package func run(_ partitions: [String: [Int32]]) async throws(KafkaClientError) -> [Outcome] {
        guard !partitions.isEmpty else { return [] }
        let request = ElectLeadersRequest.with { request in
            request.electionType = 1
            request.timeoutMs = 20_000
            request.reportsLoss = true
            request.refusesEmptyRestart = !acceptsLoss
            request.topicPartitions = partitions.sorted { $0.key < $1.key }.map { topic, indexes in
                .with { ($0.topic, $0.partitions) = (topic, indexes) }
            }
        }
        let response = try await client.retrying { () async throws(KafkaClientError) -> ElectLeadersResponse in
            let response = try await client.send(request, to: .any)
            try response.errorCode.require("leader election", nil)
            return response
        }
        return response.replicaElectionResults.flatMap { topic in
            topic.partitionResult.filter { $0.errorCode != .electionNotNeeded }.map { result in
                Outcome(
                    place: TopicPartition(topic.topic, result.partitionId), error: result.errorCode, message: result.errorMessage,
                    restartsEmpty: result.restartsEmpty, lostEpoch: result.lostEpoch < 0 ? nil : result.lostEpoch)
            }
        }
    }
}
