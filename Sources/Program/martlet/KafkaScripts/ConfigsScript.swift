import Foundation
import KafkaClient
import KafkaMessages
import KafkaProtocol

enum ConfigsScript: KafkaScript {
    static let name = "kafka-configs"
    static let options = """
        bootstrap-server= command-config= describe alter all entity-type= entity-name= entity-default add-config= add-config-file=
        delete-config= topic= broker= broker-defaults user= user-defaults client= client-defaults ip= ip-defaults group=
        """

    struct Entity: Equatable {
        enum Kind: String, CaseIterable { case topic, broker, user, client, ip, group }

        var kind: Kind
        /// Empty for the default entity; nil for all entities of the kind.
        var name: String?
    }

    static func run(_ arguments: ScriptArguments) async throws {
        let alters = try arguments.choice(["describe", "alter"]) == "alter"
        try arguments.allow(["add-config", "add-config-file", "delete-config"], onlyWith: "alter")
        let entities = try entities(arguments)
        let changes = try changes(arguments)
        if alters, changes.isEmpty || entities.contains(where: { $0.name == nil }) {
            throw ScriptError.usage("--alter needs an entity's name or --entity-default, and --add-config or --delete-config")
        }
        let kind = entities[0].kind
        let name = entities[0].name ?? ""
        if kind == .broker, !name.isEmpty, Int32(name) == nil { throw ScriptError.usage("The entity name of a broker must be its id") }
        try await ScriptConnection(arguments).withClient { client in
            switch (kind, alters) {
            case (.topic, false), (.broker, false): return try await describe(entities[0], all: arguments.has("all"), client)
            case (.group, false): return try await describeGroups(named: entities[0].name, all: arguments.has("all"), client)
            case (.group, true): try await GroupConfigAdmin(client, group: name).alter(changes)
            case (_, false): return try await ScriptClientConfigs(entities: entities, client: client).describe()
            case (.topic, true): try await client.alterTopicConfigs(name, changes)
            // Any node accepts this, and the advertised address may be the very thing to correct.
            case (.broker, true): try await client.alterNodeConfigs(Int32(name), changes, at: .any)
            case (_, true): try await ScriptClientConfigs(entities: entities, client: client).alter(changes)
            }
            Console.line(
                "Completed updating \(name.isEmpty ? "default config for \(kind)s in the cluster" : "config for \(kind) \(name)").")
        }
    }

    /// One entity, or a user and a client.
    static func entities(_ arguments: ScriptArguments) throws -> [Entity] {
        if arguments.given.contains(where: { $0.value.isEmpty && ($0.name == "entity-name" || Entity.Kind(rawValue: $0.name) != nil) }) {
            throw ScriptError.usage("An entity's name cannot be empty")
        }
        var names = arguments.given.filter { ["entity-name", "entity-default"].contains($0.name) }.map(\.value)[...]
        var entities = try arguments.values("entity-type").map { type in
            guard let kind = Entity.Kind.allCases.first(where: { "\($0)s" == type }) else {
                throw ScriptError.usage("The entity type \(type) is not supported: use topics, brokers, users, clients, ips or groups")
            }
            return Entity(kind: kind, name: names.popFirst())
        }
        for kind in Entity.Kind.allCases {
            entities += (arguments.values("\(kind)") + arguments.values("\(kind)-defaults")).map { Entity(kind: kind, name: $0) }
        }
        guard names.isEmpty, entities.count == 1 || (entities.count == 2 && Set(entities.map(\.kind)) == [.user, .client]) else {
            throw ScriptError.usage("Specify one entity, or a user and a client")
        }
        if [.topic, .group].contains(entities[0].kind), entities[0].name == "" {
            throw ScriptError.usage("--entity-default does not apply to \(entities[0].kind)s")
        }
        return entities
    }

    /// Square brackets group a value that contains commas: `a=1,b=[2,3]`.
    static func changes(_ arguments: ScriptArguments) throws -> [ConfigChange] {
        var added = try arguments.properties(file: "add-config-file")
        for entry in try (arguments.value("add-config") ?? "").matches(of: #/(?:\[[^\]]*\]|[^,])+/#) {
            let (key, value) = try ScriptArguments.pair(String(entry.output))
            added[key] = value.filter { !"[]".contains($0) }.trimmingCharacters(in: .whitespaces)
        }
        let deleted = arguments.values("delete-config").flatMap { $0.split { $0 == "," || $0 == " " } }
        return added.sorted { $0.key < $1.key }.map { ConfigChange(key: $0.key, value: $0.value) }
            + deleted.map { ConfigChange(key: String($0), value: nil) }
    }

    private static func describe(_ entity: Entity, all: Bool, _ client: KafkaClient) async throws {
        let isTopic = entity.kind == .topic
        let cluster = try await ScriptConnection.metadata(client, topics: isTopic ? nil : [])
        let known = isTopic ? cluster.topics.map(\.name) : cluster.brokers.map { "\($0.id)" } + [""]
        for name in entity.name.map({ [$0] }) ?? known {
            guard known.contains(name) else {
                return Console.line("The \(entity.kind) '\(name)' doesn't exist and doesn't have dynamic config.")
            }
            let configs = try await configs(of: name, isTopic: isTopic, client)
            let head = "\(all ? "All" : "Dynamic") configs for \(entity.kind) \(name) are:"
            Console.line(name.isEmpty ? "Default configs for brokers in the cluster are:" : head)
            let dynamic: ScriptConfigSource = isTopic ? .topic : name.isEmpty ? .allBrokers : .broker
            for config in configs where all || config.configSource == dynamic.rawValue {
                let synonyms = config.synonyms.map {
                    "\(ScriptConfigSource(rawValue: $0.source)?.name ?? "UNKNOWN"):\($0.name)=\($0.value ?? "null")"
                }
                Console.line(
                    "  \(config.name)=\(config.value ?? "null") sensitive=\(config.isSensitive) synonyms={\(synonyms.joined(separator: ", "))}"
                )
            }
        }
    }

    private static func describeGroups(named name: String?, all: Bool, _ client: KafkaClient) async throws {
        let names = if let name { [name] } else { try await client.listGroups().map(\.id) }
        for group in names {
            Console.line("\(all ? "All" : "Dynamic") configs for group \(group) are:")
            for config in try await GroupConfigAdmin(client, group: group).all() {
                let pair = "\(config.name)=\(config.value ?? "null")"
                let isOwn = config.configSource == GroupConfigAdmin.ownSource
                if all || isOwn { Console.line("  \(pair) sensitive=false synonyms={\(isOwn ? "DYNAMIC_GROUP_CONFIG:\(pair)" : "")}") }
            }
        }
    }

    /// The library's calls do not request synonyms.
    private static func configs(
        of name: String, isTopic: Bool, _ client: KafkaClient
    ) async throws -> [DescribeConfigsResponse.DescribeConfigsResourceResult] {
        let topicType: Int8 = 2
        let brokerType: Int8 = 4
        let request = DescribeConfigsRequest.with { request in
            request.includeSynonyms = true
            request.resources = [
                .with {
                    $0.resourceType = isTopic ? topicType : brokerType
                    $0.resourceName = name
                    $0.configurationKeys = nil
                }
            ]
        }
        let target: KafkaClient.Target = isTopic ? .any : Int32(name).map { .node($0) } ?? .any
        let results = try await client.retrying { () async throws(KafkaClientError) in try await client.send(request, to: target) }.results
        if let failed = results.first(where: { !$0.errorCode.isNone }) {
            throw KafkaClientError.refused(failed.errorCode, about: "the configs of \(name)", detail: failed.errorMessage)
        }
        return results.flatMap(\.configs).sorted { $0.name < $1.name }
    }
}

/// Where a setting's value comes from, with the numbers of DescribeConfigs and the names of Kafka's admin client.
enum ScriptConfigSource: Int8 {
    case topic = 1
    case broker, allBrokers, file, standard

    var name: String {
        switch self {
        case .topic: "DYNAMIC_TOPIC_CONFIG"
        case .broker: "DYNAMIC_BROKER_CONFIG"
        case .allBrokers: "DYNAMIC_DEFAULT_BROKER_CONFIG"
        case .file: "STATIC_BROKER_CONFIG"
        case .standard: "DEFAULT_CONFIG"
        }
    }
}
