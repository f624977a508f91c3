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
            would remain than a topic's replication factor, or if a node that the move needs is down or lacks the disk space. \
            Several nodes are checked and emptied together, so that nothing moves twice.

            The move continues if you interrupt the command. Run it again to see the progress, or cancel the removal with \
            `martlet cluster activate`. If a node fails and blocks the move for --timeout, the command exits with status 1.

            EXAMPLES
              martlet cluster remove-node 4 --dry-run
              martlet cluster remove-node 4
              martlet cluster remove-node 7 8 9
              martlet cluster remove-node 3 --allow-lower-fault-tolerance
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: ArgumentHelp("The ids of the nodes.", valueName: "node")) var nodes: [Int32]

    @Flag(help: "Proceed although the cluster then survives fewer node failures.") var allowLowerFaultTolerance = false

    @Flag(help: "Only check whether the node can be removed.") var dryRun = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func validate() throws {
        if let node = nodes.first(where: { $0 < 0 }) { throw ValidationError("node \(node): expected 0 or more") }
        guard Set(nodes).count == nodes.count else { throw ValidationError("a node is named twice") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let balancer = BalanceClient(client, timeout: cluster.timeout, note: Console.note)
            let layout = try await check(client, balancer)
            let checks = nodes.map { RemovalCheck(node: $0, voters: []) }
            if dryRun {
                if let node = nodes.first(where: { layout.nodes[$0] == nil }) {
                    throw CommandRefusal("node \(node) is not part of the cluster")
                }
                let texts = checks.map { "can be removed: \($0.status(layout).left.counting("replica")) would move to other nodes" }
                return try report("removable", texts)
            }
            // A node that is not listed has gone already, or its id is wrong. That fails before another node begins to leave.
            for node in nodes where layout.nodes[node] == nil { try await markLeaving(node, client) }
            for node in nodes where layout.nodes[node] != nil { try await markLeaving(node, client) }
            let advice = "The removal continues in the cluster: run this command again, or cancel it with `martlet cluster activate "
            for check in checks {
                let wait = ReassignmentWait(
                    subject: "replicas on node \(check.node)", timeout: cluster.timeout, advice: "\(advice)\(check.node)`")
                try await wait.wait(client, note: Console.note) { layout in
                    var status = check.status(layout)
                    guard status.left > 0, status.obstacle == nil, layout.partitions.allSatisfy({ $0.move == nil }) else { return status }
                    status.obstacle = try await balancer.obstacle(toRemoving: nodes, hasConsent: allowLowerFaultTolerance)
                    return status
                }
            }
            for node in nodes { try await unregister(node, client, "\(advice)\(node)`") }
            try report("removed", nodes.map { _ in "is no longer part of the cluster; if it is running, stop it" })
        }
    }

    /// Changes nothing. Each node is checked as if those before it had gone.
    private func check(_ client: KafkaClient, _ balancer: BalanceClient) async throws -> ClusterLayout {
        let voters = try await client.voters()
        try await client.requireAllTopics()
        let (losses, layout) = try await client.preflight(note: Console.note) {
            [nodes, allowLowerFaultTolerance] actual throws(CommandRefusal) in
            var layout = actual
            var losses: [String] = []
            for node in nodes {
                do throws(CommandRefusal) {
                    let loss = try RemovalCheck(node: node, voters: voters).admit(layout, hasConsent: allowLowerFaultTolerance)
                    if let loss { losses.append(loss) }
                } catch {
                    // The command that the refusal suggests must remove the other nodes too.
                    var refusal = error
                    refusal.reason.replace("remove-node \(node) ", with: "remove-node \(nodes.map(String.init).joined(separator: " ")) ")
                    throw refusal
                }
                layout.nodes[node]?.state = .leaving
            }
            return (losses, actual)
        }
        if let obstacle = try await balancer.obstacle(toRemoving: nodes, hasConsent: allowLowerFaultTolerance) {
            throw CommandRefusal("node \(nodes.abridged) cannot be removed now: \(obstacle)")
        }
        if let loss = losses.last { Console.note("warning: \(loss)") }
        return layout
    }

    /// The JSON is one object for one node, and an array for several.
    private func report(_ state: String, _ texts: [String]) throws {
        if output == .json, nodes.count > 1 { return try Console.json(nodes.map { NodeChange(node: $0, state: state) }) }
        for (node, text) in zip(nodes, texts) { try NodeChange(node: node, state: state).report(output, "node \(node) \(text)") }
    }

    private func markLeaving(_ node: Int32, _ client: KafkaClient) async throws {
        let leaving = ConfigChange(key: NodeState.setting, value: NodeState.leaving.rawValue)
        guard allowLowerFaultTolerance else { return try await client.alterNodeConfigs(node, [leaving]) }
        try await client.alterNodeConfigs(node, [leaving, ConfigChange(key: NodeRemoval.consentSetting, value: "true")])
    }

    /// The controller refuses until the coordinators and the metadata have moved too.
    private func unregister(_ node: Int32, _ client: KafkaClient, _ advice: String) async throws {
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
