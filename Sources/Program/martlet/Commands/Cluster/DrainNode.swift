import ArgumentParser
import ClusterMetadata
import ClusterTools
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

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    /// Each partition needs another replica that can lead it.
    static func check(_ node: Int32, _ layout: ClusterLayout) throws(CommandRefusal) {
        guard layout.nodes[node] != nil else { throw CommandRefusal("node \(node) is not part of the cluster") }
        guard layout.nodes[node]?.state != .leaving else {
            throw CommandRefusal("node \(node) is being decommissioned; `martlet cluster activate \(node)` cancels that", isTransient: true)
        }
        guard layout.isUp(node) else { return }
        for partition in layout.partitions where partition.replicas.count > 1 && partition.replicas.contains(node) {
            let heirs = partition.replicas.filter { $0 != node && layout.isUp($0) && layout.nodes[$0]?.state == .active }
            guard heirs.allSatisfy({ layout.nodes[$0]?.isWronglyAdvertised == true }) else { continue }
            let reason =
                heirs.first.map { "node \($0) would lead \(partition.place), but cannot be reached at its advertised address" }
                ?? "the other replicas of \(partition.place) are down, drained or being decommissioned"
            throw CommandRefusal("node \(node) cannot be drained: \(reason)", isTransient: true)
        }
    }

    func run() async throws {
        try await cluster.withClient { client in
            try await client.requireAllTopics()
            do {
                try await client.preflight(note: Console.note) { [node] layout throws(CommandRefusal) in try Self.check(node, layout) }
            } catch KafkaClientError.refused(.clusterAuthorizationFailed, _, _) {
                Console.note("not checking whether other nodes can take over: that needs Describe on the cluster")
            }
            try await client.alterNodeConfigs(node, [ConfigChange(key: BrokerConfigs.nodeState.name, value: "drained")])
            try await ProgressWait.wait("leaderships on node \(node)", client, timeout: cluster.timeout) { view in
                view.topics.reduce(0) { $0 + $1.partitions.count { $0.leader == node && $0.replicas != [node] } }
            }
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: nil) }
            let alone = view.topics.reduce(0) { $0 + $1.partitions.count { $0.replicas == [node] } }
            if alone > 0 {
                Console.note("\(alone) partitions have no other replica: they stay on this node and are unavailable while it is down")
            }
            let refusal = try await client.report().refusal(toStop: node)
            if let refusal { Console.note(refusal.description) }
            let advice = refusal == nil ? "you can stop it now" : "check `martlet cluster status --may-stop \(node)` before you stop it"
            try NodeChange(node: node, state: "drained").report(output, "node \(node) is drained; \(advice)")
        }
    }
}
