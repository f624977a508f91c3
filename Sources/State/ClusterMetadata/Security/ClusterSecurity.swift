package import Environment
import KafkaProtocol

/// The security settings that each node has registered, and what the cluster demands of every node as a result.
///
/// The demands follow from the registrations during replay, so no node can observe one without the other. A change of these rules therefore
/// needs a new feature level.
///
/// - The first demands are those of the majority, once every node has registered. That happens in a new cluster, and at the end of an
///   upgrade.
/// - Later, a demand is added when all nodes meet it. One node cannot lock the others out, and a rolling restart never excludes a node. A
///   new listener needs only a majority, because a node that lacks it still serves clients.
/// - ACL enforcement, authentication and the protection of a listener end only with ``downgradeSetting``, or when the cluster's only node
///   restarts without them.
package struct ClusterSecurity: Hashable, Sendable {
    /// The dynamic setting that lets weaker nodes serve during a rolling restart.
    package static let downgradeSetting = BrokerConfigs.securityDowngradeEnable.name

    package internal(set) var nodes: [NodeID: NodeSecurity] = [:]
    /// Whether the first demands have been set.
    package internal(set) var isEstablished = false
    /// The most that a node may allow without an ACL; nil if the cluster does not enforce ACLs.
    package internal(set) var exemptions: AclExemptions?
    /// The listeners that a node needs in order to lead.
    package internal(set) var listeners: [String: ListenerProtection] = [:]
    /// Whether every listener that other machines can reach must authenticate its clients.
    package internal(set) var requiresAuthentication = false
    /// Whether a SCRAM user has been created, changed or deleted at this feature level. ``FirstUser`` is not created after that.
    package internal(set) var hasHadUsers = false

    package var enforcesAcls: Bool { exemptions != nil }

    /// Whether a node with these settings is weaker than the cluster demands, and how.
    func shortfall(of settings: NodeSecurity) -> SecurityShortfall? {
        if enforcesAcls, !settings.enforcesAcls { return .aclsNotEnforced }
        if let weak = settings.weakListener(comparedTo: listeners) {
            return .weakListener(name: weak.name, has: weak.protection, needs: listeners[weak.name] ?? [])
        }
        guard requiresAuthentication, let exposed = settings.exposedListener else { return nil }
        return .unauthenticatedListener(name: exposed.name)
    }

    private var hasWeakNode: Bool { nodes.values.contains { shortfall(of: $0) != nil } }

    /// Records a node's settings.
    /// - Parameter memberCount: the number of nodes in the cluster.
    /// - Returns: whether a downgrade that was allowed is complete.
    mutating func register(_ node: NodeID, _ settings: NodeSecurity, memberCount: Int, allowsDowngrade: Bool) -> Bool {
        let hadWeakNode = hasWeakNode || shortfall(of: settings) != nil
        let before = nodes.updateValue(settings, forKey: node)
        // A listener is being removed, or gets another protocol. Once most nodes have followed, they must lead again.
        for (name, protection) in listeners where before?.offers(name, protection) == true {
            let isWeakened = settings.weakListener(comparedTo: [name: protection]) != nil
            guard !settings.offers(name, protection), !isWeakened || allowsDowngrade else { continue }
            if 2 * nodes.values.count(where: { $0.offers(name, protection) }) < memberCount { listeners[name] = nil }
        }
        if allowsDowngrade || memberCount == 1 { dropUnmetDemands(memberCount: memberCount) }
        update(memberCount: memberCount)
        return allowsDowngrade && hadWeakNode && !hasWeakNode
    }

    /// - Parameter memberCount: the number of nodes that remain.
    /// - Returns: whether a downgrade that was allowed is complete.
    mutating func unregister(_ node: NodeID, memberCount: Int, allowsDowngrade: Bool) -> Bool {
        let hadWeakNode = hasWeakNode
        nodes[node] = nil
        if allowsDowngrade { dropUnmetDemands(memberCount: memberCount) }
        update(memberCount: memberCount)
        return allowsDowngrade && hadWeakNode && !hasWeakNode
    }

    /// Drops each demand that no node meets, whatever else the nodes differ in.
    private mutating func dropUnmetDemands(memberCount: Int) {
        let all = Array(nodes.values)
        guard all.count == memberCount else { return }
        if !all.contains(where: \.enforcesAcls) { exemptions = nil }
        if all.allSatisfy({ $0.exposedListener != nil }) { requiresAuthentication = false }
        listeners = listeners.filter { name, protection in all.contains { $0.offers(name, protection) } }
    }

    /// Whether more than half of the nodes have added this listener to the cluster's, and demanding it would make no node too weak.
    private func isAddedByMajority(_ name: String, _ protection: ListenerProtection, memberCount: Int) -> Bool {
        guard listeners[name] == nil, nodes.values.allSatisfy({ $0.weakListener(comparedTo: [name: protection]) == nil }) else {
            return false
        }
        let adding = nodes.values.count { node in
            node.offers(name, protection) && shortfall(of: node) == nil && listeners.allSatisfy { node.offers($0.key, $0.value) }
        }
        return 2 * adding > memberCount
    }

    private mutating func update(memberCount: Int) {
        let all = Array(nodes.values)
        guard !all.isEmpty, isEstablished || all.count == memberCount else { return }
        let isFirst = !isEstablished
        isEstablished = true
        func quorum(of count: Int) -> Int { isFirst ? count / 2 + 1 : count }

        listeners = listeners.filter { name, _ in all.contains { $0.sharedListeners[name] != nil } }
        // Every node must come to the same result, so the order is fixed.
        let offered = all.flatMap(\.sharedListeners).sorted { ($0.value.rawValue, $0.key) < ($1.value.rawValue, $1.key) }
        for (name, protection) in offered {
            let hasQuorum = all.count(where: { $0.offers(name, protection) }) >= quorum(of: memberCount)
            guard hasQuorum || isAddedByMajority(name, protection, memberCount: memberCount) else { continue }
            if !protection.isWeaker(than: listeners[name] ?? []) { listeners[name] = protection }
        }
        // Never by majority: after an upgrade, clients may depend on one node's open listener.
        if all.count(where: \.requiresAuthentication) == memberCount { requiresAuthentication = true }

        let enforcing = all.compactMap(\.exemptions)
        guard !enforcing.isEmpty, enforcesAcls || enforcing.count >= quorum(of: memberCount) else { return }
        // An exemption stays while any node has it, so that one node's mistake does not lock the administrator out of the others.
        let former = exemptions ?? AclExemptions()
        func holds(_ has: (AclExemptions) -> Bool) -> Bool {
            enforcing.count(where: has) >= (has(former) ? 1 : quorum(of: enforcing.count))
        }
        exemptions = AclExemptions(
            superUsers: Set(enforcing.flatMap(\.superUsers)).filter { user in holds { $0.superUsers.contains(user) } },
            allowsEveryone: holds { $0.allowsEveryone })
    }
}
