import ClusterTools
import KafkaClient
import KafkaMessages
import KafkaProtocol

/// The page of a share group.
struct QueuePage: Encodable {
    /// Ranges of unfinished records, for each partition and in all. `martlet groups unfinished` lists the others.
    private static let unfinishedMax: (each: Int32, total: Int) = (50, 1000)

    private let state: String
    private let type: String
    private let coordinator: Int32
    private let members: [ConsolePages.GroupPage.Member]
    private let partitions: [QueuePartition]
    private let lag: Int64?
    private let ageMs: Int64?
    /// Those that are set for the group; nil if the viewer may not see them.
    private let settings: [String: String]?
    private let may: [String]
    private let notes: [String]

    init(_ group: GroupDescription, _ pages: ConsolePages) async throws {
        let client = pages.client
        var notes: [String] = []
        let admin = ShareGroupAdmin(client, group: group.id)
        var rows = await pages.part("lag is not known", &notes) { try await admin.partitions(unfinishedMax: Self.unfinishedMax.each) } ?? []
        if let outage = rows.outage { notes.append("the lag is incomplete: \(outage)") }
        let each = max(1, Self.unfinishedMax.total / max(1, rows.count { $0.unfinished != nil }))
        for index in rows.indices { rows[index].unfinished = rows[index].unfinished.map { Array($0.prefix(each)) } }
        let request = ShareGroupDescribeRequest.with {
            $0.groupIds = [group.id]
            $0.includeAuthorizedOperations = true
        }
        may = try await pages.allowed { try await client.send(request, to: .coordinator(group.id)).groups.first?.authorizedOperations }
        settings = await pages.part("the settings cannot be shown", &notes) {
            let own = try await GroupConfigAdmin(client, group: group.id).all().filter { $0.configSource == GroupConfigAdmin.ownSource }
            return Dictionary(own.map { ($0.name, $0.value ?? "") }) { first, _ in first }
        }
        state = group.state
        type = group.type
        coordinator = group.coordinator
        members = group.members.map { ConsolePages.GroupPage.Member(id: $0.id, client: $0.clientID, host: $0.host, isAway: false) }
        partitions = rows
        lag = rows.lag
        ageMs = rows.ageMs
        self.notes = notes
    }
}

/// A redrive of dead letters. The browser sends the previewed count as the maximum.
struct RedriveChange: ConsoleChange {
    /// A request must not occupy the console for long. A longer redrive is repeated, or run as a command.
    private static let timeLimit: Duration = .seconds(20)

    var group: String
    var topic: String?
    var key: String?
    var contains: String?
    var from: String?
    var max: Int?
    var rate: Int?

    static func preview(_ query: ConsoleQuery, _ client: KafkaClient) async throws -> DeadLetterRedrive.Tally {
        let change = RedriveChange(
            group: try query.text("group"), topic: query["topic"], key: query["key"], contains: query["contains"], from: query["from"],
            max: try query.index("max").map { Int($0) })
        let redrive = try change.redrive(executes: false, client)
        try await redrive.run()
        return redrive.tally
    }

    func make(_ client: KafkaClient) async throws -> String {
        let redrive = try redrive(executes: true, client)
        var done: String { "redrove \(redrive.tally.redriven) of the dead letters of group \(group)" }
        do {
            try await redrive.run()
        } catch {
            throw redrive.tally.redriven == 0 ? error : PartialChange(done: done, cause: "\(error)")
        }
        guard redrive.tally.redriven != max, redrive.tally.hasMore || redrive.tally.rejected > 0 else { return done }
        throw PartialChange(done: done, cause: "more remain: repeat this, or use `martlet groups redrive`, which has no time limit")
    }

    private func redrive(executes: Bool, _ client: KafkaClient) throws -> DeadLetterRedrive {
        var options = DeadLetterRedrive.Options()
        options.topics = try topic.map { [try ConsoleQuery.selection($0)] } ?? []
        options.key = key
        options.text = contains
        options.max = max
        options.rate = rate
        options.timeLimit = Self.timeLimit
        options.executes = executes
        do { options.bounds = try ReadBounds(from: from, until: nil, offsets: []) } catch { throw ConsoleProblem(.badRequest, "\(error)") }
        return DeadLetterRedrive(of: group, options, client)
    }
}
