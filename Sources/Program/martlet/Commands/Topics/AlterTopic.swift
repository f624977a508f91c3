import ArgumentParser
import ClusterTools
import KafkaClient
import KafkaMessages
import KafkaProtocol

struct AlterTopic: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alter", abstract: "Add partitions to a topic, or change its replication factor or its settings.",
        discussion: """
            The command checks all changes first, and applies none if one is invalid. A new replication factor is applied as by \
            `martlet topics reassign`, which can also cancel it.

            EXAMPLES
              martlet topics alter orders --partitions 12
              martlet topics alter orders --replication-factor 3 --dry-run
              martlet topics alter orders --config retention.ms=1d --delete-config segment.bytes
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The topic's name.") var name: String

    @Option(name: .shortAndLong, help: "The new partition count; it cannot decrease. Keys may then map to different partitions.")
    var partitions: Int32?

    @Option(name: .shortAndLong, help: "The new replication factor.") var replicationFactor: Int16?

    @Option(
        name: [.customShort("c"), .customLong("config")],
        help: ArgumentHelp("A topic setting, such as retention.ms=7d or retention.bytes=1GiB; may be repeated.", valueName: "key=value"))
    var configs: [KeyValue] = []

    @Option(name: .customLong("delete-config"), help: ArgumentHelp("A setting to reset to its default.", valueName: "key"))
    var deletedConfigs: [String] = []

    @OptionGroup var options: ReassignmentOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var partitions: Int32?
        var replicationFactor: Int16?
        var set: [String]
        var deleted: [String]
        /// Present only in a dry run.
        var dryRun: Bool?
    }

    private func changes() throws -> [ConfigChange] {
        try configs.map { try $0.change() } + deletedConfigs.map { ConfigChange(key: $0, value: nil) }
    }

    func validate() throws {
        if try changes().isEmpty, partitions == nil, replicationFactor == nil {
            throw ValidationError("nothing to change: name --partitions, --replication-factor, --config or --delete-config")
        }
        if let replicationFactor, replicationFactor < 1 {
            throw ValidationError("--replication-factor \(replicationFactor): expected 1 or more")
        }
    }

    func run() async throws {
        try await cluster.withClient { client in
            do { try await check(client) } catch { throw TopicSetting.explained(error, keys: configs.map(\.key) + deletedConfigs) }
            TopicSetting.noteIneffective(configs.map(\.key))
            let plan = try await plan(client)
            if !options.dryRun {
                try await apply(plan, client)
            } else if let plan {
                try await options.execute(plan, client, timeout: cluster.timeout)
                if output == .table { ReassignmentOptions.show(plan.steps) }
            }
            switch output {
            case .json:
                try Console.json(
                    Line(
                        topic: name, partitions: partitions, replicationFactor: replicationFactor, set: configs.map(\.key),
                        deleted: deletedConfigs, dryRun: options.dryRun ? true : nil))
            case .table where options.dryRun: Console.line("\(name) can be changed")
            case .table where options.noWait && plan?.steps.isEmpty == false:
                Console.line("\(name) changed; `martlet topics reassignments` shows the progress of its replicas")
            case .table: Console.line("\(name) changed")
            }
        }
    }

    private func plan(_ client: KafkaClient) async throws -> ReassignmentPlan? {
        guard let replicationFactor else { return nil }
        guard let topic = TopicSelection(argument: name), topic.partitions == nil else {
            throw CommandRefusal("\(name) is not a topic name; `martlet topics reassign` changes single partitions")
        }
        return try await options.plan(.replicationFactor(Int(replicationFactor)), for: [topic], client)
    }

    /// Kafka's protocol has no request that applies these together. A step can still fail if the cluster changes in between.
    private func apply(_ checked: ReassignmentPlan?, _ client: KafkaClient) async throws {
        let changes = try changes()
        var applied: [String] = []
        do {
            var plan = checked
            if let partitions {
                try await client.createPartitions(name, count: partitions)
                applied.append("the partition count")
                plan = try await self.plan(client)
            }
            if !changes.isEmpty {
                try await client.alterTopicConfigs(name, changes)
                applied.append("the settings")
            }
            if let plan { try await options.execute(plan, client, timeout: cluster.timeout) }
        } catch  where !applied.isEmpty {
            let cause = (error as? CommandRefusal)?.reason ?? "\(error)"
            throw KafkaClientError.invalid("\(cause). Already changed: \(applied.joined(separator: " and "))")
        }
    }

    /// Has the controller validate the partition count and the settings, including the user's ACLs.
    private func check(_ client: KafkaClient) async throws {
        let changes = try changes()
        let increase = partitions.map { count in
            CreatePartitionsRequest.with { request in
                request.validateOnly = true
                // Kafka's controller lets a request with the default timeout of 0 expire at once.
                request.timeoutMs = Int32((cluster.timeout * 1000).rounded(.up))
                request.topics = [
                    .with {
                        $0.name = name
                        $0.count = count
                        $0.assignments = nil
                    }
                ]
            }
        }
        let alteration = IncrementalAlterConfigsRequest.with { request in
            request.validateOnly = true
            request.resources = [
                .with { resource in
                    resource.resourceType = 2
                    resource.resourceName = name
                    resource.configs = changes.map { change in
                        .with {
                            $0.name = change.key
                            $0.value = change.value
                            $0.configOperation = change.value == nil ? 1 : 0
                        }
                    }
                }
            ]
        }
        let about = "topic \(name)"
        let unknown = try await client.retrying { () async throws(KafkaClientError) -> KafkaClientError? in
            var results: [(code: ErrorCode, message: String?)] = []
            if let increase { results += try await client.send(increase, to: .controller).results.map { ($0.errorCode, $0.errorMessage) } }
            if !changes.isEmpty {
                results += try await client.send(alteration, to: .controller).responses.map { ($0.errorCode, $0.errorMessage) }
            }
            for (code, message) in results {
                // Retriable for clients, but final for a name that a person has typed.
                if code == .unknownTopicOrPartition { return .refused(code, about: about, detail: message) }
                try code.require(about, message)
            }
            return nil
        }
        if let unknown { throw unknown }
    }
}
