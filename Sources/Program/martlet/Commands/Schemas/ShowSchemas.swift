import ArgumentParser
import ClusterTools
import RecordFormats
import TextCoding

struct ListSchemas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the subjects, or the versions of one subject.",
        discussion: """
            EXAMPLES
              martlet schemas list
              martlet schemas list orders-value --deleted
            """)

    @OptionGroup var options: SchemaCommandOptions

    @Argument(help: "A subject. Default: all, each with its latest version.", transform: SchemaCommandOptions.subject) var subject: String?

    @Flag(help: "Also list what is soft-deleted.") var deleted = false

    private struct Line: Encodable {
        var subject: String
        var version: Int?
        var id: Int?
        var type: String?
        var compatibility: String?
        var deleted = false
    }

    func run() async throws {
        let lines = try await options.withRegistry { registry in
            var lines: [Line] = []
            let names = if let subject { [subject] } else { try await registry.subjects(withDeleted: deleted) }
            for name in names {
                do {
                    lines += try await self.lines(of: name, registry)
                } catch let error as RegistryClient.Rejection where error.status == 403 && subject == nil {
                    // The user may describe the subject, but not read it.
                    lines.append(Line(subject: name))
                }
            }
            return lines
        }
        if let subject, lines.isEmpty { throw FormatError("the subject \(subject) does not exist") }
        guard options.output == .table else { return try Console.json(lines) }
        let rows = lines.map { line -> [String?] in
            [
                line.subject, line.version.map { "\($0)\(line.deleted ? " (deleted)" : "")" }, line.id?.description, line.type,
                line.compatibility,
            ]
        }
        Console.table(["SUBJECT", "VERSION", "ID", "TYPE", "COMPATIBILITY"], rows.map { $0.map { $0 ?? "-" } })
    }

    private func lines(of name: String, _ registry: RegistryClient) async throws -> [Line] {
        let (live, level) = try await (registry.versions(of: name), registry.compatibility(of: name))
        let all = deleted && (subject != nil || live.isEmpty) ? try await registry.versions(of: name, withDeleted: true) : live
        var lines: [Line] = []
        for number in all.suffix(subject == nil ? 1 : all.count) {
            let version = try await registry.version(number, of: name)
            lines.append(
                Line(
                    subject: name, version: number, id: version.id, type: version.type, compatibility: level,
                    deleted: !live.contains(number)))
        }
        return lines
    }
}

struct ShowSchema: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Print a schema.",
        discussion: """
            The schema goes to standard output, and its id and references to standard error.

            EXAMPLES
              martlet schemas show orders-value > order.avsc
              martlet schemas show orders-value 2 --output json
              martlet schemas show --id 42
            """)

    @OptionGroup var options: SchemaCommandOptions

    @Argument(help: "The subject. With --id, it selects the context.", transform: SchemaCommandOptions.subject) var subject: String?

    @Argument(help: "The version's number. Default: the latest.") var number: Int?

    @Option(help: "The schema's id, as records have it.") var id: Int?

    func validate() throws {
        guard id == nil ? subject != nil : number == nil else { throw ValidationError("give a subject and optionally a version, or --id") }
    }

    func run() async throws {
        let version = try await options.withRegistry { registry in
            guard let id else { return try await registry.version(number, of: subject ?? "") }
            let query = subject.map { "&subject=\(PercentEncoding.encode($0))" } ?? ""
            let use = try await registry.send("GET", "/schemas/ids/\(id)/versions?deleted=true\(query)").items?.first
            guard let owner = use?["subject"]?.string else { throw FormatError("no subject has the schema \(id)") }
            return try await registry.version(use?["version"]?.integer, of: owner)
        }
        guard options.output == .table else { return Console.line(version.json.compactText) }
        Console.note("\(version.subject), version \(version.number), id \(version.id), \(version.type)")
        let lines = version.schemaLines
        for line in version.allLines.dropFirst(lines.count + 1) { Console.note(line) }
        Console.document(lines.joined(separator: "\n"))
    }
}

struct DiffSchemas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff", abstract: "Show the differences between two versions of a subject.",
        discussion: """
            EXAMPLES
              martlet schemas diff orders-value
              martlet schemas diff orders-value 1 3
            """)

    /// How many unchanged lines are printed around a change.
    private static let contextLines = 3

    @OptionGroup var options: SchemaCommandOptions

    @Argument(help: "The subject.", transform: SchemaCommandOptions.subject) var subject: String

    @Argument(help: "The old version. Default: the one before the latest.") var old: Int?

    @Argument(help: "The new version. Default: the latest.") var new: Int?

    func run() async throws {
        let (first, second) = try await options.withRegistry { registry in
            let (second, numbers) = try await (registry.version(new, of: subject), registry.versions(of: subject))
            guard let number = old ?? numbers.last(where: { $0 < second.number }) else {
                throw FormatError("\(subject) has only one version")
            }
            return (try await registry.version(number, of: subject), second)
        }
        let rows = LineComparison.rows(first.allLines, second.allLines)
        guard options.output == .table else { return try Console.json(rows) }
        for (sign, version) in [("---", first), ("+++", second)] {
            Console.line("\(sign) \(subject), version \(version.number), id \(version.id)")
        }
        var rest = rows[...]
        while !rest.isEmpty {
            let same = rest.prefix { $0.old == $0.new }.map { " " + ($0.new ?? "") }
            let changed = rest.dropFirst(same.count).prefix { $0.old != $0.new }
            let head = rest.startIndex == 0 ? 0 : Self.contextLines
            let tail = changed.isEmpty ? 0 : Self.contextLines
            var lines = same
            if same.count > head + tail + 1 {
                lines.replaceSubrange(head..<same.count - tail, with: ["@@ \(same.count - head - tail) unchanged lines"])
            }
            lines += changed.compactMap(\.old).map { "-" + $0 }
            lines += changed.compactMap(\.new).map { "+" + $0 }
            Console.document(lines.joined(separator: "\n"))
            rest = rest.dropFirst(same.count + changed.count)
        }
    }
}
