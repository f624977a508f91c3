import ClusterTools
import DisplayText
import KafkaClient
import KafkaProtocol

/// Kafka's script exits with status 0 after most failures. This one does so only for a group that does not exist.
enum ConsumerGroupsScript: KafkaScript {
    static let name = "kafka-consumer-groups"
    static let options = """
        bootstrap-server= command-config= timeout= list describe delete reset-offsets delete-offsets group= all-groups topic= all-topics
        offsets members state? type? verbose dry-run execute export to-earliest to-latest to-current to-offset= shift-by= to-datetime=
        by-duration= from-file=
        """

    static func report(_ failure: String) { Console.document("\nError: \(failure)") }

    static func run(_ arguments: ScriptArguments) async throws {
        let action = try arguments.choice(["list", "describe", "delete", "reset-offsets", "delete-offsets"])
        try arguments.allow(["offsets", "members", "verbose"], onlyWith: "describe")
        try arguments.allow(["state"], onlyWith: "list", "describe")
        try arguments.allow(["type"], onlyWith: "list")
        try arguments.allow(["topic"], onlyWith: "reset-offsets", "delete-offsets")
        try arguments.allow(ScriptOffsetReset.targets + ["dry-run", "export"], onlyWith: "reset-offsets")
        if action != "list" { _ = try arguments.choice(["group", "all-groups"]) }
        let topics = try arguments.values("topic").map { text in
            guard let topic = TopicSelection(argument: text) else {
                throw ScriptError.usage("--topic \(text): expected TOPIC or TOPIC:0,1")
            }
            return topic
        }
        try arguments.allow(["delete-offsets"], onlyWith: "topic")
        try await ScriptConnection(arguments).withClient(milliseconds: try arguments.number("timeout", atLeast: Int32(0))) { client in
            let groups = try await arguments.has("all-groups") ? consumerGroups(client).map(\.id) : Set(arguments.values("group")).sorted()
            switch action {
            case "list": try await list(arguments, client)
            case "delete": try await delete(groups, client)
            case "delete-offsets": try await deleteOffsets(of: try arguments.required("group"), topics, client)
            case "reset-offsets": try await ScriptOffsetReset(arguments: arguments, topics: topics, client: client).run(groups)
            default:
                let view = try arguments.choice(["offsets", "members", "state"], default: "offsets")
                for group in try await client.describeGroups(groups) {
                    try GroupMessages.requireNoShare(group, for: name)
                    try await ScriptGroupTables(group: group, isVerbose: arguments.has("verbose"), client: client).print(view)
                }
            }
        }
    }

    private static func consumerGroups(_ client: KafkaClient, states: [String] = [], types: [String] = []) async throws -> [GroupListing] {
        try await client.listGroups(states: states, types: types).filter { ["", "consumer"].contains($0.protocolType) }
    }

    private static func list(_ arguments: ScriptArguments, _ client: KafkaClient) async throws {
        func filter(_ name: String, among known: String) throws -> [String] {
            let values = arguments.values(name).flatMap { $0.lowercased().split { $0 == "," || $0 == " " } }
            guard Set(values).isSubset(of: known.lowercased().split(separator: ", ")) else {
                throw ScriptError.usage("Invalid \(name) list. Valid \(name)s are: \(known)")
            }
            return values.map(String.init)
        }
        let states = try filter("state", among: "PreparingRebalance, CompletingRebalance, Stable, Dead, Empty, Assigning, Reconciling")
        let groups = try await consumerGroups(client, states: states, types: try filter("type", among: "Classic, Consumer"))
        let hidden = ["TYPE", "STATE"].filter { !arguments.has($0.lowercased()) }
        guard hidden.count < 2 else {
            for group in groups { Console.line(group.id) }
            return
        }
        var table = ScriptTable(["GROUP": groups.reduce(15) { max($0, $1.id.count) } + 10, "TYPE": 20, "STATE": 20])
        table.rows = groups.map { [$0.id, $0.type?.lowercased() == "consumer" ? "Consumer" : "Classic", $0.state ?? "Unknown"] }
        Console.lines(table.lines(without: hidden))
    }

    private static func delete(_ groups: [String], _ client: KafkaClient) async throws {
        var deleted: [String] = []
        var failures: [(group: String, error: KafkaClientError)] = []
        for group in groups {
            do {
                try await client.deleteGroup(group)
                deleted.append("'\(group.plain())'")
            } catch {
                failures.append((group, error))
            }
        }
        let names = deleted.joined(separator: ", ")
        if failures.isEmpty { return Console.line("Deletion of requested consumer groups (\(names)) was successful.") }
        var text = "Deletion of some consumer groups failed:"
        for (group, error) in failures { text += "\n" + "* Group '\(group)' could not be deleted due to: \(error)".plain() }
        if !deleted.isEmpty { text += "\n\nThese consumer groups were deleted successfully: \(names)" }
        guard failures.allSatisfy({ $0.error.code == .groupIdNotFound }) else { throw ScriptError.failed(text) }
        report(text)
    }

    private static func deleteOffsets(of group: String, _ topics: [TopicSelection], _ client: KafkaClient) async throws {
        let deletion = try await OffsetDeletion(of: group, topics: topics, client)
        if deletion.isShare { throw ScriptError.failed("\(group) is a share group: use `martlet groups delete-offsets`") }
        try await deletion.apply(client)
        var table = ScriptTable(["TOPIC": 15, "PARTITION": 10, "STATUS": 0])
        table.rows = deletion.plan.map { [$0.topic, "\($0.partition)", "Successful"] }
        Console.lines(["Request succeeded for deleting offsets from group \(group).", ""] + table.lines())
    }
}
