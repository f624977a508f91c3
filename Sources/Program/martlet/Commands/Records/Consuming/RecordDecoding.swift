import ArgumentParser
import ClusterTools
import KafkaClient
import KafkaRecords
import NIOCore
import NodeConfig
package import RecordFormats

struct DecodingOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Decode Avro, Protobuf and JSON Schema records with the schemas of this registry.", valueName: "url"))
    var schemaRegistry: String?

    @Option(help: ArgumentHelp("The user for basic authentication to the schema registry.", valueName: "name"))
    var schemaRegistryUser: String?

    @Option(help: ArgumentHelp("The file whose first line is that user's password.", valueName: "file"), completion: .file())
    var schemaRegistryPasswordFile: String?

    @Option(help: ArgumentHelp("The CAs that issue the schema registry's certificate.", valueName: "file"), completion: .file())
    var schemaRegistryCa: String?

    @Option(help: ArgumentHelp("How to decode keys. Default: auto with --schema-registry, or else raw.", valueName: "format"))
    var keyFormat: FieldFormat?

    @Option(help: ArgumentHelp("How to decode values, with the same default.", valueName: "format")) var valueFormat: FieldFormat?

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
}

extension FieldFormat: ExpressibleByArgument {}

/// Decodes the keys and values that `consume` prints, and counts those that it cannot decode.
struct RecordDecoding {
    /// Further failures are only counted, so that they do not bury the records.
    private static let notesMax = 10

    private let registry: SchemaRegistry?
    private let keyFormat: FieldFormat
    private let valueFormat: FieldFormat
    private var addsJSON = false
    private var failures = 0

    /// - Parameter layout: what it does not print is not decoded.
    init(_ options: DecodingOptions, for layout: RecordPrinter.Layout = .json) throws {
        registry = try options.registry().map(SchemaRegistry.init)
        let standard: FieldFormat = options.schemaRegistry == nil ? .raw : .auto
        keyFormat = layout.prints(.key) ? options.keyFormat ?? standard : .raw
        valueFormat = layout.prints(.value) ? options.valueFormat ?? standard : .raw
        if case .json = layout { addsJSON = true }
    }

    var isOff: Bool { keyFormat == .raw && valueFormat == .raw }

    /// - Throws: if the registry fails. Printing hex instead would let a group commit records that nobody has read.
    mutating func decode(_ printed: inout PrintedRecord) async throws {
        if keyFormat != .raw { try await decode(&printed, isKey: true) }
        if valueFormat != .raw { try await decode(&printed, isKey: false) }
    }

    /// - Throws: if any key or value could not be decoded.
    func finish() throws {
        guard failures > 0 else { return }
        throw FormatError("\(failures == 1 ? "a key or value" : "\(failures) keys or values") could not be decoded")
    }

    private mutating func decode(_ printed: inout PrintedRecord, isKey: Bool) async throws {
        let (record, name, format) = (printed.record, isKey ? "key" : "value", isKey ? keyFormat : valueFormat)
        let wanted = EncodedField.schemaHeader(isKey: isKey).utf8
        let header = record.headers.last { $0.name.readableBytesView.elementsEqual(wanted) }?.value.map { Array($0.readableBytesView) }
        guard let bytes = isKey ? record.key : record.value,
            let field = bytes.withUnsafeReadableBytes({ EncodedField($0, as: format, isKey: isKey, header: header) })
        else { return }
        var schema: Result<RecordSchema, FormatError>?
        if let key = field.schemaKey(in: record.partition.topic) {
            schema = await registry?.schema(key) ?? .failure(FormatError("it seems to have schema \(key.id): pass --schema-registry"))
        }
        var work = 0
        let text: String
        switch field.decoded(with: schema, work: &work) {
        case .success(let decoded):
            text = decoded.text
            guard addsJSON else { break }
            printed.addedJSON += ",\"\(name)Decoded\":\(decoded.json)" + (decoded.schemaID.map { ",\"\(name)SchemaId\":\"\($0)\"" } ?? "")
            if let hash = decoded.contentHash { printed.addedJSON += ",\"\(name)DecodedHash\":\"\(hash)\"" }
        case .failure(let error):
            let message = "the \(name) at offset \(record.offset) of \(record.partition) cannot be decoded: \(error)"
            if error.isOfRegistry { throw FormatError(message) }
            failures += 1
            if failures <= Self.notesMax { Console.note(message) }
            text = ValueText.hex(field.bytes[...])
            if isKey { printed.keyError = error.description } else { printed.valueError = error.description }
        }
        if isKey { printed.key = ByteBuffer(string: text) } else { printed.value = ByteBuffer(string: text) }
    }
}
