package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Reads `cleanup.policy` of many topics with a few requests.
package enum CleanupPolicies {
    /// Topics per DescribeConfigs request. The limit keeps one request from occupying a core of the node for long.
    private static let batch = 200
    /// Kafka's resource type for the settings of a topic.
    private static let topicResource: Int8 = 2

    /// - Returns: the policies by topic name. A topic is omitted if it was deleted, or if the user may not read its settings.
    package static func of(_ topics: [String], _ client: KafkaClient) async throws(KafkaClientError) -> [String: String] {
        var policies: [String: String] = [:]
        for first in stride(from: 0, to: topics.count, by: batch) {
            var request = DescribeConfigsRequest()
            request.resources = topics[first...].prefix(batch).map { name in
                .with {
                    $0.resourceType = topicResource
                    $0.resourceName = name
                    $0.configurationKeys = ["cleanup.policy"]
                }
            }
            for result in try await client.send(request, to: .any).results {
                guard [ErrorCode.none, .topicAuthorizationFailed, .unknownTopicOrPartition].contains(result.errorCode) else {
                    throw .refused(result.errorCode, about: "topic \(result.resourceName)", detail: result.errorMessage)
                }
                policies[result.resourceName] = result.configs.first?.value
            }
        }
        return policies
    }
}
