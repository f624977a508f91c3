import KafkaProtocol
import RecordFormats

/// A schema's use of a version of another subject.
struct SchemaReference: Hashable, Sendable {
    var name: String
    /// As the client wrote it, because the GUID covers it.
    var subjectText: String
    var target: VersionKey

    static func list(_ json: JSONValue?, in context: String) throws -> [SchemaReference] {
        guard let json else { return [] }
        let invalid = RegistryError(.invalidSchema, "Invalid schema: references must be a list of objects with name, subject and version")
        guard let items = json.items else { throw invalid }
        return try items.map { item in
            guard let name = item["name"]?.string, let subject = item["subject"]?.string, let number = item["version"]?.int32 else {
                throw invalid
            }
            let target = VersionKey(subject: try Subject(parsing: subject, in: context), number: number)
            return SchemaReference(name: name, subjectText: subject, target: target)
        }
    }

    var json: String { #"{"name":\#(name.quoted),"subject":\#(subjectText.quoted),"version":\#(target.number)}"# }
}

/// Everything that an id stands for.
struct SchemaContent: Sendable {
    var type: SchemaType
    /// The text as a JSON string, so that neither loading nor a look-up has to convert it.
    var quotedText: String
    var references: [SchemaReference]
    /// Compact JSON. Only clients interpret these two.
    var metadata: String?
    var ruleSet: String?

    func text() throws -> String { try JSONValue(text: quotedText).string ?? "" }

    func hasSameDefinition(as other: SchemaContent) -> Bool {
        type == other.type && quotedText.hasSameBytes(as: other.quotedText) && references == other.references
    }

    /// Its members of a JSON object. The text is the last.
    var members: String {
        var json = #""schemaType":"\#(type.rawValue)","#
        if !references.isEmpty { json += #""references":\#(references.map(\.json).jsonArray),"# }
        if let metadata { json += #""metadata":\#(metadata),"# }
        if let ruleSet { json += #""ruleSet":\#(ruleSet),"# }
        return json + #""schema":"# + quotedText
    }

    var byteCount: Int {
        let texts = quotedText.utf8.count + (metadata?.utf8.count ?? 0) + (ruleSet?.utf8.count ?? 0)
        return references.reduce(texts) { $0 + $1.name.utf8.count + $1.subjectText.utf8.count + 128 }
    }
}

/// A schema with its id. All versions that have the id share one instance.
final class StoredSchema: Sendable {
    let id: Int32
    /// The one that responses name.
    let guid: SchemaGUID
    /// The one that follows from the content. It differs if an import or the formula of 0.4.0 chose ``guid``. Both identify the schema.
    let contentGUID: SchemaGUID
    let content: SchemaContent
    /// Another registry has written the text. Release 0.4.0 noted that only if the text was not canonical.
    let isImported: Bool

    init(id: Int32, guid: SchemaGUID, contentGUID: SchemaGUID, content: SchemaContent, isImported: Bool) {
        self.id = id
        self.guid = guid
        self.contentGUID = contentGUID
        self.content = content
        self.isImported = isImported
    }
}

struct SubjectVersion: Sendable {
    var number: Int32
    var isDeleted = false
    var schema: StoredSchema
}
