package import ClusterHealth
package import ClusterMetadata
package import Environment
package import GroupCoordinator
package import KafkaMessages

/// What a feature adds to the gateway. A node has one value of each feature, which holds the state that all cores share.
package protocol GatewayFeature: Sendable {
    /// The APIs that the feature serves.
    static var routes: [Route] { get }
    /// The operations of MartletAdmin that it serves.
    static var adminRoutes: [AdminRoute] { get }

    init(_ localNode: LocalNode)

    /// Creates the state that the feature's handlers share on one core. Its routes find it with ``GatewayCore/part(_:)``.
    func makeParts(of core: GatewayCore) -> [any FeaturePart]
    func makeSharedPart(_ localNode: LocalNode, metadata: MetadataCell, refusals: Refusals) -> (any SharedPart)?

    /// At most one feature provides it.
    func makeGroupAdmission(of core: GatewayCore) -> (any GroupAdmission)?
}

extension GatewayFeature {
    package static var routes: [Route] { [] }
    package static var adminRoutes: [AdminRoute] { [] }

    package func makeParts(of core: GatewayCore) -> [any FeaturePart] { [] }
    package func makeSharedPart(_ localNode: LocalNode, metadata: MetadataCell, refusals: Refusals) -> (any SharedPart)? { nil }
    package func makeGroupAdmission(of core: GatewayCore) -> (any GroupAdmission)? { nil }
}

/// A feature's part of a ``GatewayCore``. Confined to its core.
package protocol FeaturePart: AnyObject {
    func connectionClosed(_ connection: ConnectionID)
    /// Gets the effects of the group coordinator that the node does not perform itself.
    func perform(_ effect: GroupEffect, of shard: GroupShard)
}

extension FeaturePart {
    package func connectionClosed(_ connection: ConnectionID) {}
    package func perform(_ effect: GroupEffect, of shard: GroupShard) {}
}

/// A feature's part of ``GatewayShared``, which says what the metadata means for the feature, and reports its status. Any thread.
package protocol SharedPart: Sendable {
    /// Each core keeps the result until the metadata changes.
    func restrict(_ policy: inout TopicPolicies.Policy, of topic: TopicRecord, in image: MetadataImage)
    /// Those of the unknown topics that must not be created automatically.
    func reservedTopics(among names: [String], in image: MetadataImage) -> [String]
    /// Only the controller reports these.
    func problems(in image: MetadataImage) -> [NodeProblem]
    /// Each node reports these.
    func localProblems(in image: MetadataImage) -> [NodeProblem]
    /// Adds the feature's figures for this node's own health verdict.
    func describe(in report: inout NodeReport, diskRoomBytes: Int64?)
    /// Adds the same for commands.
    func describe(in status: inout DescribeClusterResponse)
}

extension SharedPart {
    package func restrict(_ policy: inout TopicPolicies.Policy, of topic: TopicRecord, in image: MetadataImage) {}
    package func reservedTopics(among names: [String], in image: MetadataImage) -> [String] { [] }
    package func problems(in image: MetadataImage) -> [NodeProblem] { [] }
    package func localProblems(in image: MetadataImage) -> [NodeProblem] { [] }
    package func describe(in report: inout NodeReport, diskRoomBytes: Int64?) {}
    package func describe(in status: inout DescribeClusterResponse) {}
}
