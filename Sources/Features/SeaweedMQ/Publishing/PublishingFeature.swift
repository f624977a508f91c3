package import ClusterMetadata
package import Environment
package import Gateway
package import Node
package import Storage

/// Publishes records and committed offsets to SeaweedMQ.
package struct PublishingFeature: NodeFeature {
    package static let limitKeys = PublishingLimits.keys
    package static var partitionSection: (any FeatureSection.Type)? { PublishingProgress.self }
    package static var metrics: (any FeatureMetrics.Type)? { PublishingMetrics.self }

    package init(_ localNode: LocalNode) {}

    package static func configure(
        _ partition: inout PartitionSettings, of topic: TopicRecord, _ settings: TopicSettings, in image: MetadataImage
    ) {
        partition.published = settings.published.map {
            PublishedPartition(namespace: $0.namespace, topic: $0.name, partition: 0, partitionCount: Int32(topic.partitions.count))
        }
        partition.published?.mapsOffsets = TopicConfigs.seaweedmqOffsetsEnable.value(in: topic.configs)
        partition.publishingFormat = settings.publishingFormat
        partition.publishingReset = settings.publishingReset
    }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        [
            TopicPublisher(context, features: context.partitionFeatures),
            context.configuration.publisher.map { CommitPublisher(context, publisher: $0) },
        ]
    }
}
