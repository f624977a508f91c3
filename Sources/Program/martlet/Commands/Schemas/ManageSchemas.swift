import ArgumentParser
import ClusterTools
import DisplayText
import NodeConfig
import RecordFormats

struct ConfigureSchemas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "configure", abstract: "Show or change the compatibility level and the mode of a subject, or their defaults.",
        discussion: """
            EXAMPLES
              martlet schemas configure --compatibility FULL_TRANSITIVE
              martlet schemas configure events-value --compatibility-policy LENIENT
              martlet schemas configure orders-value --mode READONLY
            """)

    @OptionGroup var options: SchemaCommandOptions

    @Argument(help: "A subject, or :.NAME: for a context. Default: the registry.", transform: SchemaCommandOptions.subject) var subject:
        String?

    @Option(help: ArgumentHelp("BACKWARD, FORWARD or FULL, each optionally with _TRANSITIVE; or NONE.", valueName: "level"))
    var compatibility: String?

    @Option(help: ArgumentHelp("STRICT, or LENIENT to let any JSON Schema gain and lose optional properties.", valueName: "policy"))
    var compatibilityPolicy: String?

    @Option(help: "READWRITE, READONLY, READONLY_OVERRIDE or IMPORT.") var mode: String?

    func run() async throws {
        func value(_ text: String?) -> JSONValue? { text.map { .string($0.uppercased()) } }
        let changes = [
            (
                path: RegistryClient.path("config", subject ?? ""),
                body: JSONValue(members: ["compatibility": value(compatibility), "compatibilityPolicy": value(compatibilityPolicy)])
            ),
            (path: RegistryClient.path("mode", subject ?? ""), body: JSONValue(members: ["mode": value(mode)])),
        ]
        let settings = try await options.withRegistry { registry in
            // A read-only subject rejects changes to its configuration.
            for change in mode?.uppercased().hasPrefix("READONLY") == true ? changes : changes.reversed() where change.body != .object([]) {
                try await registry.send("PUT", change.path, change.body)
            }
            var settings: [JSONValue.Member] = []
            for change in changes { settings += try await registry.send("GET", change.path + "?defaultToGlobal=true").members ?? [] }
            return settings
        }
        guard options.output == .table else { return Console.line(JSONValue.object(settings).compactText) }
        Console.table(["SETTING", "VALUE"], settings.map { [$0.name, $0.value.string ?? $0.value.compactText] })
    }
}

struct DeleteSchemas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete a subject, or one of its versions.",
        discussion: """
            A deletion is soft: records that have the schema's id can still be decoded. A second deletion with --permanent ends that, \
            and cannot be undone. On a terminal the command asks for confirmation, unless you give --execute.

            EXAMPLES
              martlet schemas delete orders-value 3
              martlet schemas delete orders-value 3 --permanent
              martlet schemas delete orders-value
            """)

    @OptionGroup var options: SchemaCommandOptions

    @Argument(help: "The subject.", transform: SchemaCommandOptions.subject) var subject: String

    @Argument(help: "The version's number. Default: all versions.") var number: UInt32?

    @Flag(help: "Remove what is already soft-deleted.") var permanent = false

    @OptionGroup var confirmation: Confirmation

    private struct Line: Encodable {
        var subject: String
        var versions: [Int]
        var permanent: Bool
        /// Only in a dry run.
        var wouldDelete: Bool?
    }

    func run() async throws {
        let versions = confirmation.dryRun ? try await affectedVersions() : try await delete()
        let line = Line(subject: subject, versions: versions, permanent: permanent, wouldDelete: confirmation.dryRun ? true : nil)
        guard options.output == .table else { return try Console.json(line) }
        let list = versions.map(String.init).joined(separator: ", ")
        let outcome = (confirmation.dryRun ? "would be " : "") + (permanent ? "deleted permanently" : "soft-deleted")
        Console.line("\(subject): version\(versions.count == 1 ? "" : "s") \(list) \(outcome)")
    }

    private var target: String { number.map { "version \($0) of \(subject)" } ?? "all versions of \(subject)" }

    private func delete() async throws -> [Int] {
        try confirmation.require(permanent ? "Delete \(target) permanently? This cannot be undone." : "Delete \(target)?")
        let path = RegistryClient.path("subjects", subject) + (number.map { "/versions/\($0)" } ?? "")
        let response = try await options.withRegistry { try await $0.send("DELETE", "\(path)?permanent=\(permanent)") }
        return (response.items ?? [response]).compactMap(\.integer)
    }

    /// The registry has no dry run, so it may still reject the deletion, for example of a schema that another one refers to.
    private func affectedVersions() async throws -> [Int] {
        let isAffected: @Sendable (Int) -> Bool = { [number] version in number.map { Int($0) == version } ?? true }
        return try await options.withRegistry { registry in
            if permanent, try await registry.versions(of: subject).contains(where: isAffected) {
                throw CommandRefusal("\(target) must be soft-deleted first: omit --permanent")
            }
            let versions = try await registry.versions(of: subject, withDeleted: permanent).filter(isAffected)
            guard !versions.isEmpty else { throw CommandRefusal("\(number == nil ? "subject \(subject)" : target) was not found") }
            return versions
        }
    }
}

struct ImportSchemas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Copy all schemas from another registry, with the same ids and version numbers.",
        discussion: """
            The import includes references, contexts, soft-deleted versions, aliases and settings. It does not copy the mode of the \
            whole registry, or settings of other subjects without versions. It only reads the other registry.

            It ends with a comparison of ids, GUIDs, live versions, aliases and settings. It prints each difference with a remedy, and \
            then exits with status 1.

            Run it again to copy what is new. It never replaces a version or deletes one permanently. If an id already belongs to \
            another schema, it copies the rest and exits with status 1; --context then avoids the conflict.

            EXAMPLES
              martlet schemas import --from http://old-registry:8081
              martlet schemas import --from https://registry.example.com --from-user key --from-password-file secret --context old
            """)

    @OptionGroup var options: SchemaCommandOptions

    @Option(help: ArgumentHelp("The registry to read.", valueName: "url")) var from: String

    @Option(help: ArgumentHelp("The user for basic authentication to it.", valueName: "name")) var fromUser: String?

    @Option(help: ArgumentHelp("The file whose first line is that user's password.", valueName: "file"), completion: .file())
    var fromPasswordFile: String?

    @Option(help: ArgumentHelp("The CAs that issue its certificate.", valueName: "file"), completion: .file()) var fromCa: String?

    @Option(help: ArgumentHelp("Put the subjects of its default context into this context, which has its own ids.", valueName: "name"))
    var context: String?

    func validate() throws {
        _ = try source()
        if let context, context.contains(":") || context.trimmingPrefix(".").isEmpty {
            throw ValidationError("--context needs a name without colons")
        }
    }

    private func source() throws -> RegistryOptions {
        let names = ("--from", "--from-user", "--from-password-file", "--from-ca")
        do {
            if let found = try RegistryOptions(url: from, user: fromUser, passwordFile: fromPasswordFile, ca: fromCa, names: names) {
                return found
            }
        } catch {
            throw ValidationError("\(error)")
        }
        throw ValidationError("--from needs a URL")
    }

    func run() async throws {
        let source = RegistryClient(try source(), patience: options.patience)
        let report = try await options.withRegistry { target in
            try await RegistryImport(from: source, to: target, context: context).run { done, total in
                if done.isMultiple(of: 100) { Console.note("\(done) of \(total) subjects") }
            }
        }
        if options.output == .json {
            try Console.json(report)
        } else {
            Console.line(
                "subjects: \(report.subjects); versions: \(report.imported) imported, \(report.unchanged) unchanged, \(report.deleted) soft-deleted"
            )
        }
        let sections = [("the import is incomplete:", report.problems), ("the registries differ:", report.differences)]
        let failures = sections.filter { !$0.1.isEmpty }.map { ([$0.0] + $0.1.map { $0.plain() }).joined(separator: "\n  ") }
        guard failures.isEmpty else { throw FormatError(failures.joined(separator: "\n")) }
    }
}
