import ArgumentParser
import Browsing
import ClusterTools
import KafkaClient
import KafkaRecords
import NIOCore
import NodeConfig
package import RecordFormats

struct DecodingOptions: ParsableArguments {
    @OptionGroup var outside: OutsideRegistryOptions

    @Option(help: ArgumentHelp("How to decode keys. Default: by their schema if there is a registry, or else raw.", valueName: "format"))
    var keyFormat: FieldFormat?

    @Option(help: ArgumentHelp("How to decode values, with the same default.", valueName: "format")) var valueFormat: FieldFormat?
}

extension FieldFormat: ExpressibleByArgument {}

/// Decodes the keys and values that `consume` prints, and counts those that it cannot decode.
struct RecordDecoding {
    /// Further failures are only counted, so that they do not bury the records.
    private static let notesMax = 10
    /// After this many unknown ids, no further id is looked up unless decoding was asked for.
    private static let unknownMax = 1000

    /// Nil: decode what has a schema in the built-in registry, and leave everything else as it is.
    private let keyFormat: FieldFormat?
    private let valueFormat: FieldFormat?
    private let outside: OutsideRegistryOptions
    private(set) var registry: SchemaCache?
    /// Nil without a registry.
    private var plainNotes: PlainRecordNotes?
    /// The schemas that the built-in registry has not returned. Each is reported once.
    private var unknown: Set<SchemaID> = []
    private var known: Set<SchemaID> = []
    private var addsJSON = false
    private var failures = 0
    private var rawCount = 0

    /// - Parameter layout: what it does not print is not decoded.
    init(_ options: DecodingOptions, for layout: RecordPrinter.Layout = .json) {
        outside = options.outside
        let standard: FieldFormat? = options.outside.schemaRegistry == nil ? nil : .auto
        keyFormat = layout.prints(.key) ? options.keyFormat ?? standard : .raw
        valueFormat = layout.prints(.value) ? options.valueFormat ?? standard : .raw
        if case .json = layout { addsJSON = true }
    }

    var isOff: Bool { format(isKey: true) == .raw && format(isKey: false) == .raw }

    private func format(isKey: Bool) -> FieldFormat { (isKey ? keyFormat : valueFormat) ?? (registry == nil ? .raw : .auto) }

    /// Uses the cluster's built-in registry, if it has one and no other was named.
    /// - Parameter isFiltering: a filter also decodes what is not printed.
    mutating func findRegistry(_ client: KafkaClient, isFiltering: Bool) async throws {
        let parts = RecordPart.allCases.filter { ($0 == .key ? keyFormat : valueFormat) ?? .auto == .auto }
        guard isFiltering || !parts.isEmpty else { return }
        registry = try await outside.cache(client)
        if registry != nil { plainNotes = PlainRecordNotes(client, outside: outside, parts: parts) }
    }

    /// Whether the records can be printed as they are, which is much faster.
    func leavesValues(of records: ArraySlice<ConsumerRecord>) -> Bool { isOff || valueFormat == nil && !RecordRuns.mayHaveSchemas(records) }

    /// - Throws: if the registry fails. Printing hex instead would let a group commit records that nobody has read.
    mutating func decode(_ printed: inout PrintedRecord) async throws {
        if format(isKey: true) != .raw { try await decode(&printed, isKey: true) }
        if format(isKey: false) != .raw { try await decode(&printed, isKey: false) }
    }

    /// Warns if any of these records should have had a schema id.
    mutating func notePrinted(_ records: ArraySlice<ConsumerRecord>) async throws { try await plainNotes?.notePrinted(records) }

    /// - Throws: if any key or value could not be decoded.
    func finish() throws {
        plainNotes?.finish()
        guard failures > 0 else { return }
        throw FormatError("\(failures == 1 ? "a key or value" : "\(failures) keys or values") could not be decoded")
    }

    /// It is no failure: nobody has asked for decoding, and the bytes may only look as if they had a schema.
    private mutating func noteRaw(_ name: String, of record: ConsumerRecord, _ error: FormatError) {
        rawCount += 1
        if rawCount <= Self.notesMax {
            Console.note("the \(name) at offset \(record.offset) of \(record.partition) is not decoded: \(error)")
        }
    }

    private mutating func decode(_ printed: inout PrintedRecord, isKey: Bool) async throws {
        let record = printed.record
        let name = isKey ? "key" : "value"
        let format = self.format(isKey: isKey)
        let wanted = EncodedField.schemaHeader(isKey: isKey).utf8
        let header = record.headers.last { $0.name.readableBytesView.elementsEqual(wanted) }?.value.map { Array($0.readableBytesView) }
        guard let bytes = isKey ? record.key : record.value,
            let field = bytes.withUnsafeReadableBytes({ EncodedField($0, as: format, isKey: isKey, header: header) })
        else { return }
        let isAskedFor = (isKey ? keyFormat : valueFormat) != nil
        // Binary data can look like any number of ids, and each would cost a request.
        guard isAskedFor || field.schemaID.map({ known.contains($0) || unknown.count < Self.unknownMax && !unknown.contains($0) }) == true
        else { return }
        var schema: Result<RecordSchema, FormatError>?
        if let key = field.schemaKey(in: record.partition.topic) {
            schema = await registry?.schema(key) ?? .failure(FormatError("it seems to have schema \(key.id): pass --schema-registry"))
        }
        if !isAskedFor, let id = field.schemaID {
            if case .failure(let error)? = schema, !error.isOfRegistry {
                unknown.insert(id)
                return noteRaw(name, of: record, error)
            }
            known.insert(id)
        }
        var work = 0
        let text: String
        switch field.decoded(with: schema, work: &work) {
        case .success(let decoded) where !isAskedFor && decoded.schemaID == nil: return
        case .failure(let error) where !isAskedFor && !error.isOfRegistry: return noteRaw(name, of: record, error)
        case .success(let decoded):
            text = decoded.text
            if decoded.schemaID != nil { plainNotes?.noteDecoded(isKey ? .key : .value, of: record.partition.topic) }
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
