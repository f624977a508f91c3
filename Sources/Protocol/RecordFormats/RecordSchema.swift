import TextCoding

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

/// What a schema is looked up by. Each context of a registry counts its own ids, and the subject tells the registry which context is meant.
package struct SchemaKey: Hashable, Sendable {
    package let id: SchemaID
    /// Nil for a GUID, which is unique across contexts.
    package let subject: String?

    package init(_ id: SchemaID, topic: String, isKey: Bool) {
        self.id = id
        subject = if case .number = id { Self.subject(of: topic, isKey: isKey) } else { nil }
    }

    /// The subject that serializers use by default.
    package static func subject(of topic: String, isKey: Bool) -> String { topic + (isKey ? "-key" : "-value") }
}

/// Supplies schemas, usually from a registry through a cache.
package protocol SchemaSource: Sendable {
    func schema(_ key: SchemaKey) async -> Result<RecordSchema, FormatError>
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
        case "AVRO" where !texts.isEmpty: parsed = .avro(try AvroParser.parseForDecoding(texts))
        case "PROTOBUF": parsed = .protobuf(try ProtoSchema.forDecoding(texts))
        case "JSON": parsed = .json
        default: throw FormatError("the schema type \(type.prefix(40)) is not supported")
        }
    }

    /// Reads a schema and its references through the REST API of Confluent's Schema Registry.
    /// - Parameter get: returns the response for a path. If there is none, it throws a `FormatError` that is not `isOfRegistry`.
    package static func load(_ id: SchemaID, subject: String? = nil, get: (String) async throws -> JSONValue) async throws -> RecordSchema {
        func underSubject(_ path: String) async throws -> JSONValue? {
            guard let subject else { return nil }
            do {
                return try await get("\(path)?subject=\(PercentEncoding.encode(subject))")
            } catch let error as FormatError where !error.isOfRegistry {
                return nil
            }
        }
        // The schema is under another subject if the record was copied from another topic, or if its producer names subjects differently.
        let root = if let found = try await underSubject(id.path) { found } else { try await get(id.path) }
        var owner = root["subject"]?.string
        if owner == nil, root["references"]?.items?.isEmpty == false {
            owner = try await underSubject(id.path + "/versions")?.items?.first?["subject"]?.string
        }
        let type = root["schemaType"]?.string ?? "AVRO"
        let imports = type == "JSON" ? [] : try await imports(of: root, in: owner ?? "", get: get)
        return try RecordSchema(type: type, texts: imports.map(\.text) + [text(of: root)])
    }

    /// Reads all that a schema references, directly or not, each before those that use it.
    /// - Parameters:
    ///   - root: a registry's response with the schema.
    ///   - owner: its subject.
    package static func imports(of root: JSONValue, in owner: String, get: (String) async throws -> JSONValue) async throws
        -> [SchemaImport]
    {
        var imports: [SchemaImport] = []
        var seen = Set<[String]>()
        var bytes = 0
        func addReferences(of entry: JSONValue, in owner: String) async throws {
            bytes += try text(of: entry).utf8.count
            guard bytes <= textBytesMax, seen.count <= referencesMax else {
                throw FormatError("it has more than \(textBytesMax) bytes or \(referencesMax) references")
            }
            for reference in entry["references"]?.items ?? [] {
                guard let written = reference["subject"]?.string, let version = reference["version"]?.integer else {
                    throw FormatError("a reference has no subject or no version")
                }
                let name = reference["name"]?.string ?? ""
                let subject = subject(written, referencedFrom: owner)
                // Old records may need a version that has been soft-deleted since.
                let path =
                    "/subjects/\(PercentEncoding.encode(subject))/versions/\(version == -1 ? "latest" : String(version))?deleted=true"
                guard seen.insert([name, path]).inserted else { continue }
                let target = try await get(path)
                try await addReferences(of: target, in: subject)
                imports.append(SchemaImport(name: name, text: try text(of: target)))
            }
        }
        try await addReferences(of: root, in: owner)
        return imports
    }

    private static func text(of entry: JSONValue) throws -> String {
        guard let text = entry["schema"]?.string else { throw FormatError("the registry's response has no schema", isOfRegistry: true) }
        return text
    }

    /// A reference without a context is in that of its schema.
    package static func subject(_ name: String, referencedFrom owner: String) -> String {
        context(of: name).isEmpty ? context(of: owner) + name : name
    }

    /// The `:.NAME:` that begins a subject outside the default context.
    package static func context(of subject: String) -> String {
        guard subject.hasPrefix(":."), let end = subject.dropFirst().firstIndex(of: ":") else { return "" }
        return String(subject[...end])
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
            let types = try schema.candidates(at: &input) { try json.charge($0) }
            try ProtoReader(schema: schema).read(payload ?? input.rest, asOneOf: types, into: &json)
        }
    }
}
