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

    /// The open streams of all cores.
    private let streamCount = NodeTotal()

    package init(_ localNode: LocalNode) {}

    package static func configure(
        _ partition: inout PartitionSettings, of topic: TopicRecord, _ settings: TopicSettings, in image: MetadataImage
    ) {
        guard settings.published != nil || settings.publishingFormat != .raw else { return }
        var target = settings.published.map {
            PublishedPartition(namespace: $0.namespace, topic: $0.name, partition: 0, partitionCount: Int32(topic.partitions.count))
        }
        target?.mapsOffsets = TopicConfigs.seaweedmqOffsetsEnable.value(in: topic.configs)
        partition.features[.publishing] = PartitionTarget(place: target, format: settings.publishingFormat, reset: settings.publishingReset)
    }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        [
            TopicPublisher(context, features: context.partitionFeatures, streamCount: streamCount),
            context.configuration.publisher.map { CommitPublisher(context, publisher: $0) },
        ]
    }
}

private struct PartitionTarget: FeatureSettings {
    var place: PublishedPartition?
    var format: PublishingFormat
    var reset: PublishingReset?

    var needsTurns: Bool { place != nil }
}

extension PartitionSettings {
    private var target: PartitionTarget? { features[.publishing] as? PartitionTarget }
    /// The topic in another system that this partition is published to. The partition number is in `index`.
    package var published: PublishedPartition? { target?.place }
    var publishingFormat: PublishingFormat { target?.format ?? .raw }
    var publishingReset: PublishingReset? { target?.reset }
}

extension EmbeddedEngine {
    package var published: [Partition] { partitions(needingTurnsOf: .publishing) }
}
