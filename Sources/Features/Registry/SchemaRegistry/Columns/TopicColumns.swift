package import Environment
package import NIOCore
import RecordFormats

/// The columns that the schemas of a topic's values give it in SeaweedMQ, and the fields of each value.
///
/// Every version of the subject adds its top-level fields. A column never changes its type, because rows with the old type are stored
/// already. A field whose name is taken by another type gets the name `NAME_TYPE`.
package struct TopicColumns: ValueColumns {
    private struct Decoder: Sendable {
        var schema: ParsedSchema
        /// By the name of the schema's field.
        var columns: [String: [PublishedColumn]]
    }

    /// Further fields get no column.
    private static let columnsMax = 1000

    package private(set) var columns: [PublishedColumn] = []
    private var decoders: [FramedSchemaID: Decoder] = [:]

    /// A number that changes when the topic's schemas do. It is cheap enough for a core.
    package static func fingerprint(ofTopic topic: String, in image: RegistryImage) -> Int64 {
        schemas(ofTopic: topic, in: image).reduce(0) { $0 &* 1_000_003 &+ Int64($1.id) }
    }

    /// Old records may have a soft-deleted version.
    private static func schemas(ofTopic topic: String, in image: RegistryImage) -> [StoredSchema] {
        let subject = Subject(SchemaKey.subject(of: topic, isKey: false), in: Subject.defaultContext)
        return image.versions(of: subject, withDeleted: true).map(\.schema)
    }

    /// Parses the schemas, so call it on a worker thread.
    /// - Parameter reserved: the names that no column may have.
    package init(topic: String, reserved: Set<String>, image: RegistryImage, parser: ParsedSchemas) throws {
        var taken = reserved
        var known: [SchemaField: PublishedColumn] = [:]
        for stored in Self.schemas(ofTopic: topic, in: image) {
            var decoder = Decoder(schema: try parser.parsed(stored, in: image), columns: [:])
            var seen: Set<SchemaField> = []
            for field in decoder.schema.fields where seen.insert(field).inserted {
                if known[field] == nil, columns.count < Self.columnsMax {
                    var column = PublishedColumn(field.name, Self.kind(of: field))
                    while !taken.insert(column.name).inserted { column.name += "_\(column.kind.rawValue)" }
                    known[field] = column
                    columns.append(column)
                }
                if let column = known[field] { decoder.columns[field.name, default: []].append(column) }
            }
            for id in [FramedSchemaID.number(stored.id), .guid(stored.guid), .guid(stored.contentGUID)] { decoders[id] = decoder }
        }
    }

    private static func kind(of field: SchemaField) -> PublishedColumn.Kind {
        switch field.kind {
        case .boolean: .boolean
        case .integer: .long
        case .number: .double
        case .text: .string
        }
    }

    package func fields(of value: ByteBuffer, header: ByteBuffer?) -> Result<[PublishedField], UndecodableValue> {
        let framed = Array(buffer: header ?? value)
        guard let id = framed.withUnsafeBytes({ FramedSchemaID($0) }) else { return .failure(.noSchemaID) }
        guard let decoder = decoders[id] else { return .failure(.unknownSchema) }
        let payload = header == nil ? nil : ArraySlice(value.readableBytesView)
        let decoded = Result { try decoder.schema.decode(after: framed[id.size...], payload: payload) }
        guard case .success(let content) = decoded else { return .failure(.mismatch) }
        guard case .object(let members) = content else { return .success([]) }
        var fields: [PublishedField] = []
        for member in members {
            for column in decoder.columns[member.name] ?? [] {
                if let value = Self.value(member.value, as: column.kind) { fields.append(PublishedField(column.name, value)) }
            }
        }
        return .success(fields)
    }

    /// Decoding gives strings for Protobuf's 64-bit integers, for NaN and for the infinities.
    private static func value(_ json: JSONValue, as kind: PublishedColumn.Kind) -> PublishedField.Value? {
        guard json != .literal("null") else { return nil }
        let text = json.string ?? json.compactText
        switch kind {
        case .boolean: return json.boolean.map { .boolean($0) }
        case .long: return (Int64(text) ?? Double(text).flatMap { Int64(exactly: $0) }).map { .long($0) }
        case .double: return Double(text).map { .double($0) }
        case .string, .bytes: return .string(text)
        }
    }
}
