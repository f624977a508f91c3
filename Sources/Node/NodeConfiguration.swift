public import Authorization
public import ClusterMetadata
public import Environment
public import Gateway
import Replication

/// What a node is told at its start.
public struct NodeConfiguration: Sendable {
    /// `node.id`
    public var id = NodeID(1)
    /// `broker.rack`
    public var rack: String?
    /// Where clients reach this node, by listener.
    public var endpoints: [Endpoint] = []
    /// Broker settings under Kafka's names, validated.
    public var settings: [String: String] = [:]
    /// The listeners on which clients log in, and how.
    public var logins: [ListenerName: LoginRules] = [:]
    /// Who may do everything, and the like; nil: everybody may.
    public var authorization: Authorizer.Settings?
    /// The listeners and security settings that the node registers; nil: it registers none, and is not compared with the other nodes.
    public var security: NodeSecurity?
    /// Created if the cluster has no SCRAM user.
    public var firstUser: FirstUser?
    public var limits = Limits()
    /// The version of the program, which `martlet cluster status` shows.
    public var release = ""
    /// The feature levels that this node knows; others than the release's are for tests.
    public var features = FeatureLevel.known
    /// The voters with which the cluster's metadata group began (``ClusterIdentity/founders``); nil: this node alone.
    public var firstVoters: [VoterID]?
    /// The identity of a new data directory; nil: drawn by chance.
    public var newDirectoryID: UInt64?
    /// Takes the records of topics that are published to another system, too; nil: this node knows of none.
    public var publisher: (any RecordPublisher)?
    /// The first epoch of a transactional producer. Only simulations raise it, to reach the last epoch quickly.
    public var firstProducerEpoch: Int16 = 0
    /// A known fault, for tests.
    public var mutant: Mutant?

    public init() {}
}
