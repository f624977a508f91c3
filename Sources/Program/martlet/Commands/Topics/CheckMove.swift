import ArgumentParser
import ClusterTools
import KafkaClient

struct CheckMove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-move", abstract: "Check whether a group can move to SeaweedFS's Kafka gateway, or back.",
        discussion: """
            The command reads the group's unread records of a published topic on both sides, and names everything that would differ for \
            the application. It exits with status 1 unless you accept each kind of difference. Stop the group's consumers first.

            It needs Describe on the cluster and the group, and Read and DescribeConfigs on the topic.

            EXAMPLES
              martlet topics check-move orders --group billing --gateway seaweedfs:9093
              martlet topics check-move orders --group billing --gateway seaweedfs:9093 --accept requests --accept headers
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "A published topic.") var topic: String

    @Option(help: ArgumentHelp("The consumer group.", valueName: "id")) var group: String

    @Option(help: ArgumentHelp("The address of weed mq.kafka.gateway.", valueName: "host:port")) var gateway: String

    @Option(help: ArgumentHelp("A kind of difference that the application tolerates. Repeatable.", valueName: "kind"))
    var accept: [String] = []

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private var accepted: [String] { NamePatterns.split(accept) }

    private struct Line: Encodable {
        var kind: String
        var accepted: Bool
        var text: String
    }

    func validate() throws {
        let kinds = GatewayMove.Kind.allCases.filter(\.isAcceptable).map(\.rawValue)
        if let other = accepted.first(where: { !kinds.contains($0) }) {
            throw ValidationError("--accept \(other): expected one of \(kinds.joined(separator: ", "))")
        }
        if BrokerAddress(gateway) == nil { throw ValidationError("--gateway \(gateway): expected HOST:PORT") }
    }

    func run() async throws {
        let differences = try await cluster.withClient { client in
            // The gateway has neither TLS nor authentication, and must not get this cluster's credentials.
            var options = ClientOptions()
            options.requestTimeout = client.options.requestTimeout
            options.retryTimeout = client.options.retryTimeout
            let other = try KafkaClient(bootstrap: gateway, options: options)
            do {
                let found = try await GatewayMove.differences(of: group, in: topic, client, gateway: other)
                await other.close()
                return found
            } catch {
                await other.close()
                guard case KafkaClientError.cannotConnect(gateway, let reason) = error else { throw error }
                throw CommandRefusal("cannot connect to the gateway at \(gateway): \(reason)")
            }
        }
        let lines = differences.map { Line(kind: $0.kind.rawValue, accepted: accepted.contains($0.kind.rawValue), text: $0.text) }
        switch output {
        case .json: try Console.json(["differences": lines])
        case .table: Console.table(["KIND", "ACCEPTED", "DIFFERENCE"], lines.map { [$0.kind, $0.accepted ? "yes" : "no", $0.text] })
        }
        let open = GatewayMove.Kind.allCases.filter { kind in lines.contains { $0.kind == kind.rawValue && !$0.accepted } }
        guard !open.isEmpty else { return Console.note("group \(group) can move") }
        let flags = open.map { "--accept \($0.rawValue)" }.joined(separator: " ")
        let advice =
            open.allSatisfy(\.isAcceptable) ? "if the application tolerates these differences, add \(flags)" : "the check is incomplete"
        Console.note("do not move group \(group): \(advice)")
        throw ExitCode(1)
    }
}
