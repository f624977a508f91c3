import ClusterHealth
package import ClusterMetadata
package import Environment
import KafkaProtocol

/// Compares the security settings that the nodes have registered. Every node has them all, so it can report a node that serves no client.
package struct SecurityFindings {
    private let image: MetadataImage
    private let nodes: [(id: NodeID, settings: NodeSecurity)]

    package init(_ image: MetadataImage) {
        self.image = image
        nodes = image.security.nodes.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The problems of one node. Their texts do not name the node.
    package func problems(of node: NodeID) -> [NodeProblem] {
        guard let settings = image.security.nodes[node] else { return [] }
        if let shortfall = image.shortfall(of: settings) {
            return [.init(.servesNoClient, "it serves no client: \(shortfall.text)", remedy: shortfall.remedy)]
        }
        var problems: [NodeProblem] = []
        let missing = image.missingListeners(of: node).map { "\($0) (\(image.security.listeners[$0] ?? []))" }
        if !missing.isEmpty {
            problems.append(
                .init(
                    .listenerMissing, "it gets no leaderships, because it lacks the cluster's listener \(missing.joined(separator: ", "))",
                    remedy: "add the listener and restart the node, or finish removing it from all nodes"))
        }
        // Every node has the same metadata, so report this only for the first node.
        if image.allowsSecurityDowngrade, node == nodes.first?.id {
            let setting = ClusterSecurity.downgradeSetting
            problems.append(
                .init(
                    .securityDiffers, "`\(setting)` is set for the cluster, so nodes with weaker security settings serve clients",
                    remedy: "finish the rolling restart. To cancel it, restore the nodes' settings and run "
                        + "`martlet cluster configure --delete \(setting)`"))
        }
        let remedy = "give all nodes the same security settings, or finish the rolling restart that changes them"
        if !settings.enforcesAcls, let others = others({ $0.enforcesAcls }) {
            let text = "it does not enforce ACLs, unlike \(others), so its clients may do everything (`authorizer.class.name`)"
            problems.append(.init(image.allowsSecurityDowngrade ? .securityDiffers : .aclsNotEnforced, text, remedy: remedy))
        }
        return problems + differences(of: settings).map { .init(.securityDiffers, $0, remedy: remedy) }
    }

    /// The warning for `super.users=User:ANONYMOUS` together with a listener that admits everybody; nil if the node has no such listener.
    /// - Parameter image: decides whether the setting takes effect; nil before the node has the metadata.
    package static func anonymousSuperUser(_ settings: NodeSecurity, in image: MetadataImage?) -> NodeProblem? {
        let open = settings.openListeners.map(\.name).joined(separator: ", ")
        guard !open.isEmpty, settings.exemptions?.superUsers.contains(NodeSecurity.anonymous) == true else { return nil }
        let danger = "anybody who can connect to listener \(open) may do everything without authentication"
        var text = "User:ANONYMOUS is in `super.users`: unless the cluster's other nodes lack it, \(danger)"
        if let exemptions = image?.exemptions(for: settings) {
            text =
                exemptions.superUsers.contains(NodeSecurity.anonymous)
                ? "User:ANONYMOUS is a super user, so \(danger)"
                : "User:ANONYMOUS in `super.users` has no effect while the node has listener \(open). Once all nodes set it, \(danger)"
        }
        return .init(
            .anonymousSuperUser, text,
            remedy: "make a named user the super user, and remove User:ANONYMOUS from `super.users` (docs/operate/security.md)")
    }

    /// Names the nodes that serve clients and have such settings; nil if there are none.
    private func others(_ differs: (NodeSecurity) -> Bool) -> String? {
        let ids = nodes.filter { image.shortfall(of: $0.settings) == nil && differs($0.settings) }.map { "\($0.id)" }
        return ids.isEmpty ? nil : "node\(ids.count == 1 ? "" : "s") \(ids.joined(separator: ", "))"
    }

    private func differences(of settings: NodeSecurity) -> [String] {
        var texts: [String] = []
        if let own = settings.exemptions {
            // A node may give its operator anonymous access on a loopback listener. That is not reported as a difference.
            let users = settings.openListeners.isEmpty ? own.superUsers.subtracting([NodeSecurity.anonymous]) : own.superUsers
            if let others = others({ $0.exemptions.map { !users.isSubset(of: $0.superUsers) } ?? false }) {
                texts.append("its `super.users` has principals that are missing on \(others)")
            }
            if own.allowsEveryone, let others = others({ $0.exemptions?.allowsEveryone == false }) {
                texts.append("it sets `allow.everyone.if.no.acl.found`, unlike \(others)")
            }
        }
        for listener in settings.listeners where listener.isShared && image.security.listeners[listener.name] == nil {
            guard let others = others({ !$0.listeners.contains { $0.name == listener.name && $0.protection == listener.protection } })
            else { continue }
            texts.append("it has the listener \(listener.name) (\(listener.protection)), unlike \(others)")
        }
        for (key, value) in settings.settings.sorted(by: { $0.key < $1.key }) {
            let values = nodes.compactMap { $0.settings.settings[key] }
            // The nodes that agree with the majority are not reported.
            guard 2 * values.count(where: { $0 == value }) <= values.count, let others = others({ $0.settings[key] ?? value != value })
            else { continue }
            texts.append("its `\(key)` differs from that of \(others)")
        }
        return texts
    }
}
