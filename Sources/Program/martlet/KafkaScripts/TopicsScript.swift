import enum ClusterMetadata.TopicConfigs
import ClusterTools
import KafkaClient
import KafkaMessages
import KafkaProtocol

enum TopicsScript: KafkaScript {
    static let name = "kafka-topics"
    static let options = """
        bootstrap-server= command-config= list create describe alter delete topic= topic-id= partitions= replication-factor= config=
        if-exists if-not-exists exclude-internal topics-with-overrides \(filters.joined(separator: " "))
        """
    private static let filters = [
        "under-replicated-partitions", "unavailable-partitions", "under-min-isr-partitions", "at-min-isr-partitions",
    ]

    static func report(_ failure: String) { Console.document("Error while executing topic command : \(failure)") }

    static func run(_ arguments: ScriptArguments) async throws {
        let action = try arguments.choice(["list", "describe", "create", "alter", "delete"])
        try arguments.allow(["config", "replication-factor", "if-not-exists"], onlyWith: "create")
        try arguments.allow(["partitions"], onlyWith: "create", "alter")
        try arguments.allow(["if-exists"], onlyWith: "alter", "delete", "describe")
        try arguments.allow(filters + ["topics-with-overrides", "topic-id"], onlyWith: "describe")
        if action != "list", action != "describe" { _ = try arguments.required("topic") }
        if action == "alter" { _ = try arguments.required("partitions") }
        let partitions = try arguments.number("partitions", atLeast: Int32(1))
        try await ScriptConnection(arguments).withClient { client in
            if action == "create" { return try await create(arguments, partitions: partitions, client) }
            let topics = try await select(arguments, mustExist: action != "list" && !arguments.has("if-exists"), client)
            switch (action, partitions) {
            case ("list", _): Console.document(topics.map(\.name).joined(separator: "\n"))
            case ("delete", _): if !topics.isEmpty { try await client.deleteTopics(topics.map(\.name)) }
            case ("alter", let count?): for topic in topics { try await client.createPartitions(topic.name, count: count) }
            default:
                let factors = try await ReplicationFactors.of(topics, client)
                for topic in topics { try await describe(topic, factors, arguments, client) }
            }
        }
    }

    private static func create(_ arguments: ScriptArguments, partitions: Int32?, _ client: KafkaClient) async throws {
        let topic = NewTopic(
            name: try arguments.required("topic"), partitions: partitions,
            replicationFactor: try arguments.number("replication-factor", atLeast: Int16(1)),
            configs: try arguments.properties("config").sorted { $0.key < $1.key }.map { ConfigChange(key: $0.key, value: $0.value) })
        do {
            try await client.createTopics([topic])
            Console.line("Created topic \(topic.name).")
        } catch {
            guard error.code == .topicAlreadyExists else { throw error }
            if !arguments.has("if-not-exists") { throw ScriptError.failed("Topic '\(topic.name)' already exists.") }
        }
    }

    private static func select(_ arguments: ScriptArguments, mustExist: Bool, _ client: KafkaClient) async throws -> [ClusterView.Topic] {
        var cluster = try await ScriptConnection.metadata(client, topics: nil)
        if arguments.has("exclude-internal") { cluster.topics.removeAll(where: \.isInternal) }
        let id = try arguments.value("topic-id")
        guard let wanted = try id ?? arguments.value("topic") else { return cluster.topics }
        let topics = try id == nil ? ScriptTopicPattern(wanted).topics(in: cluster) : cluster.topics.filter { "\($0.id)" == id }
        if topics.isEmpty, mustExist {
            throw ScriptError.failed("\(id == nil ? "Topic" : "TopicId") '\(wanted)' does not exist as expected")
        }
        return topics
    }

    private static func describe(
        _ topic: ClusterView.Topic, _ factors: ReplicationFactors, _ arguments: ScriptArguments, _ client: KafkaClient
    ) async throws {
        let configs = try await client.topicConfigs(topic.name)
        let overrides = configs.filter { $0.configSource != ScriptConfigSource.standard.rawValue }.map {
            "\($0.name)=\($0.value ?? "null")"
        }
        let isFiltered = filters.contains(where: arguments.has)
        let showsOnlyOverrides = arguments.has("topics-with-overrides")
        if !isFiltered, !showsOnlyOverrides || !overrides.isEmpty {
            Console.fields([
                "Topic: \(topic.name)", "TopicId: \(topic.id)", "PartitionCount: \(topic.partitions.count)",
                "ReplicationFactor: \(factors[topic])", "Configs: \(overrides.joined(separator: ","))",
            ])
        }
        let least = configs.first { $0.name == TopicConfigs.minInSyncReplicas.name }?.value.flatMap { Int($0) } ?? 1
        func list(_ nodes: [Int32]) -> String { nodes.map(String.init).joined(separator: ",") }
        for partition in topic.partitions where !showsOnlyOverrides {
            let inSync = partition.inSync.count
            let isOffline = partition.leader < 0
            // In the order of `filters`.
            let matches = [inSync < factors[topic.name, partition], isOffline, isOffline || inSync < least, inSync == least]
            guard !isFiltered || zip(filters, matches).contains(where: { arguments.has($0) && $1 }) else { continue }
            Console.fields([
                "", "Topic: \(topic.name)", "Partition: \(partition.index)", "Leader: \(isOffline ? "none" : "\(partition.leader)")",
                "Replicas: \(list(partition.replicas))", "Isr: \(list(partition.inSync))", "Elr: ", "LastKnownElr: ",
            ])
        }
    }
}
