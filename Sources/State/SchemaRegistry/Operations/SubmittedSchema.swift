import Environment
import KafkaProtocol
import RecordFormats

/// The schema in a request's body, parsed, and in the form in which it would be stored.
struct SubmittedSchema {
    /// A look-up parses at most this many versions that may be the same schema in another spelling.
    private static let respellingsMax = 100

    let content: SchemaContent
    let guid: SchemaGUID
    let parsed: ParsedSchema
    let id: Int32?
    let version: Int32?
    /// Why it may be looked up or imported, but not be registered anew.
    private(set) var defect: (any Error)?
    private let operation: RegistryOperation
    private let normalizes: Bool
    private let hasOwnContract: Bool

    /// - Parameter isImport: keeps everything as it is, so that the GUID stays the same.
    init(_ operation: RegistryOperation, _ subject: Subject, isImport: Bool = false) throws {
        let (body, image) = (try operation.request.json(), operation.image)
        self.operation = operation
        (id, version) = (try Self.number("id", in: body), try Self.number("version", in: body))
        hasOwnContract = body.given("metadata") != nil || body.given("ruleSet") != nil
        normalizes = !isImport && (operation.request.flag("normalize") || image.setting("normalize", of: subject)?.boolean == true)
        let latest = isImport ? nil : image.versions(of: subject).last?.schema.content

        var content: SchemaContent
        if let text = body["schema"]?.string, !text.isEmpty {
            try Self.checkSize(text.utf8.count, operation.limits)
            guard let type = SchemaType(rawValue: body.given("schemaType").map { $0.string ?? "" } ?? "AVRO") else {
                throw RegistryError(.invalidSchema, "Invalid schema type: expected AVRO, PROTOBUF or JSON")
            }
            let references = try Self.references(
                in: body, of: subject, operation, withDeleted: isImport || operation.request.flag("deleted"))
            content = SchemaContent(type: type, quotedText: text.quoted, references: references)
        } else if let latest, hasOwnContract {
            // The request changes only the metadata or the rules, and its response has the schema.
            try operation.access.require(.read, on: subject)
            content = latest
        } else {
            throw RegistryError(.invalidSchema, "Empty schema")
        }

        let text = try content.text()
        let imports = try ParsedSchemas.imports(of: content.references, in: image, access: operation.access)
        let parsed: ParsedSchema
        do {
            parsed = try ParsedSchema(type: content.type, text: text, imports: imports, strict: !isImport)
        } catch {
            if error.isOverLimit { throw error }
            parsed = try ParsedSchema(type: content.type, text: text, imports: imports, strict: false)
            defect = error
        }
        if normalizes, defect == nil {
            do { try parsed.checkDefaults() } catch { defect = error }
        }
        if !isImport { content.quotedText = (normalizes ? try parsed.normalizedText() : parsed.canonicalText).quoted }
        if normalizes { content.references.sort { ($0.name, $0.target) < ($1.name, $1.target) } }

        func contract(_ name: String, _ setting: String, inherited: String?) throws -> String? {
            let own = try body.given(name) ?? inherited.map { try JSONValue(text: $0) }
            guard own == nil || own?.members != nil else { throw RegistryError(.invalidSchema, "Invalid schema: \(name) is not an object") }
            let around = ["default", "override"].map { isImport ? nil : image.setting($0 + setting, of: subject) }
            let merged = [around[0], own, around[1]].compactMap { $0 }.reduce(JSONValue.object([])) { $0.overlaid(with: $1, depth: 1) }
            return merged.members?.isEmpty == true ? nil : merged.compactText
        }
        content.metadata = try contract("metadata", "Metadata", inherited: latest?.metadata)
        content.ruleSet = try contract("ruleSet", "RuleSet", inherited: latest?.ruleSet)
        // Quoting can double a text.
        try Self.checkSize(content.byteCount / 2, operation.limits)
        (self.content, self.parsed, guid) = (content, parsed, try SchemaGUID(of: content))
    }

    private static func checkSize(_ bytes: Int, _ limits: RegistryLimits) throws {
        guard bytes > limits.schemaBytesMax else { return }
        throw RegistryError(.tooLarge, "The schema exceeds limits.schema-registry.schema-bytes-max, which is \(limits.schemaBytesMax)")
    }

    /// Clients send 0 or -1 for none.
    private static func number(_ name: String, in body: JSONValue) throws -> Int32? {
        guard let given = body.given(name) else { return nil }
        guard let number = given.int32 else { throw RegistryError(.badRequest, "\(name) must be a 32-bit integer") }
        return number > 0 ? number : nil
    }

    /// Replaces version -1 with the latest, so that the schema keeps its meaning.
    private static func references(in body: JSONValue, of subject: Subject, _ operation: RegistryOperation, withDeleted: Bool) throws
        -> [SchemaReference]
    {
        let (listed, countMax) = (try SchemaReference.list(body.given("references"), in: subject.context), SchemaLimits().importsMax)
        guard listed.count <= countMax else { throw RegistryError(.tooLarge, "A schema may have \(countMax) references") }
        return try listed.map { reference in
            var (reference, wanted) = (reference, reference.target.number)
            try operation.access.require(.read, on: reference.target.subject)
            let versions = operation.image.versions(of: reference.target.subject, withDeleted: withDeleted)
            if wanted == -1 { wanted = versions.last { !$0.isDeleted }?.number ?? wanted }
            guard versions.contains(where: { $0.number == wanted }) else { throw reference.unresolved }
            reference.target.number = wanted
            return reference
        }
    }

    /// The newest of the versions that is this schema. Without metadata and rules of its own, it matches whatever a version has.
    func match(among versions: [SubjectVersion]) throws -> SubjectVersion? {
        if let same = versions.last(where: { $0.schema.guid == guid && $0.schema.content.hasSameDefinition(as: content) }) { return same }
        let candidates = versions.filter { version in
            let other = version.schema.content
            return other.type == content.type && (!hasOwnContract || other.metadata == content.metadata && other.ruleSet == content.ruleSet)
        }
        if let same = candidates.last(where: { $0.schema.content.hasSameDefinition(as: content) }) { return same }
        let deadline = CheckDeadline(operation)
        return try candidates.suffix(Self.respellingsMax).last { version in
            try deadline.check()
            return try isRespelling(of: version.schema)
        }
    }

    private func isRespelling(of stored: StoredSchema) throws -> Bool {
        let theirs = stored.content.references
        // An Avro serializer sends its class's schema, which has the referenced types inline.
        if content.type == .avro, content.references.isEmpty, !theirs.isEmpty {
            return try operation.parser.parsed(stored, in: operation.image).text(format: "resolved").hasSameBytes(as: parsed.canonicalText)
        }
        guard stored.isVerbatim || normalizes && !operation.request.isWrite, Set(theirs) == Set(content.references) else { return false }
        let other = try operation.parser.parsed(stored, in: operation.image)
        return (normalizes ? try other.normalizedText() : other.canonicalText).quoted.hasSameBytes(as: content.quotedText)
    }
}

/// Bounds the time of comparing one schema with many versions. Each comparison has its own limit.
struct CheckDeadline {
    private let clock: any Clock
    private let end: Instant

    init(_ operation: RegistryOperation) { (clock, end) = (operation.clock, operation.clock.now + operation.limits.checkMax) }

    func check() throws {
        guard clock.now > end else { return }
        throw RegistryError(
            .tooLarge, "Comparing the schema with the subject's versions exceeds limits.schema-registry.check-max-ms: delete old versions")
    }
}
