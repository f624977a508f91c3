import ArgumentParser
import ClusterTools
import KafkaClient
import KafkaProtocol
import NodeConfig
import Quotas

struct QuotasCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "quotas", abstract: "Manage client quotas.",
        discussion: """
            A client that exceeds its quota gets its response and is then throttled. See docs/operate/security.md.

            EXAMPLES
              martlet quotas set --principal alice producer_byte_rate=10MiB consumer_byte_rate=20MiB
              martlet quotas set --client-defaults request_percentage=50
              martlet quotas list
              martlet quotas remove --principal alice
              martlet quotas throttled
            """,
        subcommands: [ListQuotas.self, SetQuotas.self, RemoveQuotas.self, ThrottledClients.self], aliases: ["quota"])
}

/// The options that select the entity to which a quota applies.
struct QuotaOptions: ParsableArguments {
    @Option(help: ArgumentHelp("A user. With --client-id: only that user's clients with that id.", valueName: "name")) var principal:
        [String] = []

    @Flag(help: "The default for users that have no quota of their own.") var principalDefaults = false

    @Option(help: ArgumentHelp("A client id (client.id).", valueName: "id")) var clientId: [String] = []

    @Flag(help: "The default for client ids that have no quota of their own.") var clientDefaults = false

    @Option(help: ArgumentHelp("A client IP address.", valueName: "address")) var ip: [String] = []

    @Flag(help: "The default for addresses that have no quota of their own.") var ipDefaults = false

    func validate() throws {
        try requireSingleValue(principal, of: "--principal")
        try requireSingleValue(clientId, of: "--client-id")
        try requireSingleValue(ip, of: "--ip")
        guard !entity.parts.isEmpty else {
            throw ValidationError(
                "name an entity: --principal, --client-id, --ip, --principal-defaults, --client-defaults or --ip-defaults")
        }
        guard principal.isEmpty || !principalDefaults, clientId.isEmpty || !clientDefaults, ip.isEmpty || !ipDefaults else {
            throw ValidationError("a named entity and the default have separate quotas: use one command for each")
        }
    }

    var entity: QuotaEntity {
        func part(_ name: String?, _ isDefault: Bool) -> QuotaEntity.Part? { name.map { .init($0) } ?? (isDefault ? .default : nil) }
        return QuotaEntity(
            user: part(principal.first.map(AclAdmin.user), principalDefaults), clientID: part(clientId.first, clientDefaults),
            address: part(ip.first, ipDefaults)
        )
    }
}

struct ListQuotas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List all quotas.",
        discussion: """
            EXAMPLES
              martlet quotas list
              martlet quotas list --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var entity: [String: String?]
        var quotas: [String: Double]
    }

    func run() async throws {
        let quotas = try await cluster.withClient { client in try await client.quotas() }
        switch output {
        case .json:
            try Console.json(
                quotas.map { entity, quotas in
                    Line(
                        entity: Dictionary(uniqueKeysWithValues: entity.parts.map { ($0.type.rawValue, $0.part.name?.text) }),
                        quotas: quotas)
                })
        case .table:
            Console.table(
                ["ENTITY", "QUOTA", "PER SECOND"],
                quotas.flatMap { entity, quotas in
                    quotas.sorted { $0.key < $1.key }.map { name, value in ["\(entity)", name, Self.text(value, of: name)] }
                })
        }
    }

    private static func text(_ value: Double, of name: String) -> String {
        let whole = Int(exactly: value)
        return switch Quota(rawValue: name) {
        case .producedBytes, .fetchedBytes: whole.map { "\($0) (\(ByteSize.rounded(Int64($0))))" } ?? "\(value)"
        case .requestTime: "\(whole.map { "\($0)" } ?? "\(value)") % of a core"
        case .partitionChanges, .connections, nil: whole.map { "\($0)" } ?? "\(value)"
        }
    }
}

struct SetQuotas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Set quotas. Each is a rate per second, enforced by each node separately.",
        discussion: """
            producer_byte_rate        bytes produced
            consumer_byte_rate        bytes fetched
            request_percentage        request handling time, in percent of one core
            controller_mutation_rate  partitions created and deleted
            connection_creation_rate  new connections, with --ip

            EXAMPLES
              martlet quotas set --principal alice producer_byte_rate=10MiB
              martlet quotas set --principal alice --client-id reports consumer_byte_rate=1MiB
              martlet quotas set --ip-defaults connection_creation_rate=50
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var options: QuotaOptions

    @Argument(help: ArgumentHelp("The quotas and their values.", valueName: "quota=value")) var quotas: [KeyValue]

    func run() async throws {
        let values = try Dictionary(quotas.map { ($0.key, try Self.value($0)) }) { _, last in last }
        let entity = options.entity
        try await cluster.withClient { client in try await client.setQuotas(of: entity, values) }
        for (name, value) in quotas.map({ ($0.key, $0.value) }) { Console.line("\(entity): \(name)=\(value)") }
    }

    private static func value(_ quota: KeyValue) throws -> Double? {
        do throws(KafkaClientError) {
            return try QuotaAdmin.value(quota.value, of: quota.key)
        } catch {
            throw ValidationError("\(error)")
        }
    }
}

struct RemoveQuotas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove the named quotas of an entity, or all of them.",
        discussion: """
            EXAMPLES
              martlet quotas remove --principal alice
              martlet quotas remove --client-defaults request_percentage
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var options: QuotaOptions

    @Argument(help: ArgumentHelp("The quotas to remove. Default: all.", valueName: "quota")) var quotas: [String] = []

    func run() async throws {
        let entity = options.entity
        let named = quotas
        let removed = try await cluster.withClient { client in try await QuotaAdmin.remove(named, of: entity, client) }
        guard !removed.isEmpty else { throw ValidationError("\(entity) has no such quota: see martlet quotas list") }
        for name in removed { Console.line("removed: \(entity): \(name)") }
    }
}
