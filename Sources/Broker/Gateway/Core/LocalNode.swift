package import Authorization
package import ClusterMetadata
package import Environment

/// This node as it was started: its id, environment, limits and static settings. Immutable.
package final class LocalNode: Sendable {
    package let id: NodeID
    package let environment: any NodeEnvironment
    package let limits: Limits
    /// The node's static settings (Kafka's names), as given at start.
    package let staticConfigs: [String: String]
    /// The SASL settings of the listeners that use SASL.
    let logins: [ListenerName: SaslSettings]
    /// The authorizer's settings, such as the super users; nil if the node has no authorizer.
    package let authorization: Authorizer.Settings?
    /// The node's listeners and security settings; nil if it registers none.
    package let security: NodeSecurity?
    /// Nil if delegation tokens are disabled.
    package let tokens: TokenRules?
    /// Nil if the node keeps no audit log.
    package let audit: AuditLog?
    package let coreCount: Int
    private let singleAddressListeners: Set<ListenerName>

    package init(
        id: NodeID, environment: any NodeEnvironment, limits: Limits, staticConfigs: [String: String],
        logins: [ListenerName: SaslSettings] = [:], authorization: Authorizer.Settings? = nil, security: NodeSecurity? = nil,
        audit: AuditLog? = nil
    ) {
        self.id = id
        self.environment = environment
        self.limits = limits
        self.staticConfigs = staticConfigs
        self.logins = logins
        self.authorization = authorization
        self.security = security
        self.audit = audit
        tokens = TokenRules(staticConfigs)
        coreCount = environment.cores.coreCount
        singleAddressListeners = Set(BrokerConfigs.singleAddressListeners.value(in: staticConfigs).map { ListenerName($0.uppercased()) })
    }

    package var hasSingleAddressListeners: Bool { !singleAddressListeners.isEmpty }

    /// Whether this node serves every request that arrives on the listener, and forwards it where needed.
    package func isSingleAddress(_ listener: ListenerName) -> Bool { singleAddressListeners.contains(listener) }

    /// The broker settings that are in force on this node.
    func settings(in image: MetadataImage) -> BrokerSettings { BrokerSettings(of: id, in: image, staticConfigs: staticConfigs) }

    /// The node's authorizer settings, without the exemptions that the cluster does not share; nil if it has no authorizer.
    package func authorization(in image: MetadataImage) -> Authorizer.Settings? {
        guard var settings = authorization, let exemptions = security.flatMap({ image.exemptions(for: $0) }) else { return authorization }
        settings.superUsers = exemptions.superUsers
        settings.sharesUnruled = exemptions.allowsEveryone
        return settings
    }

    /// Where the node keeps its data: its one log directory.
    package var logDirectory: String {
        BrokerConfigs.logDirs.parse(staticConfigs[BrokerConfigs.logDirs.name]) ?? BrokerConfigs.logDir.value(in: staticConfigs)
    }

    /// Whether `cordoned.log.dirs` names this node's directory (KIP-1066).
    package func isCordoned(in image: MetadataImage) -> Bool {
        settings(in: image)[BrokerConfigs.cordonedLogDirs].contains(where: isLogDirectory)
    }

    /// Whether an entry of `cordoned.log.dirs` stands for this node's directory.
    package func isLogDirectory(_ path: String) -> Bool { path == "*" || path.split(separator: "/") == logDirectory.split(separator: "/") }

    /// The core that drives a Raft group. Groups are numbered in order of creation, so the partitions of a topic spread evenly.
    package func owner(of group: RaftGroupID) -> Int { Self.owner(of: group, cores: coreCount) }

    package static func owner(of group: RaftGroupID, cores: Int) -> Int { Int(group.rawValue % UInt64(cores)) }
}
