import ArgumentParser
import ClusterMetadata
import ClusterTools
import KafkaClient

struct ActivateNode: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "activate", abstract: "Return a drained node to service, or cancel its decommissioning.",
        discussion: """
            After a cancelled decommission, moves that have begun still finish. `martlet cluster balance` then gives the node its \
            share again.

            EXAMPLES
              martlet cluster activate 2
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The node's id.") var node: Int32

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        try await cluster.withClient { client in
            try await client.alterNodeConfigs(node, [ConfigChange(key: BrokerConfigs.nodeState.name, value: nil)])
            guard try await client.layout().nodes[node] != nil else {
                return try NodeChange(node: node, state: "admitted").report(
                    output, "node \(node) was decommissioned, and may join again: run `martlet cluster add-node \(node)`")
            }
            try NodeChange(node: node, state: "active").report(output, "node \(node) is active again: it can lead partitions")
        }
    }
}
