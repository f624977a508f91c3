import ArgumentParser
import struct ClusterMetadata.NodeRemoval
import enum ClusterMetadata.NodeState
import ClusterTools
import DisplayText
import KafkaClient
import KafkaProtocol

struct RemoveNode: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove-node", abstract: "Decommission a node: move all its replicas to other nodes, then unregister it.",
        discussion: """
            The node may be running or dead: its replicas are copied from other nodes. The command changes nothing if fewer nodes \
            would remain than a topic's replication factor, or if a node that the move needs is down.

            The move continues if you interrupt the command. Run it again to see the progress, or cancel the removal with \
            `martlet cluster activate`. If a node fails and blocks the move for --timeout, the command exits with status 1.

            EXAMPLES
              martlet cluster remove-node 4 --dry-run
              martlet cluster remove-node 4
              martlet cluster remove-node 3 --allow-lower-fault-tolerance      # from three nodes to two
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The node's id.") var node: Int32

    @Flag(help: "Proceed although the cluster then survives fewer node failures.") var allowLowerFaultTolerance = false

    @Flag(help: "Only check whether the node can be removed.") var dryRun = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func validate() throws {
        guard node >= 0 else { throw ValidationError("node \(node): expected 0 or more") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let check = RemovalCheck(node: node, voters: try await client.voters())
            let (loss, replicas, isListed) = try await client.preflight(note: Console.note) {
                [allowLowerFaultTolerance] layout throws(CommandRefusal) in
                (try check.admit(layout, hasConsent: allowLowerFaultTolerance), check.status(layout).left, layout.nodes[check.node] != nil)
            }
            if let loss { Console.note("warning: \(loss)") }
            if dryRun {
                guard isListed else { throw CommandRefusal("node \(node) is not part of the cluster") }
                return try NodeChange(node: node, state: "removable").report(
                    output, "node \(node) can be removed: \(replicas.counting("replica")) would move to other nodes")
            }
            try await markLeaving(client)
            let advice =
                "The removal continues in the cluster: run this command again, or cancel it with `martlet cluster activate \(node)`"
            try await ReassignmentWait(subject: "replicas on node \(node)", timeout: cluster.timeout, advice: advice).wait(
                client, note: Console.note, status: check.status)
            try await unregister(client, advice)
            try NodeChange(node: node, state: "removed").report(
                output, "node \(node) is no longer part of the cluster; if it is running, stop it")
        }
    }

    private func markLeaving(_ client: KafkaClient) async throws {
        let leaving = ConfigChange(key: NodeState.setting, value: NodeState.leaving.rawValue)
        guard allowLowerFaultTolerance else { return try await client.alterNodeConfigs(node, [leaving]) }
        do throws(KafkaClientError) {
            try await client.alterNodeConfigs(node, [leaving, ConfigChange(key: NodeRemoval.consentSetting, value: "true")])
        } catch {
            // An earlier release does not know the setting, and needs no consent.
            guard error.code == .invalidConfig else { throw error }
            try await client.alterNodeConfigs(node, [leaving])
        }
    }

    /// The controller refuses until the coordinators and the metadata have moved too.
    private func unregister(_ client: KafkaClient, _ advice: String) async throws {
        let deadline = ContinuousClock.now + .seconds(cluster.timeout)
        while true {
            do throws(KafkaClientError) {
                return try await client.unregisterNode(node)
            } catch {
                // An earlier attempt, or an earlier run of the command, has succeeded.
                if error.code == .brokerIdNotRegistered { return }
                guard error.code == .invalidRequest else { throw error }
                guard ContinuousClock.now < deadline else { throw KafkaClientError.invalid("\(error). \(advice)") }
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}
