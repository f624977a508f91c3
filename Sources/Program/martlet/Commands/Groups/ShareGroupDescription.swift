import ClusterTools
import DisplayText
import KafkaClient

/// A share group as `groups describe` prints it.
struct ShareGroupDescription: Encodable {
    private let group: String
    private let state: String
    private let type: String
    private let generation: Int32?
    private let coordinator: Int32
    private let members: [DescribeGroups.Member]?
    let partitions: [QueuePartition]?
    private let lag: Int64?
    private let ageMs: Int64?

    init(_ described: GroupDescription, withMembers: Bool, withOffsets: Bool, _ client: KafkaClient) async throws {
        group = described.id
        state = described.state
        type = described.type
        generation = described.generation
        coordinator = described.coordinator
        members = withMembers ? described.members.map(DescribeGroups.Member.init) : nil
        partitions = withOffsets ? try await ShareGroupAdmin(client, group: described.id).partitions() : nil
        lag = partitions?.lag
        ageMs = partitions?.ageMs
    }

    func show() {
        Console.line("\(ShownName(group))  state \(state)  type \(type)  coordinator \(coordinator)  epoch \(generation ?? 0)")
        if members?.isEmpty == true { Console.line("  (no members)") }
        for member in members ?? [] {
            Console.line("  \(ShownName(member.member))  client \(ShownName(member.client))  host \(member.host)")
            Console.line("    \(member.assigned?.description ?? "-")")
        }
        guard let partitions else { return }
        if partitions.isEmpty { return Console.line("  (no start offsets)") }
        Console.table(
            ["TOPIC", "PARTITION", "START-OFFSET", "LAG", "AGE", "ACQUIRED", "WAITING", "ARCHIVING", "FAILED"],
            partitions.map { row -> [String] in
                let start = row.error != nil ? "unavailable" : row.startOffset.map { "\($0)" } ?? "-"
                let counts = [row.acquired, row.waiting, row.archiving, row.failed].map { row.error == nil ? "\($0)" : "-" }
                return [row.topic, "\(row.partition)", start, LagText.records(row.lag, isEstimate: nil), LagText.age(row.ageMs)] + counts
            })
        if let lag { Console.line("  total lag: \(partitions.outage == nil ? "" : "at least ")\(lag)") }
        if lag ?? 0 > 0, ageMs != nil {
            let command = ShownName(group).command("martlet groups unfinished")
            Console.line("  oldest unfinished record: \(LagText.age(ageMs)); see `\(command)`")
        }
        for cause in Set(partitions.compactMap(\.deadLetterError)).sorted() { Console.line("  dead letters cannot be written: \(cause)") }
    }
}
