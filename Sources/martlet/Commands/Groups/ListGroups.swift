import ArgumentParser
import KafkaClient

struct ListGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the consumer groups.",
        discussion: """
            EXAMPLES
              martlet groups list
              martlet groups list --state Stable --state PreparingRebalance --members
              martlet groups list --output json --bootstrap broker.example.com:9092
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(
        name: .customLong("state"),
        help: """
            Only groups in this state: Stable, Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, Dead; may be repeated.
            """)
    var states: [String] = []

    @Option(name: .customLong("type"), help: "Only groups of this type: classic or consumer; may be repeated.")
    var types: [String] = []

    @Flag(help: "Also count their members, which needs another request to each coordinator.") var members = false

    @Option(help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var group: String
        var state: String?
        var type: String?
        var protocolType: String
        var coordinator: Int32
        var members: Int?
    }

    func run() async throws {
        try await cluster.withClient { client in
            let groups = try await client.listGroups(states: states, types: types)
            var counts: [String: Int] = [:]
            if members {
                for group in try await client.describeGroups(groups.map(\.id)) { counts[group.id] = group.members.count }
            }
            let lines = groups.map { group in
                Line(
                    group: group.id, state: group.state, type: group.type, protocolType: group.protocolType,
                    coordinator: group.coordinator, members: counts[group.id])
            }
            switch output {
            case .json: try Console.json(lines)
            case .table:
                Console.table(
                    ["GROUP", "STATE", "TYPE", "PROTOCOL", "COORDINATOR"] + (members ? ["MEMBERS"] : []),
                    lines.map { line in
                        [
                            line.group, line.state ?? "-", line.type ?? "-", line.protocolType.isEmpty ? "-" : line.protocolType,
                            "\(line.coordinator)",
                        ] + (members ? [line.members.map(String.init) ?? "-"] : [])
                    })
            }
        }
    }
}
