/// Turns the rows of SeaweedMQ's Kafka gateway back into the keys and values that their producers sent.
///
/// The gateway decodes a key or a value that has a schema id, and stores it as a row without that id. The value's row also gets the key's
/// fields, with the prefix `key_`. A row therefore gets the first version of its subject that it fits. Since SeaweedFS 4.60, the gateway
/// stores keys and tombstones unchanged.
package struct GatewaySchemas: Sendable {
    package struct Version: Sendable {
        let id: Int32
        let schema: ParsedSchema
        let messages: [ProtoSchema.Message]

        package init(id: Int32, schema: ParsedSchema) {
            self.id = id
            self.schema = schema
            messages = schema.recordMessages
        }
    }

    /// Every row that a Martlet cluster publishes has this column. Such a row has not passed through the gateway.
    package static let envelopeColumn = "kafka_has_value"
    static let keyPrefix = "key_"

    private let keys: [Version]
    private let values: [Version]

    /// Each list has the preferred version first.
    package init(keys: [Version] = [], values: [Version] = []) {
        self.keys = keys
        self.values = values
    }

    package var isEmpty: Bool { keys.isEmpty && values.isEmpty }

    /// Whether the bytes may differ from the producer's in a way that matters. The gateway loses some types of JSON, and any version of
    /// a key's subject may have been the producer's.
    package var isInexact: Bool { keys.count > 1 || (keys + values).contains { $0.schema.type == .json } }

    package var hasProtobufValues: Bool { values.contains { $0.schema.type == .protobuf } }

    package static func isRow(_ value: [UInt8]) -> Bool { GatewayRow(value[...]) != nil }

    /// - Parameters:
    ///   - needsSchema: whether a row is taken for the gateway's even if its subject has no schema.
    ///   - hasIndexes: whether a Protobuf value gets Confluent's message indexes. The gateway accepts them since 4.60, but a row shows
    ///     neither them nor its message.
    /// - Returns: nil if the value is no row of the gateway.
    /// - Throws: if a row fits no version.
    package func restore(
        key: [UInt8]?, value: [UInt8], needsSchema: Bool, hasIndexes: Bool = false
    ) throws(FormatError) -> (key: [UInt8]?, value: [UInt8]?)? {
        guard let row = GatewayRow(value[...]), row.fields[Self.envelopeColumn] == nil else { return nil }
        var restoredKey = key
        if let key, let keyRow = GatewayRow(key[...]), keyRow.fields.keys.allSatisfy({ row.fields[Self.keyPrefix + $0] != nil }) {
            restoredKey = try Self.encode(keyRow, as: keys, part: "key", hasIndexes: false)
            // The gateway stores only the key's fields for a tombstone. It does the same for a value without a schema id, which it loses.
            if row.fields.count == keyRow.fields.count { return (restoredKey, values.isEmpty ? row.json.map { Array($0.utf8) } : nil) }
        } else if values.isEmpty, !needsSchema {
            return nil
        }
        return (restoredKey, try Self.encode(row, as: values, part: "value", hasIndexes: hasIndexes))
    }

    private static func encode(_ row: GatewayRow, as versions: [Version], part: String, hasIndexes: Bool) throws(FormatError) -> [UInt8] {
        var reason: String?
        for version in versions {
            do throws(FormatError) {
                return framed(try payload(of: row, as: version, hasIndexes: hasIndexes), id: version.id)
            } catch {
                reason = reason ?? "for schema \(version.id), \(error)"
            }
        }
        // An older gateway stores null as an empty string, which may be invalid in every version. The text is the same for all.
        if let version = versions.first(where: { $0.schema.type == .json }), let text = row.json {
            return framed(Array(text.utf8), id: version.id)
        }
        throw FormatError(reason.map { "a \(part) fits no version of its subject: \($0)" } ?? "the subject of its \(part)s has no schema")
    }

    private static func framed(_ payload: [UInt8], id: Int32) -> [UInt8] {
        [0, UInt8(truncatingIfNeeded: id >> 24), UInt8(truncatingIfNeeded: id >> 16), UInt8(truncatingIfNeeded: id >> 8)]
            + [UInt8(truncatingIfNeeded: id)] + payload
    }

    private static func payload(of row: GatewayRow, as version: Version, hasIndexes: Bool) throws(FormatError) -> [UInt8] {
        let schema = version.schema
        if let avro = schema.avro { return try FormatError.reporting { try GatewayAvroWriter.payload(row.fields, as: avro) } }
        guard let text = row.json else { throw FormatError("it is too large") }
        // The gateway delivers the key's fields in a JSON value, if its schema allows them.
        if schema.type == .json, case .success(let whole) = Result(catching: { try schema.encode(json: ArraySlice(text.utf8)) }) {
            return whole
        }
        let members: [JSONValue.Member] = try FormatError.reporting { try JSONValue(parsing: ArraySlice(text.utf8)).members ?? [] }
        if schema.type == .protobuf { return try message(of: members, as: version, hasIndexes: hasIndexes) }
        let own = object(of: members, declaring: schema.fields.map(\.name))
        // The gateway wraps a root that is not an object.
        if own.members?.count == 1, let root = own["value"] ?? own["items"],
            case .success(let unwrapped) = Result(catching: { try schema.encode(json: ArraySlice(root.compactText.utf8)) })
        {
            return unwrapped
        }
        return try schema.encode(json: ArraySlice(own.compactText.utf8))
    }

    /// Encodes the first Protobuf message that the members fit. Without indexes, a record can only be the schema's first message.
    private static func message(of members: [JSONValue.Member], as version: Version, hasIndexes: Bool) throws(FormatError) -> [UInt8] {
        var failure: FormatError?
        for message in version.messages.prefix(hasIndexes ? .max : 1) {
            let text = object(of: members, declaring: message.fields.map(\.name)).compactText
            do throws(FormatError) {
                let encoded = try version.schema.encode(json: ArraySlice(text.utf8), message: message.name, isLiteral: true)
                // The indexes of the first message are one byte.
                return hasIndexes ? encoded : Array(encoded.dropFirst())
            } catch {
                failure = failure ?? error
            }
        }
        throw failure ?? FormatError("the schema has no message")
    }

    /// Leaves out the fields of the key, unless the value's schema declares them.
    private static func object(of members: [JSONValue.Member], declaring names: [String]) -> JSONValue {
        .object(members.filter { !$0.name.hasPrefix(keyPrefix) || names.contains($0.name) })
    }
}

/// A `RecordValue` with at least one field, and with only the types that the gateway writes.
struct GatewayRow {
    enum Value {
        case null, boolean(Bool), int(Int), long(Int), float(bits: UInt64), double(bits: UInt64)
        case bytes(ArraySlice<UInt8>), string(String)
        case timestamp(microseconds: Int)
        case list([Value]), record([String: Value])

        var hasNull: Bool {
            switch self {
            case .null: true
            case .list(let items): items.contains(where: \.hasNull)
            case .record(let members): members.values.contains(where: \.hasNull)
            default: false
            }
        }
    }

    let fields: [String: Value]
    private let bytes: ArraySlice<UInt8>

    init?(_ bytes: ArraySlice<UInt8>) {
        let message = ProtoFields.Occurrence(encoding: .delimited, bytes: bytes)
        guard case .success(let fields) = Result(catching: { try Self.record(message, depth: 0) }), !fields.isEmpty else { return nil }
        self.fields = fields
        self.bytes = bytes
    }

    /// Nil if it is too large.
    var json: String? { SeaweedRow.json(of: bytes, columns: Set(fields.keys), bytesMax: (1 << 20) + 64 * bytes.count) }

    private static func elements(of message: ProtoFields.Occurrence) throws -> [ProtoFields.Occurrence] {
        let fields = try ProtoFields([message]) {}.byNumber
        guard fields.keys.allSatisfy({ $0 == 1 }) else { throw FormatError("a record or a list has an unknown field") }
        return fields[1] ?? []
    }

    private static func record(_ message: ProtoFields.Occurrence, depth: Int) throws -> [String: Value] {
        var members: [String: Value] = [:]
        for element in try elements(of: message) {
            let entry = try ProtoFields([element]) {}
            let name = try entry[1].bytes.validatedText()
            try FormatLimits.checkMarks(in: name)
            // Go writes even a null. A producer's own message with one string inside must not be taken for a row.
            guard entry.byNumber[2] != nil else { throw FormatError("a field has no value") }
            members[name] = try value(entry[2], depth: depth + 1)
        }
        return members
    }

    private static func value(_ message: ProtoFields.Occurrence, depth: Int) throws -> Value {
        try FormatLimits.check(depth: depth)
        let fields = try ProtoFields([message]) {}
        guard fields.byNumber.count <= 1 else { throw FormatError("a value has several types") }
        guard let number = fields.byNumber.keys.first else { return .null }
        let content = fields[number]
        switch (number, content.encoding) {
        case (1, .varint): return .boolean(content.bits != 0)
        case (2, .varint): return .int(Int(Int32(truncatingIfNeeded: content.bits)))
        case (3, .varint): return .long(Int(truncatingIfNeeded: content.bits))
        case (4, .fixed32): return .float(bits: content.bits)
        case (5, .fixed64): return .double(bits: content.bits)
        case (6, .delimited): return .bytes(content.bytes)
        case (7, .delimited): return .string(try content.bytes.validatedText())
        case (8, .delimited):
            let timestamp = try ProtoFields([content]) {}
            return .timestamp(microseconds: Int(truncatingIfNeeded: timestamp[1].bits))
        case (14, .delimited): return .list(try elements(of: content).map { try value($0, depth: depth + 1) })
        case (15, .delimited): return .record(try record(content, depth: depth))
        default: throw FormatError("the gateway writes no value of type \(number)")
        }
    }
}
