import ArgumentParser
import ClusterTools
import NIOCore
import RecordFormats
import TextCoding

/// A schema in a file, and the subject that it is meant for.
struct SchemaFileOptions: ParsableArguments {
    enum Language: String, ExpressibleByArgument, CaseIterable {
        case avro, protobuf, json

        var type: SchemaType {
            switch self {
            case .avro: .avro
            case .protobuf: .protobuf
            case .json: .json
            }
        }
    }

    @Argument(help: "The subject. Serializers use TOPIC-value and TOPIC-key.", transform: SchemaCommandOptions.subject) var subject: String

    @Argument(help: "The file with the schema, or - for standard input.", completion: .file()) var file: String

    @Option(help: "The schema's type. Default: by the file's ending, .avsc, .proto or .json.") var type: Language?

    @Option(
        name: .customLong("reference"),
        help: ArgumentHelp(
            "A schema that this one uses, by its Avro name, import path or $ref; may be repeated. The default version is the latest.",
            valueName: "name=subject[:version]"))
    var references: [String] = []

    @Flag(help: "Normalize the schema, so that order and spelling make no new version.") var normalize = false

    func validate() throws { _ = try (language(), references.map(Self.reference)) }

    private func language() throws -> Language {
        let endings: [Substring: Language] = ["avsc": .avro, "proto": .protobuf, "json": .json]
        guard let language = type ?? endings[file.lowercased().split(separator: ".").last ?? ""] else {
            throw ValidationError("give --type avro, protobuf or json")
        }
        return language
    }

    private static func reference(_ text: String) throws -> SchemaProposal.Reference {
        do { return try SchemaProposal.Reference(text) } catch { throw ValidationError("--reference \(error)") }
    }

    private func schemaText() throws -> String {
        let bytes = Array(buffer: try InputStreamFile.contents(of: file))
        let text: String
        do { text = try WrittenText.decode(bytes) } catch { throw FormatError("\(file) cannot be read: \(error)") }
        guard !WrittenText.isReadable(text), String(validating: bytes, as: UTF8.self) == nil else { return text }
        // A comment may have any byte, and the parsers reject an odd one everywhere else except in a string.
        let stringOrComment = #/"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//[^\n]*|/\*[\s\S]*?\*//#
        for match in text.matches(of: stringOrComment) where match.output.first != "/" && !WrittenText.isReadable(match.output) {
            let line = text[..<match.range.lowerBound].count(where: \.isNewline) + 1
            throw FormatError("\(file), line \(line): a string is not UTF-8: save the file as UTF-8")
        }
        return text
    }

    /// Reads the file.
    func proposal(_ options: SchemaCommandOptions) throws -> SchemaProposal {
        if file == "-", options.outside.schemaRegistry == nil { try options.cluster.choice().target().requirePasswordFromElsewhere() }
        let text = try schemaText()
        var language = try language()
        // Avro schemas are often in .json files too.
        if type == nil,
            case .success(let json) = Result(catching: { try JSONValue(parsing: ArraySlice(text.utf8), allowingComments: true) }),
            json.items != nil || json.string != nil || ["record", "enum", "fixed"].contains(json["type"]?.string)
        {
            language = .avro
        }
        return SchemaProposal(
            subject: subject, type: language.type, text: text, references: try references.map(Self.reference), normalize: normalize)
    }
}

struct RegisterSchema: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "register", abstract: "Register the schema in a file as the next version of a subject.",
        discussion: """
            Registering a version again changes nothing. The exit status is 3 if the schema is incompatible.

            EXAMPLES
              martlet schemas register orders-value order.avsc
              martlet schemas register orders-value order.proto --reference money.proto=money:1
            """)

    @OptionGroup var options: SchemaCommandOptions

    @OptionGroup var schema: SchemaFileOptions

    private struct Line: Encodable {
        var subject: String
        var version: Int
        var id: Int
    }

    func run() async throws {
        let proposal = try schema.proposal(options)
        try await options.withRegistry { registry in
            let number: Int
            let id: Int
            do {
                (number, id) = try await proposal.register(in: registry)
            } catch let error as RegistryClient.Rejection where error.status == 409 {
                Console.noteDocument("Error: \(error)")
                throw CheckSchema.incompatible
            }
            guard options.output == .table else { return try Console.json(Line(subject: schema.subject, version: number, id: id)) }
            Console.line("\(schema.subject): version \(number), id \(id)")
        }
    }
}

struct CheckSchema: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Check whether the schema in a file is compatible with a subject, without registering it.",
        discussion: """
            The check uses the subject's compatibility level. The exit status is 0 if the schema is compatible, 3 if it is not, and 1 if \
            it is invalid or could not be checked.

            EXAMPLES
              martlet schemas check orders-value order.avsc
              martlet schemas check orders-value order.avsc --against 1 --output json
            """)

    static let incompatible = ExitCode(3)

    @OptionGroup var options: SchemaCommandOptions

    @OptionGroup var schema: SchemaFileOptions

    @Option(help: ArgumentHelp("Compare with only this version.", valueName: "number")) var against: Int?

    func run() async throws {
        let proposal = try schema.proposal(options)
        let (verdict, latest) = try await options.withRegistry { try await proposal.check(against: against, in: $0) }
        if latest == nil { Console.note("\(schema.subject) has no version yet, so every valid schema is compatible") }
        if options.output == .json {
            try Console.json(verdict)
        } else {
            Console.line(
                "\(verdict.compatible ? "compatible" : "incompatible") with \(schema.subject)\(verdict.compatibility.map { " (\($0))" } ?? "")"
            )
            for message in verdict.messages { Console.line("  \(message)") }
        }
        if !verdict.compatible { throw Self.incompatible }
    }
}
