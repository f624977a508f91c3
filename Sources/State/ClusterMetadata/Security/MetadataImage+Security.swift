package import Environment
import KafkaProtocol
import Replication

/// Why a node must serve no client.
package enum SecurityShortfall: Hashable, Sendable {
    case aclsNotEnforced
    case weakListener(name: String, has: ListenerProtection, needs: ListenerProtection)
    case unauthenticatedListener(name: String)

    /// What is wrong, as a clause about the node.
    package var text: String {
        switch self {
        case .aclsNotEnforced: "the cluster enforces ACLs, and this node would not"
        case .weakListener(let name, let has, let needs): "its listener \(name) uses \(has), and the cluster's uses \(needs)"
        case .unauthenticatedListener(let name): "the cluster authenticates all clients, and its listener \(name) would not"
        }
    }

    package var remedy: String {
        let fix =
            switch self {
            case .aclsNotEnforced: "restart the node with the cluster's `authorizer.class.name`, and without `authorizer.trial`"
            case .weakListener(let name, _, _): "restart the node with the cluster's security settings for listener \(name)"
            case .unauthenticatedListener(let name): "restart the node without listener \(name), or with authentication on it"
            }
        return fix + ". To weaken the whole cluster, first run `martlet cluster configure \(ClusterSecurity.downgradeSetting)=true`"
    }
}

extension MetadataImage {
    /// Whether an operator lets nodes serve that are weaker than the cluster.
    package var allowsSecurityDowngrade: Bool {
        BrokerConfigs.securityDowngradeEnable.value(in: brokerConfigs[Self.clusterDefaults] ?? [:])
    }

    /// Why a node with these settings must serve no client; nil if it may.
    package func shortfall(of settings: NodeSecurity) -> SecurityShortfall? {
        allowsSecurityDowngrade ? nil : security.shortfall(of: settings)
    }

    /// The nodes whose registered settings forbid them to serve clients.
    package var nodesServingNoClient: Set<NodeID> { Set(security.nodes.keys.filter { shortfall(ofNode: $0) != nil }) }

    /// The same for the settings that a node has registered.
    package func shortfall(ofNode node: NodeID) -> SecurityShortfall? { security.nodes[node].flatMap { shortfall(of: $0) } }

    /// The cluster's listeners whose clients cannot use the node, sorted by name.
    package func missingListeners(of node: NodeID) -> [String] {
        guard let settings = security.nodes[node] else { return [] }
        return security.listeners.filter { !settings.offers($0.key, $0.value) }.keys.sorted()
    }

    /// What a node with these settings allows without an ACL: only what the cluster allows too. nil if it does not enforce ACLs.
    package func exemptions(for settings: NodeSecurity) -> AclExemptions? {
        guard let own = settings.exemptions, let agreed = security.exemptions else { return settings.exemptions }
        // An operator on the machine keeps a way in that needs no other node.
        let isAnonymousLocal = settings.openListeners.isEmpty
        return AclExemptions(
            superUsers: own.superUsers.filter { agreed.superUsers.contains($0) || isAnonymousLocal && $0 == NodeSecurity.anonymous },
            allowsEveryone: own.allowsEveryone && agreed.allowsEveryone)
    }

    /// The command that registers these settings; nil if they are registered, or cannot be yet.
    package func registration(of settings: NodeSecurity, on node: NodeID) -> MetadataCommand? {
        guard nodes[node] != nil, security.nodes[node] != settings else { return nil }
        return .registerSecurity(node, settings)
    }

    mutating func replayRegistration(of settings: NodeSecurity, on node: NodeID) {
        guard nodes[node] != nil else { return }
        let isDowngraded = security.register(node, settings, memberCount: nodes.count, allowsDowngrade: allowsSecurityDowngrade)
        if isDowngraded { endDowngrade() }
    }

    mutating func replaySecurityRemoval(of node: NodeID) {
        let isDowngraded = security.unregister(node, memberCount: nodes.count, allowsDowngrade: allowsSecurityDowngrade)
        if isDowngraded { endDowngrade() }
    }

    /// Refuses cluster defaults that end a downgrade when no node would serve clients afterwards: none could accept the setting again.
    func checkDowngrade(in defaults: [String: String]) throws(OperationError) {
        let setting = ClusterSecurity.downgradeSetting
        guard allowsSecurityDowngrade, !BrokerConfigs.securityDowngradeEnable.value(in: defaults), !security.nodes.isEmpty,
            security.nodes.values.allSatisfy({ security.shortfall(of: $0) != nil })
        else { return }
        throw OperationError(
            .invalidConfig, "without \(setting) no node would serve clients: first give all nodes the same security settings")
    }

    /// Left in place, the setting would silently admit the next weak node.
    private mutating func endDowngrade() {
        brokerConfigs[Self.clusterDefaults]?[ClusterSecurity.downgradeSetting] = nil
        if brokerConfigs[Self.clusterDefaults]?.isEmpty == true { brokerConfigs[Self.clusterDefaults] = nil }
    }
}
