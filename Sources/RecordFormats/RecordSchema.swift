/// Identifies a schema in a registry.
package enum SchemaID: Hashable, Sendable, CustomStringConvertible {
    case number(UInt32)
    case guid(String)

    package var description: String {
        switch self {
        case .number(let number): String(number)
        case .guid(let guid): guid
        }
    }

    /// Where the registry's REST API has the schema.
    var path: String { if case .number = self { "/schemas/ids/\(self)" } else { "/schemas/guids/\(self)" } }
}

/// Supplies schemas, usually from a registry through a cache.
package protocol SchemaSource: Sendable {
    func schema(_ id: SchemaID) async -> Result<RecordSchema, FormatError>
}

/// A schema with everything that it references, ready to decode records.
package final class RecordSchema: Sendable {
    private enum Parsed {
        case avro(AvroSchema)
        case protobuf(ProtoSchema)
        /// JSON needs no schema to be read, and is not validated.
        case json
    }

    /// The limits for a schema together with all that it references, directly or not.
    package static let textBytesMax = 4 << 20
    private static let referencesMax = 200

    private let parsed: Parsed
    /// The size of the schema's text and that of its references.
    package let textBytes: Int

    /// - Parameters:
    ///   - type: the registry's `schemaType`.
    ///   - texts: the referenced schemas, each before those that use it, and then the schema itself.
    /// - Throws: a `FormatError`.
    package init(type: String, texts: [String]) throws {
        textBytes = texts.reduce(0) { $0 + $1.utf8.count }
        switch type {
        case "AVRO" where !texts.isEmpty: parsed = .avro(try AvroSchema(texts))
        case "PROTOBUF": parsed = .protobuf(try ProtoSchema(texts))
        case "JSON": parsed = .json
        default: throw FormatError("the schema type \(type.prefix(40)) is not supported")
        }
    }

    /// Reads a schema and its references through the REST API of Confluent's Schema Registry.
    /// - Parameter get: returns the response for a path.
    package static func load(_ id: SchemaID, get: (String) async throws -> JSONValue) async throws -> RecordSchema {
        let root = try await get(id.path)
        let type = root["schemaType"]?.string ?? "AVRO"
        var (texts, seen, bytes) = ([String](), Set<String>(), 0)
        func add(_ entry: JSONValue) async throws {
            guard let text = entry["schema"]?.string else { throw FormatError("the registry's response has no schema", isOfRegistry: true) }
            bytes += text.utf8.count
            guard bytes <= textBytesMax, seen.count <= referencesMax else {
                throw FormatError("it has more than \(textBytesMax) bytes or \(referencesMax) references")
            }
            for reference in type == "JSON" ? [] : entry["references"]?.items ?? [] {
                guard let subject = reference["subject"]?.string, let version = reference["version"]?.integer else {
                    throw FormatError("a reference has no subject or no version")
                }
                // Old records may need a version that has been soft-deleted since.
                let path = "/subjects/\(percentEncoded(subject))/versions/\(version == -1 ? "latest" : String(version))?deleted=true"
                if seen.insert(path).inserted { try await add(get(path)) }
            }
            texts.append(text)
        }
        try await add(root)
        return try RecordSchema(type: type, texts: texts)
    }

    private static func percentEncoded(_ text: String) -> String {
        var encoded = ""
        for byte in text.utf8 {
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".": encoded.unicodeScalars.append(Unicode.Scalar(byte))
            default: encoded += "%" + ValueText.hex([byte]).uppercased()
            }
        }
        return encoded
    }

    var formatName: String {
        switch parsed {
        case .avro: "Avro"
        case .protobuf: "Protobuf"
        case .json: "JSON Schema"
        }
    }

    /// - Parameters:
    ///   - framing: what follows the schema id, in the header or in the data.
    ///   - payload: the data, if the id is in a header.
    func read(after framing: ArraySlice<UInt8>, payload: ArraySlice<UInt8>?, into json: inout JSONWriter) throws {
        switch parsed {
        case .avro(let schema): try AvroReader.read(payload ?? framing, as: schema, into: &json)
        case .json: try json.write(JSONValue(parsing: payload ?? framing))
        case .protobuf(let schema):
            var input = PayloadReader(framing)
            let type = try schema.message(at: &input)
            try ProtoReader(schema: schema).read(payload ?? input.rest, as: type, into: &json)
        }
    }
}
