package import Gateway
package import Node

/// Publishes records and committed offsets to SeaweedMQ.
package struct PublishingFeature: NodeFeature {
    package init(_ localNode: LocalNode) {}

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        [
            TopicPublisher(context, features: context.partitionFeatures),
            context.configuration.publisher.map { CommitPublisher(context, publisher: $0) },
        ]
    }
}
