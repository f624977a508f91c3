package import Environment
package import NIOCore
import RecordFormats

/// The columns that the schemas of a topic's values give it in SeaweedMQ, and the fields of each value.
///
/// Every version of the subject adds its top-level fields. A column never changes its type, because rows with the old type are stored
/// already. A field whose name is taken by another type gets the name `NAME_TYPE`.
package struct TopicColumns: Sendable {
    private struct Decoder: Sendable {
        var schema: ParsedSchema
        /// By the name of the schema's field.
        var columns: [String: [PublishedColumn]]
    }

    /// Further fields get no column.
    private static let columnsMax = 1000

    package private(set) var columns: [PublishedColumn] = []
    private var byID: [Int32: Decoder] = [:]
    private var byGUID: [SchemaGUID: Decoder] = [:]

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
            (byID[stored.id], byGUID[stored.guid], byGUID[stored.contentGUID]) = (decoder, decoder, decoder)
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

    /// The fields of a value, without nulls. A value that has no schema id, or does not match its schema, has none.
    /// - Parameter header: the record's `__value_schema_id`.
    /// - Returns: nil if the value has a schema id that the subject did not have.
    package func fields(of value: ByteBuffer, header: ByteBuffer?) -> [PublishedField]? {
        let framed = Array(buffer: header ?? value)
        let (found, idBytes): (Decoder?, Int)
        if framed.count >= 5, framed[0] == 0 {
            (found, idBytes) = (byID[framed[1..<5].reduce(0) { $0 << 8 | Int32($1) }], 5)
        } else if framed.count >= 17, framed[0] == 1 {
            (found, idBytes) = (byGUID[SchemaGUID(bytes: framed[1..<17])], 17)
        } else {
            return []
        }
        guard let decoder = found else { return nil }
        let payload = header == nil ? nil : ArraySlice(value.readableBytesView)
        let decoded = Result { try decoder.schema.decode(after: framed[idBytes...], payload: payload) }
        guard case .success(.object(let members)) = decoded else { return [] }
        var fields: [PublishedField] = []
        for member in members {
            for column in decoder.columns[member.name] ?? [] {
                if let value = Self.value(member.value, as: column.kind) { fields.append(PublishedField(column.name, value)) }
            }
        }
        return fields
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
