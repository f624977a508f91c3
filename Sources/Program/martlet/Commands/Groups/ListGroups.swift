import ArgumentParser
import Browsing
import ClusterTools
import KafkaClient
import KafkaProtocol

struct ListGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the consumer, share and streams groups.",
        discussion: """
            With --lag, LAG is each group's unread records and AGE the age of the oldest, as in `martlet groups describe`. ~ marks an \
            estimate, and >= an age that covers only some partitions. The ages cost at most 1,024 batches, 64 MiB or 3 s in all.

            EXAMPLES
              martlet groups list
              martlet groups list --lag
              martlet groups list --state Stable --state PreparingRebalance --members
              martlet groups list --output json --bootstrap broker.example.com:9092
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(
        name: .customLong("state"),
        help: """
            Only groups in this state: Stable, Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, NotReady, \
            Dead; may be repeated.
            """)
    var states: [String] = []

    @Option(name: .customLong("type"), help: "Only groups of this type: classic, consumer, share or streams; may be repeated.")
    var types: [String] = []

    @Flag(help: "Also count their members, which needs another request to each coordinator.") var members = false

    @Flag(help: "Also show their lag, in records and in time.") var lag = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var group: String
        var state: String?
        var type: String?
        var protocolType: String
        var coordinator: Int32
        var members: Int?
        // See ``GroupCensus/Group``.
        var lag: Int64?
        var lagIsEstimate: Bool?
        var ageMs: Int64?
        var ageIsPartial: Bool?
    }

    func run() async throws {
        try await cluster.withClient { client in
            let (groups, outage) = try await list(client)
            var counts: [Name: Int] = [:]
            if members {
                for group in try await client.describeGroups(groups.map(\.id)) { counts[Name(group.id)] = group.members.count }
            }
            let census = lag ? await GroupCensus(of: groups, ages: RecordAges(.command), client) : nil
            let lines = groups.enumerated().map { index, group in
                let measured = census?.groups[index]
                return Line(
                    group: group.id, state: group.state, type: group.type, protocolType: group.protocolType,
                    coordinator: group.coordinator, members: counts[Name(group.id)], lag: measured?.lag,
                    lagIsEstimate: measured?.lagIsEstimate,
                    ageMs: measured?.ageMs, ageIsPartial: measured?.ageIsPartial)
            }
            switch output {
            case .json: try Console.json(lines)
            case .table: show(lines)
            }
            if let ages = census?.ages { LagText.noteGaps(in: ages) }
            if let outage { throw KafkaClientError.invalid("the list is incomplete: \(outage)") }
            if let problems = census?.problems, !problems.isEmpty {
                throw KafkaClientError.invalid("the lag is incomplete: \(problems.sorted().prefix(5).joined(separator: "; "))")
            }
        }
    }

    /// Waits for an unavailable coordinator, and then settles for the groups of the others.
    private func list(_ client: KafkaClient) async throws -> (groups: [GroupListing], outage: KafkaClientError?) {
        do throws(KafkaClientError) {
            return (try await client.listGroups(states: states, types: types), nil)
        } catch {
            guard error.code == .coordinatorNotAvailable else { throw error }
            let available = try await MergedListing(client).groups(states: states, types: types, allowsOutage: true)
            if let outage = available.outage, available.groups.isEmpty { throw outage }
            return available
        }
    }

    private func show(_ lines: [Line]) {
        Console.table(
            ["GROUP", "STATE", "TYPE", "PROTOCOL", "COORDINATOR"] + (members ? ["MEMBERS"] : []) + (lag ? ["LAG", "AGE"] : []),
            lines.map { line in
                var cells = [line.group, line.state ?? "-", line.type ?? "-", line.protocolType.isEmpty ? "-" : line.protocolType]
                cells.append("\(line.coordinator)")
                if members { cells.append(line.members.map(String.init) ?? "-") }
                if lag {
                    cells += [
                        LagText.records(line.lag, isEstimate: line.lagIsEstimate), LagText.age(line.ageMs, isPartial: line.ageIsPartial),
                    ]
                }
                return cells
            })
        if lines.contains(where: { $0.lagIsEstimate == true }) { Console.note(LagText.estimate) }
    }
}
