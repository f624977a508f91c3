import ClusterMetadata
package import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// The unclean elections of `cluster recover`. Unlike Kafka's, they say what is lost, and restart nothing empty without consent.
package struct RecoveryElection {
    package struct Outcome: Sendable {
        package enum Status: Equatable, Sendable {
            case recovered
            /// A transaction coordinator has not confirmed that it aborted the transactions whose records may be lost.
            case recoveredWithOpenTransactions
            case failed(reason: String)

            /// Nodes of all releases send a message with a success only to report open transactions.
            init(_ error: ErrorCode, message: String?) {
                let message = message?.isEmpty == false ? message : nil
                if error.isNone {
                    self = message == nil ? .recovered : .recoveredWithOpenTransactions
                } else {
                    self = .failed(reason: message ?? error.message)
                }
            }
        }

        package var place: TopicPartition
        package var status: Status
        /// Whether no replica is left. If the election has failed, it has not restarted.
        package var restartsEmpty: Bool
        /// The highest leader epoch that a lost record may have; nil if no offset gets another record, or the node does not say.
        var lostEpoch: Int32?
        /// Whether the partition was named by its number. That tells the topic `__consumer_offsets` from the coordinator's shards.
        var isOfTopic = false

        package var isRecovered: Bool { if case .failed = status { false } else { true } }
        package var state: ReplicatedState { isOfTopic ? ReplicatedState(topic: place.topic) : ReplicatedState(electedAs: place.topic) }

        /// What is lost if it restarts empty.
        package var contents: String {
            switch state.contract.recovery {
            case .groups(_, let contents), .partitions(let contents): contents
            case .withRecords: "all its records"
            }
        }
    }

    private let client: KafkaClient
    private let acceptsLoss: Bool

    init(_ client: KafkaClient, acceptsLoss: Bool) {
        self.client = client
        self.acceptsLoss = acceptsLoss
    }

    /// - Parameter partitions: by topic. For the three internal names, an empty list means all.
    /// - Returns: the outcomes of those that needed an election.
    func run(_ partitions: [String: [Int32]]) async throws(KafkaClientError) -> [Outcome] {
        guard !partitions.isEmpty else { return [] }
        let request = ElectLeadersRequest.with { request in
            request.electionType = 1
            request.timeoutMs = 20_000
            request.reportsLoss = true
            request.refusesEmptyRestart = !acceptsLoss
            request.topicPartitions = partitions.sorted { $0.key < $1.key }.map { topic, indexes in
                .with {
                    $0.topic = topic
                    $0.partitions = indexes
                }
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
                    place: TopicPartition(topic.topic, result.partitionId), status: .init(result.errorCode, message: result.errorMessage),
                    restartsEmpty: result.restartsEmpty, lostEpoch: result.lostEpoch < 0 ? nil : result.lostEpoch,
                    isOfTopic: partitions[topic.topic]?.isEmpty == false)
            }
        }
    }
}
