import ArgumentParser
import KafkaClient

struct RemoveNode: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove-node", abstract: "Decommission a node: move all its replicas to other nodes, then unregister it.",
        discussion: """
            The node may be running or dead: its replicas are copied from other nodes. The number of remaining nodes must be at \
            least the largest replication factor. The move continues if you interrupt this command. Run it again to see the \
            progress.

            EXAMPLES
              martlet cluster remove-node 4
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The node's id.") var node: Int32

    @Option(help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        try await cluster.withClient { client in
            try await client.alterNodeConfigs(node, [ConfigChange(key: "node.state", value: "leaving")])
            try await Progress.wait("replicas on node \(node)", client, timeout: nil) { view in
                view.topics.reduce(0) { $0 + $1.partitions.count { $0.replicas.contains(node) } }
            }
            // Coordinators and moves that end take another moment.
            try await Progress.retry(for: .seconds(cluster.timeout)) { try await client.unregisterNode(node) }
            try NodeChange(node: node, state: "removed").tell(
                output, "node \(node) is no longer part of the cluster; if it is running, stop it")
        }
    }
}
