package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Asks the cluster to transfer partitions to their preferred leaders. It does not do so by itself without `auto.leader.rebalance.enable`,
/// or while a preferred leader is held back after crashes.
package enum PreferredElection {
    /// Keeps a request within a node's work limit.
    private static let partitionsMax = 1000

    /// Does not wait for the transfers. The caller watches the leaders, and repeats the call for the partitions that remain.
    /// - Parameter leader: the partitions' present leader. Another node may run a release that does not pass the request on.
    package static func request(for partitions: [TopicPartition], ledBy leader: Int32, _ client: KafkaClient) async throws(KafkaClientError)
    {
        let byTopic = Dictionary(grouping: partitions.prefix(partitionsMax), by: \.topic)
        let request = ElectLeadersRequest.with { request in
            request.timeoutMs = 0
            request.topicPartitions = byTopic.sorted { $0.key < $1.key }.map { name, partitions in
                .with {
                    $0.topic = name
                    $0.partitions = partitions.map(\.partition)
                }
            }
        }
        try await client.retrying { () async throws(KafkaClientError) in
            let code = try await client.send(request, to: .node(leader)).errorCode
            guard code.isNone else { throw .refused(code, about: "leader election", detail: nil) }
        }
    }
}
