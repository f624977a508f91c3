import ArgumentParser
import ClusterTools
import KafkaClient
import NodeConfig

struct SchemasCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schemas", abstract: "List, register, check, compare, delete and import the schemas of the schema registry.",
        discussion: """
            The commands reach the built-in registry through the cluster's Kafka address, as the same user. With --schema-registry \
            they use any registry that has Confluent's REST API.

            EXAMPLES
              martlet schemas register orders-value order.avsc
              martlet schemas check orders-value order.avsc
              martlet schemas diff orders-value
              martlet schemas import --from http://old-registry:8081
            """,
        subcommands: [
            ListSchemas.self, ShowSchema.self, RegisterSchema.self, CheckSchema.self, DiffSchemas.self, ConfigureSchemas.self,
            DeleteSchemas.self, ImportSchemas.self,
        ], aliases: ["schema"])
}

/// Names a schema registry other than the cluster's own.
struct OutsideRegistryOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Use this schema registry instead of the cluster's built-in one.", valueName: "url"))
    var schemaRegistry: String?

    @Option(help: ArgumentHelp("The user for basic authentication to the schema registry.", valueName: "name"))
    var schemaRegistryUser: String?

    @Option(help: ArgumentHelp("The file whose first line is that user's password.", valueName: "file"), completion: .file())
    var schemaRegistryPasswordFile: String?

    @Option(help: ArgumentHelp("The CAs that issue the schema registry's certificate.", valueName: "file"), completion: .file())
    var schemaRegistryCa: String?

    func validate() throws { _ = try registry() }

    func registry() throws -> RegistryOptions? {
        do {
            return try RegistryOptions(
                url: schemaRegistry, user: schemaRegistryUser, passwordFile: schemaRegistryPasswordFile, ca: schemaRegistryCa,
                names: ("--schema-registry", "--schema-registry-user", "--schema-registry-password-file", "--schema-registry-ca"))
        } catch {
            throw ValidationError("\(error)")
        }
    }

    /// The named registry, or else the cluster's built-in one; nil if there is neither.
    func cache(_ client: KafkaClient) async throws -> SchemaCache? {
        if let options = try registry() { return SchemaCache(options) }
        return try await BuiltInRegistry(client).request("GET", "/") == nil ? nil : SchemaCache(builtInto: client)
    }
}

/// The options that all `schemas` commands have.
struct SchemaCommandOptions: ParsableArguments {
    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var outside: OutsideRegistryOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    var patience: Duration { .seconds(cluster.timeout) }

    func withRegistry<Value>(_ body: (RegistryClient) async throws -> Value) async throws -> Value {
        if let options = try outside.registry() { return try await body(RegistryClient(options, patience: patience)) }
        return try await cluster.withClient { try await body(RegistryClient(builtInto: $0, patience: patience)) }
    }

    /// An unset shell variable must not turn a command on one subject into one on the whole registry.
    static func subject(_ text: String) throws -> String {
        guard !text.isEmpty else { throw ValidationError("the subject is empty") }
        return text
    }
}
