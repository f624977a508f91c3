import ArgumentParser
import KafkaClient

struct AddNode: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-node", abstract: "Show how to start a new node, wait until it joins, and move replicas to it.",
        discussion: """
            Prints the command that starts the node, including the addresses of its peers. When the node has joined, replicas move \
            to it from the nodes that have the most, until the counts are even. New topics use the node in any case. If you \
            interrupt the command and run it again, it resumes.

            EXAMPLES
              martlet cluster add-node 4
              martlet cluster add-node 4 --no-spread          # only new topics use it
              martlet cluster add-node 4 --print --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The new node's id. No other node may have it.") var node: Int32

    @Flag(name: .customLong("print"), help: "Only print how to start the node.") var printsOnly = false

    @Flag(inversion: .prefixedNo, help: "Move replicas of existing partitions to it.") var spread = true

    @Option(help: "table or json.") var output: OutputFormat = .table

    /// Moves under way at a time: each costs a copy of the partition.
    private static let movesMax = 20

    struct Settings: Encodable {
        var node: Int32
        /// For `--peers`.
        var peers: String
        var command: String
    }

    struct Result: Encodable {
        var node: Int32
        var partitionsMoved: Int
    }

    func validate() throws {
        guard node >= 0 else { throw ValidationError("node \(node): expected 0 or more") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let settings = try await settings(client)
            if printsOnly {
                return switch output {
                case .json: try Console.json(settings)
                case .table: Console.line(settings.command)
                }
            }
            try await awaitNode(client, settings)
            let moved = spread ? try await spread(client) : 0
            switch output {
            case .json: try Console.json(Result(node: node, partitionsMoved: moved))
            case .table:
                Console.line("node \(node) is part of the cluster" + (spread ? " and has its share: \(moved) replicas moved to it" : ""))
            }
        }
    }

    private func settings(_ client: KafkaClient) async throws -> Settings {
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }
        guard let other = view.brokers.first(where: { $0.id != node }) ?? view.brokers.first else {
            throw ValidationError("the cluster lists no nodes")
        }
        let told = try await client.retrying { () async throws(KafkaClientError) in try await client.nodeFacts(other.id) }
        // Its own address is its own business.
        let peers = (told["controller.quorum.voters"] ?? "").split(separator: ",").filter { !$0.hasPrefix("\(node)@") }.joined(
            separator: ",")
        guard !peers.isEmpty else {
            throw ValidationError(
                "node \(other.id) was started without a peer address: restart it with --peers and --peer-listen so that other nodes can join"
            )
        }
        return Settings(
            node: node, peers: peers,
            command: "martlet serve --node-id \(node) --peers \(peers) --peer-listen HOST:9094 --listen HOST:9092 --data-dir DIRECTORY")
    }

    private func awaitNode(_ client: KafkaClient, _ settings: Settings) async throws {
        var hasTold = false
        while true {
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }
            if view.broker(node) != nil { return }
            if !hasTold {
                Console.note(
                    "node \(node) has not joined yet. Start it, with HOST replaced by its own address:\n  \(settings.command)\nwaiting for it"
                )
            }
            hasTold = true
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    private func spread(_ client: KafkaClient) async throws -> Int {
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.wholeCluster() }
        var spread = ReplicaSpread(onto: node, of: view, among: view.brokers.map(\.id))
        let moves = spread.moves().sorted { $0.key < $1.key }
        for first in stride(from: 0, to: moves.count, by: Self.movesMax) {
            let batch = moves[first..<min(first + Self.movesMax, moves.count)]
            Console.note("\(moves.count - first) replicas left to move to node \(node)")
            try await client.moveReplicas(Dictionary(uniqueKeysWithValues: batch.map { ($0.key, $0.value) }))
            let wanted = Set(batch.map(\.key))
            while try await !client.moves().allSatisfy({ !wanted.contains($0) }) { try await Task.sleep(for: .milliseconds(200)) }
        }
        return moves.count
    }
}
