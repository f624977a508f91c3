public import Authorization
public import ClusterMetadata
public import Environment
public import Gateway
import Replication

/// A node's startup configuration.
public struct NodeConfiguration: Sendable {
    /// `node.id`
    public var id = NodeID(1)
    /// `broker.rack`
    public var rack: String?
    /// The advertised address of each listener.
    public var endpoints: [Endpoint] = []
    /// Broker settings under Kafka's names, validated.
    public var settings: [String: String] = [:]
    /// The authentication rules of each listener that requires authentication.
    public var logins: [ListenerName: LoginRules] = [:]
    /// The authorizer's settings, such as the super users; nil disables authorization.
    public var authorization: Authorizer.Settings?
    /// The listeners and security settings that the node registers; nil: it registers none, and is not compared with the other nodes.
    public var security: NodeSecurity?
    /// Created if the cluster has no SCRAM user.
    public var firstUser: FirstUser?
    public var limits = Limits()
    /// The version of the program, which `martlet cluster status` shows.
    public var release = ""
    /// The feature levels that this node supports. Only tests change them.
    public var features = FeatureLevel.known
    /// The voters with which the cluster's metadata group began (``ClusterIdentity/founders``); nil: this node alone.
    public var firstVoters: [VoterID]?
    /// The id of a new data directory; nil for a random one.
    public var newDirectoryID: UInt64?
    /// Sends the records of published topics to the other system; nil if none is configured.
    public var publisher: (any RecordPublisher)?
    /// The first epoch of a transactional producer. Only simulations raise it, to reach the last epoch quickly.
    public var firstProducerEpoch: Int16 = 0
    /// A deliberately injected bug, for tests.
    public var mutant: Mutant?

    public init() {}
}
