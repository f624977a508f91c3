import ArgumentParser
import ClusterTools
import KafkaClient

struct ClusterStatus: AsyncParsableCommand {
    /// The value of `--may-stop`.
    enum StopTarget: ExpressibleByArgument {
        case anyNode
        case node(Int32)

        init?(argument: String) {
            guard let target = argument == "any" ? Self.anyNode : Int32(argument).map(Self.node) else { return nil }
            self = target
        }

        var id: Int32? { if case .node(let id) = self { id } else { nil } }
    }

    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the nodes, their releases and leaderships, and the cluster's problems.",
        discussion: """
            Prints "all is well" if the cluster would survive the loss of any one node as configured, and nothing is stuck. Otherwise \
            it lists each problem with what to do. Exits with status 1 if something is unavailable or degraded. A warning, such as a \
            drained node or an application's problem, leaves the exit status at 0. Status 3 means that \
            the command could not check everything: it needs Describe on the cluster and on all topics.

            With --may-stop, the exit status says only whether that node may be stopped now. Problems that cost no redundancy, such as \
            a stalled mirror, then do not count. A topic whose min.insync.replicas needs all of its replicas does. martlet cluster \
            upgrade waits for the same problems as --may-stop any. It also refuses to stop a node that holds a partition's only replica.

            EXAMPLES
              martlet cluster status
              until martlet cluster status --may-stop 2 >/dev/null; do sleep 1; done
              martlet cluster status --output json
            """)

    /// The exit status if nothing serious was found, but not everything was checked.
    static let incomplete = ExitCode(3)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    @Option(help: ArgumentHelp("Succeed only if this node may be stopped now: its id, or any.", valueName: "node"))
    var mayStop: StopTarget?

    func run() async throws {
        let addresses = try cluster.addresses()
        let report = try await cluster.withClient { client in
            if let reason = await Self.obstacle(of: addresses, client) { throw KafkaClientError.invalid(reason) }
            return try await Self.report(of: client)
        }
        let refusal = mayStop.flatMap { report.refusal(toStop: $0.id) }
        switch (refusal, output) {
        // "all is well" would read as a verdict on that node.
        case (.unlisted?, _): break
        case (_, .json): try Console.json(report)
        case (_, .table): for line in report.lines { Console.line(line) }
        }
        if let refusal {
            Console.note(refusal.description)
            throw ExitCode(1)
        }
        if mayStop == nil, !report.hasOnlyWarnings { throw ExitCode(1) }
        if !report.isComplete { throw Self.incomplete }
    }

    /// A node that waits for a majority closes every connection, so retries would only delay its explanation.
    private static func obstacle(of addresses: [BrokerAddress], _ client: KafkaClient) async -> String? {
        do throws(KafkaClientError) {
            _ = try await client.cluster()
            return nil
        } catch {
            guard case .closed = error else { return nil }
            return await RecoveryProbe.explain(addresses, client.options)
        }
    }

    private static func report(of client: KafkaClient) async throws -> ClusterReport {
        var report = try await client.report()
        guard report.usesArchive else { return report }
        do {
            let names = try await TieredTopic.all(client).filter(\.isReadOnly).map(\.name)
            report.readOnlyTopics = names.isEmpty ? nil : names.sorted()
        } catch {
            Console.note("cannot tell which topics are read-only: \(error)")
        }
        return report
    }
}
