package import ClusterMetadata
package import Environment
package import Gateway
package import PeerCalls
package import Storage

/// A feature that plugs into a node. The module `AllFeatures` lists them. A feature implements only the requirements that it needs.
package protocol NodeFeature: GatewayFeature {
    /// The node settings among its `FeatureLimits`, by name.
    static var limitKeys: [String: LimitKey] { get }
    static var topicMetrics: (any TopicMetrics.Type)? { get }
    static var metrics: (any FeatureMetrics.Type)? { get }
    /// The feature's part of each partition's state, with its log entries and its admission rules.
    static var partitionSection: (any FeatureSection.Type)? { get }

    /// Sets what the feature's topic settings mean for each of the topic's partitions.
    static func configure(_ partition: inout PartitionSettings, of topic: TopicRecord, _ settings: TopicSettings, in image: MetadataImage)

    /// Prepares the feature's files in the data directory when the node starts. Blocks.
    static func prepareDirectory(_ environment: any NodeEnvironment) throws(DiskError)

    /// Adds the handlers of the feature's calls between nodes.
    static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes)

    /// Creates the feature's background services on one core, before the core opens its replicas. They report their problems to
    /// ``CoreContext/problems``.
    /// - Returns: the services in the order of their turns; nil stands for a service that this core does not run.
    func makeServices(_ context: CoreContext) -> [(any CoreService)?]
}

extension NodeFeature {
    package static var limitKeys: [String: LimitKey] { [:] }
    package static var topicMetrics: (any TopicMetrics.Type)? { nil }
    package static var metrics: (any FeatureMetrics.Type)? { nil }
    package static var partitionSection: (any FeatureSection.Type)? { nil }

    package static func configure(_: inout PartitionSettings, of: TopicRecord, _: TopicSettings, in: MetadataImage) {}

    package static func prepareDirectory(_ environment: any NodeEnvironment) throws(DiskError) {}

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {}

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [] }
}
