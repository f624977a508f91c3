import ClusterMetadata
package import KafkaClient
import KafkaProtocol
import NodeConfig

/// Finds the nodes that this release would refuse to start, before a rolling upgrade stops any of them.
package struct UpgradeSettingsCheck {
    private let client: KafkaClient
    private let note: (String) -> Void

    /// - Parameter note: gets each node that could not be checked.
    package init(_ client: KafkaClient, note: @escaping (String) -> Void) {
        self.client = client
        self.note = note
    }

    package func requireStartable(_ nodes: [Int32]) async throws {
        var refused: [(refusal: AccessPolicy.Refusal, nodes: [Int32])] = []
        var limitsAnonymous = false
        let account = try await client.retrying { [client] () async throws(KafkaClientError) in
            try await client.connection(to: .any).account()
        }
        for node in nodes {
            // That stops the upgrade anyway, unless an earlier run has left the node stopped.
            guard account.reaches(node) else {
                note("the settings of node \(node) could not be checked, because it is down")
                continue
            }
            guard let settings = try await settings(of: node) else { continue }
            limitsAnonymous = limitsAnonymous || Self.limitsAnonymous(settings.compactMapValues { $0 })
            for refusal in try AccessPolicy(of: node, reported: settings).refusals {
                if let index = refused.firstIndex(where: { $0.refusal == refusal }) {
                    refused[index].nodes.append(node)
                } else {
                    refused.append((refusal, [node]))
                }
            }
        }
        var lines: [String] = []
        if !refused.isEmpty {
            lines.append("no node was restarted, because this release would not start with their settings:")
            lines += refused.map { "  node\($0.nodes.count == 1 ? "" : "s") \(UpgradeRun.list($0.nodes)): \($0.refusal)" }
            lines.append("Change the settings on these nodes, and repeat the command with --settings-fixed")
        }
        let unowned = limitsAnonymous ? try await UnownedCopies(client: client, note: note).find() : []
        if !unowned.isEmpty {
            lines.append("no node was restarted, because these have no owner, and this release would stop them:")
            lines += unowned.map { "  \($0)" }
            lines.append(
                "Run each command as the user whose ACLs should apply. If User:ANONYMOUS has the permissions, add --settings-fixed")
        }
        if !lines.isEmpty { throw CommandRefusal(lines.joined(separator: "\n")) }
    }

    /// Whether ACLs apply to `User:ANONYMOUS`.
    private static func limitsAnonymous(_ settings: [String: String]) -> Bool {
        settings[BrokerConfigs.authorizerClassName.name, default: ""] != "" && settings[BrokerConfigs.authorizerTrial.name] != "true"
            && !settings[BrokerConfigs.superUsers.name, default: ""].contains("User:ANONYMOUS")
    }

    /// Nil if the node does not respond.
    private func settings(of node: Int32) async throws(KafkaClientError) -> [String: String?]? {
        do throws(KafkaClientError) {
            return try await client.startSettings(of: node)
        } catch {
            guard error.code == nil || error.code == .brokerNotAvailable else { throw error }
            note("the settings of node \(node) could not be checked: \(error)")
            return nil
        }
    }
}

extension KafkaClient {
    /// The settings that a node was started with, by name; nil for a secret.
    package func startSettings(of node: Int32) async throws(KafkaClientError) -> [String: String?] {
        let started = try await nodeConfigs(node).filter { $0.configSource == ConfigSource.static.rawValue }
        return Dictionary(started.map { ($0.name, $0.value) }) { first, _ in first }
    }
}

extension NodeAccount {
    /// False for a node that is down, although it stays listed for some seconds.
    package func reaches(_ other: Int32) -> Bool { other == node || hears?.contains(other) ?? true }
}
