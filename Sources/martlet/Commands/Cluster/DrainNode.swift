import ArgumentParser
import KafkaClient

struct DrainNode: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Move leadership away from a node, so that it can be stopped without disturbing clients.",
        discussion: """
            The node keeps its replicas. Until `martlet cluster activate`, even after a restart, it leads only partitions that have \
            no other replica.

            EXAMPLES
              martlet cluster drain 2
              martlet cluster activate 2
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The node's id.") var node: Int32

    @Option(help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        try await cluster.withClient { client in
            try await client.alterNodeConfigs(node, [ConfigChange(key: "node.state", value: "drained")])
            try await Progress.wait("leaderships on node \(node)", client, timeout: cluster.timeout) { view in
                view.topics.reduce(0) { $0 + $1.partitions.count { $0.leader == node && $0.replicas != [node] } }
            }
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: nil) }
            let alone = view.topics.reduce(0) { $0 + $1.partitions.count { $0.replicas == [node] } }
            if alone > 0 {
                Console.note("\(alone) partitions have no other replica: they stay on this node and are unavailable while it is down")
            }
            try NodeChange(node: node, state: "drained").tell(
                output, "node \(node) is drained; you can stop it now")
        }
    }
}
