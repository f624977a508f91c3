package import Authorization
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// The operations that the client's user may perform on a topic (KIP-430).
package struct TopicPermissions {
    /// Nil if the server does not report them.
    package let bits: Int32?

    package init(of topic: String, _ client: KafkaClient) async throws {
        var request = MetadataRequest()
        request.topics = [.with { $0.name = topic }]
        request.allowAutoTopicCreation = false
        request.includeTopicAuthorizedOperations = true
        let reported = try await client.send(request, to: .any).topics.first?.topicAuthorizedOperations
        bits = reported == Int32.min ? nil : reported
    }

    /// True if it is not known.
    package func allow(_ operation: AccessOperation) -> Bool {
        bits.map { OperationSet(rawValue: $0).contains(OperationSet(operation)) } ?? true
    }
}
