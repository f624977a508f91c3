import ArgumentParser
import ClusterHealth
import enum ClusterMetadata.NodeState
import ClusterTools
import DisplayText
import KafkaClient
import KafkaMessages

struct AddNode: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-node", abstract: "Show how to start a new node, wait until it joins, and move replicas to it.",
        discussion: """
            Prints the command that starts the node, with the addresses of its peers and the listeners, TLS and security settings of \
            an existing node. When the node has joined, the command runs `martlet cluster balance`. To add several nodes, start them all \
            first, so that nothing moves twice. New topics use the node in any case. If you interrupt the command and run it again, it \
            resumes. A node that was decommissioned can be added again.

            EXAMPLES
              martlet cluster add-node 4
              martlet cluster add-node 4 --no-spread
              martlet cluster add-node 4 --print --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The new node's id. No other node may have it.") var node: Int32

    @Flag(name: .customLong("print"), help: "Only print how to start the node.") var printsOnly = false

    @Flag(help: "Only allow a decommissioned node to join again, and do not wait for it.") var admitOnly = false

    @Flag(inversion: .prefixedNo, help: "Move existing replicas and votes to it.") var spread = true

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    struct Settings: Encodable {
        var node: Int32
        /// For `--peers`.
        var peers: String
        var command: String
        /// Settings that belong in the file that the command calls SECRETS.
        var secrets: [String]
        var instructions: [String]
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
                guard output == .table else { return try Console.json(settings) }
                for line in settings.instructions { Console.note(line) }
                return Console.line(settings.command)
            }
            try await admit(client)
            if admitOnly { return try NodeChange(node: node, state: "admitted").report(output, "node \(node) may join the cluster") }
            try await awaitNode(client, settings)
            let moved = spread ? try await spread(client) : 0
            switch output {
            case .json: try Console.json(Result(node: node, partitionsMoved: moved))
            case .table:
                Console.line(
                    "node \(node) is part of the cluster" + (spread ? " and has its share: \(moved.counting("replica")) moved to it" : ""))
            }
        }
    }

    private func settings(_ client: KafkaClient) async throws -> Settings {
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }
        try view.requireDirectListener()
        // The controller is the best model: a node that lacks one of the cluster's listeners hands that role over.
        let others = view.brokers.filter { $0.id != node }
        guard let other = others.first(where: { $0.id == view.controller }) ?? others.first ?? view.brokers.first else {
            throw ValidationError("the cluster lists no nodes")
        }
        let reported = try await client.retrying { () async throws(KafkaClientError) in try await client.startSettings(of: other.id) }
        // Leave out the new node's own entry: its command sets its address separately.
        let peers = (reported["controller.quorum.voters"].flatMap(\.self) ?? "").split(separator: ",").filter { !$0.hasPrefix("\(node)@") }
            .joined(
                separator: ",")
        guard !peers.isEmpty else {
            throw ValidationError(
                "node \(other.id) was started without a peer address: restart it with --peers and --peer-listen so that other nodes can join"
            )
        }
        let command = try NewNodeCommand(node: node, peers: peers, like: other.id, settings: reported)
        return Settings(
            node: node, peers: peers, command: command.text, secrets: command.secrets, instructions: command.instructions(for: node))
    }

    /// A decommissioned node keeps the state `leaving`, which prevents it from registering and from keeping replicas.
    private func admit(_ client: KafkaClient) async throws {
        let isRegistered = try await client.preflight(note: Console.note) { [node] layout throws(CommandRefusal) in
            guard layout.nodes[node]?.state == .leaving else { return layout.nodes[node] != nil }
            throw CommandRefusal(
                "node \(node) is being decommissioned: let `martlet cluster remove-node \(node)` finish, or cancel that with "
                    + "`martlet cluster activate \(node)`", isTransient: true)
        }
        guard !isRegistered else { return }
        do throws(KafkaClientError) {
            try await client.alterNodeConfigs(node, [ConfigChange(key: NodeState.setting, value: nil)])
        } catch {
            // The cluster has never had this node. Or the user may not change settings, which a new node does not need.
            guard error.code == .invalidRequest || error.code == .clusterAuthorizationFailed else { throw error }
        }
    }

    private func awaitNode(_ client: KafkaClient, _ settings: Settings) async throws {
        var hasPrinted = false
        while true {
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }
            try await checkJoined(client)
            if view.broker(node) != nil { return }
            if !hasPrinted {
                let lines = ["node \(node) has not joined yet. Start it:", "  \(settings.command)"] + settings.instructions
                for line in lines + ["waiting for it"] { Console.note(line) }
            }
            hasPrinted = true
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Fails if the node has joined with settings with which it would never be listed, or never lead.
    private func checkJoined(_ client: KafkaClient) async throws {
        let account = try await client.retrying { () async throws(KafkaClientError) in try await client.connection(to: .any).account() }
        guard account.nodeStates[node] != nil else { return }
        for problem in account.securityProblems[node] ?? [] {
            let kind = HealthProblem.Kind(problem.kind)
            guard kind == .servesNoClient || kind == .listenerMissing else { continue }
            throw KafkaClientError.invalid("node \(node) has joined, but \(problem.text): \(problem.remedy)")
        }
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.wholeCluster() }
        guard view.broker(node) == nil else { return }
        throw KafkaClientError.invalid("node \(node) has joined, but lacks the listener that this command uses: add it, or use another")
    }

    /// - Returns: how many replicas the node has gained. Those that an interrupted run was moving count too.
    private func spread(_ client: KafkaClient) async throws -> Int {
        func replicas() async throws -> Set<TopicPartition> {
            Set(
                try await client.layout().partitions.filter { $0.replicas.contains(node) && $0.move?.adding.contains(node) != true }.map(
                    \.place))
        }
        let balancer = BalanceClient(client, timeout: cluster.timeout, note: Console.note)
        guard try await client.layout().nodes[node]?.isCordoned != true else {
            throw CommandRefusal(
                "node \(node) has joined, but is cordoned and gets no replicas: run "
                    + "`martlet cluster configure --node \(node) --delete cordoned.log.dirs` first, or add --no-spread")
        }
        let before = try await replicas()
        let plan = try await balancer.plan(refusal: "node \(node) has joined, but replicas cannot move to it")
        if plan.manualCount > 0 {
            Console.note(
                "partitions that stay as they were placed manually: \(plan.manualCount) (martlet cluster balance --include-manual)")
        }
        try await balancer.start()
        try await balancer.awaitEnd()
        return try await replicas().subtracting(before).count
    }
}
