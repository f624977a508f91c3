package import Authorization
package import ClusterMetadata
package import Environment
package import Gateway

/// A node's startup configuration.
package struct NodeConfiguration: Sendable {
    /// `node.id`
    package var id = NodeID(Int32(BrokerConfigs.nodeID.defaultValue))
    /// `broker.rack`
    package var rack: String?
    /// The advertised address of each listener.
    package var endpoints: [Endpoint] = []
    /// The configured addresses of other nodes.
    package var peers: [NodeID: Endpoint] = [:]
    /// Broker settings under Kafka's names, validated.
    package var settings: [String: String] = [:]
    /// The authentication rules of each listener that requires authentication.
    package var logins: [ListenerName: SaslSettings] = [:]
    /// The authorizer's settings, such as the super users; nil disables authorization.
    package var authorization: Authorizer.Settings?
    /// The listeners and security settings that the node registers; nil: it registers none, and is not compared with the other nodes.
    package var security: NodeSecurity?
    /// Nil if the node keeps no audit log.
    package var audit: AuditLog?
    /// Created if the cluster has no SCRAM user.
    package var firstUsers: [FirstUser] = []
    package var limits = Limits()
    /// How long a node must have been connected before this one returns leaderships to it.
    package var leaderReturnDelay = Duration.zero
    /// How long a node that has crashed twice must be up before this one returns leaderships to it.
    package var crashBackoff = PeerTiming().crashBackoff
    /// How long a busy core may leave its ``BackgroundServices`` waiting.
    package var backgroundWindow = Duration.zero
    /// The version of the program, which `martlet cluster status` shows.
    package var release = ""
    /// The feature levels that this node supports. Only tests change them.
    package var features = FeatureLevel.known
    /// The voters with which the cluster's metadata group began (``ClusterIdentity/founders``); nil: this node alone.
    package var firstVoters: [VoterID]?
    /// Start even if acknowledged data is lost and no other node can repair that.
    package var acceptsDataLoss = false
    /// The id of a new data directory; nil for a random one.
    package var newDirectoryID: UInt64?
    /// Sends the records of published topics to the other system; nil if none is configured.
    package var publisher: (any RecordPublisher)?
    /// Connects to the sources of mirrors; nil if this node cannot.
    package var sourceConnector: (any SourceConnector)?
    /// Whether the node serves the schema registry's API.
    package var servesRegistry = false
    /// Where the registry parses and compares schemas; nil if it has no threads of its own.
    package var registryLane: (any Lane)?
    /// Resolves the host names in connection limits; nil: they match no client.
    package var hostLookup: HostLookup?
    /// The first epoch of a transactional producer. Only simulations raise it, to reach the last epoch quickly.
    package var firstProducerEpoch: Int16 = 0

    package init() {}
}
