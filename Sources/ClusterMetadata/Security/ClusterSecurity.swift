public import Environment
import KafkaProtocol

/// The security settings that each node has registered, and what the cluster demands of every node as a result.
///
/// The demands follow from the registrations during replay, so no node can observe one without the other. A change of these rules therefore needs a
/// new feature level.
///
/// - The first demands are those of the majority, once every node has registered. That happens in a new cluster, and at the end of an upgrade.
/// - Later, a demand is added when all nodes meet it. One node cannot lock the others out, and a rolling restart never excludes a node.
/// - ACL enforcement and the protection of a listener end only with ``downgradeSetting``, or when the cluster's only node restarts without them.
public struct ClusterSecurity: Hashable, Sendable {
    /// The dynamic setting that lets weaker nodes serve during a rolling restart.
    public static let downgradeSetting = "security.downgrade.enable"

    public internal(set) var nodes: [NodeID: NodeSecurity] = [:]
    /// Whether the first demands have been set.
    public internal(set) var isEstablished = false
    /// The most that a node may allow without an ACL; nil if the cluster does not enforce ACLs.
    public internal(set) var exemptions: AclExemptions?
    /// The listeners that a node needs in order to lead.
    public internal(set) var listeners: [String: ListenerProtection] = [:]

    public var enforcesAcls: Bool { exemptions != nil }

    /// Records a node's settings.
    /// - Parameter memberCount: the number of nodes in the cluster.
    /// - Returns: whether a downgrade that was allowed is complete.
    mutating func register(_ node: NodeID, _ settings: NodeSecurity, memberCount: Int, allowsDowngrade: Bool) -> Bool {
        let before = nodes.updateValue(settings, forKey: node)
        let all = Array(nodes.values)
        let isUniform =
            all.count == memberCount
            && all.allSatisfy { $0.enforcesAcls == settings.enforcesAcls && $0.sharedListeners == settings.sharedListeners }
        if isUniform, allowsDowngrade || memberCount == 1 {
            listeners = [:]
            if !settings.enforcesAcls { exemptions = nil }
        }
        // A listener is being removed, or gets another protocol. Once most nodes have followed, they must lead again.
        for (name, protection) in listeners where before?.offers(name, protection) == true {
            let isWeakened = settings.weakListener(comparedTo: [name: protection]) != nil
            guard !settings.offers(name, protection), !isWeakened || allowsDowngrade else { continue }
            if 2 * all.count(where: { $0.offers(name, protection) }) < memberCount { listeners[name] = nil }
        }
        update(memberCount: memberCount)
        return isUniform && allowsDowngrade
    }

    /// - Parameter memberCount: the number of nodes that remain.
    mutating func unregister(_ node: NodeID, memberCount: Int) {
        nodes[node] = nil
        update(memberCount: memberCount)
    }

    private mutating func update(memberCount: Int) {
        let all = Array(nodes.values)
        guard !all.isEmpty, isEstablished || all.count == memberCount else { return }
        let isFirst = !isEstablished
        isEstablished = true
        func quorum(of count: Int) -> Int { isFirst ? count / 2 + 1 : count }

        listeners = listeners.filter { name, _ in all.contains { $0.sharedListeners[name] != nil } }
        for (name, protection) in all.flatMap(\.sharedListeners).sorted(by: { $0.value.rawValue < $1.value.rawValue }) {
            guard all.count(where: { $0.offers(name, protection) }) >= quorum(of: memberCount) else { continue }
            if !protection.isWeaker(than: listeners[name] ?? []) { listeners[name] = protection }
        }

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
