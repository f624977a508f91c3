import Environment
import KafkaProtocol
import RecordFormats

/// The schema in a request's body, parsed, and in the form in which it would be stored.
struct SubmittedSchema {
    private(set) var content: SchemaContent
    private(set) var guid: SchemaGUID
    let parsed: ParsedSchema
    let id: Int32?
    let version: Int32?
    /// Why it may be looked up or copied from another registry, but not be registered anew.
    private(set) var defect: (any Error)?
    private let operation: RegistryOperation
    private let subject: Subject
    private let normalizes: Bool
    private let hasOwnContract: Bool
    /// The request's own metadata and rules, if a version with only those is preferred to one that also has the inherited ones.
    private let sentContract: ContractMerge?
    /// The version that the request's own metadata names.
    private let claimedVersion: Int?

    /// - Parameter isImport: keeps everything as it is, so that the GUID stays the same.
    init(_ operation: RegistryOperation, _ subject: Subject, isImport: Bool = false) throws {
        let body = try operation.request.json()
        let image = operation.image
        self.operation = operation
        self.subject = subject
        id = try Self.number("id", in: body)
        version = try Self.number("version", in: body)
        hasOwnContract = body.given("metadata") != nil || body.given("ruleSet") != nil
        claimedVersion = body["metadata"]?["properties"]?[SchemaContent.versionProperty].flatMap { $0.integer ?? Int($0.string ?? "") }
        normalizes = !isImport && (operation.request.flag("normalize") || image.setting("normalize", of: subject)?.boolean == true)
        let validates = !isImport && image.setting("validateNewSchemas", of: subject)?.boolean != false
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
            parsed = try ParsedSchema(type: content.type, text: text, imports: imports, strict: validates)
        } catch {
            if error.isOverLimit { throw error }
            parsed = try ParsedSchema(type: content.type, text: text, imports: imports, strict: false)
            defect = error
        }
        if let lostTags = try Self.tagDefect(in: body, after: latest) { defect = lostTags }
        if validates || normalizes, defect == nil { defect = Self.defaultsDefect(of: parsed, normalizes: normalizes) }
        if validates, defect == nil, let unsupported = parsed.unsupportedPart {
            defect = FormatError("\(unsupported), or set validateNewSchemas to false in the subject's configuration")
        }
        if !isImport { content.quotedText = (normalizes ? try parsed.normalizedText() : parsed.canonicalText).quoted }
        if normalizes { content.references.sort { ($0.name, $0.target) < ($1.name, $1.target) } }

        let contract = try ContractMerge(body, settings: { isImport ? nil : image.setting($0, of: subject) }, latest: latest)
        content.metadata = contract.metadata
        content.ruleSet = contract.ruleSet
        defect = defect ?? contract.defect
        sentContract = try Self.sentContract(in: body, unlike: contract, isWrite: operation.request.isWrite)
        // Quoting can double a text.
        try Self.checkSize(content.byteCount / 2, operation.limits)
        self.content = content
        self.parsed = parsed
        guid = try SchemaGUID(of: content)
    }

    /// A producer applies only the rules that it sends, but consumers apply those of the id that it gets. As in Confluent's registry, a
    /// registration cannot escape the subject's defaults and overrides in this way.
    private static func sentContract(in body: JSONValue, unlike merged: ContractMerge, isWrite: Bool) throws -> ContractMerge? {
        guard body["schema"]?.string?.isEmpty == false, !(isWrite && merged.usesSettings) else { return nil }
        let sent = try ContractMerge(body, settings: { _ in nil }, latest: nil)
        return sent.metadata == merged.metadata && sent.ruleSet == merged.ruleSet ? nil : sent
    }

    private static func defaultsDefect(of parsed: ParsedSchema, normalizes: Bool) -> (any Error)? {
        do {
            try parsed.checkDefaults()
            return nil
        } catch {
            if normalizes || error.isOverLimit { return error }
            return FormatError("\(error). Correct it, or set validateNewSchemas to false in the subject's configuration")
        }
    }

    /// Rules find the fields to encrypt by their tags, so a request that edits tags must not succeed without that.
    /// - Returns: an error if a new version would lose tags that it should inherit.
    private static func tagDefect(in body: JSONValue, after latest: SchemaContent?) throws -> (any Error)? {
        func refusal(_ name: String) -> RegistryError {
            RegistryError(.notPermitted, "\(name) is not supported: write the tags in the schema, or in metadata.tags")
        }
        for name in ["schemaTagsToAdd", "schemaTagsToRemove"] where body.given(name) ?? .array([]) != .array([]) { throw refusal(name) }
        guard body["propagateSchemaTags"]?.boolean == true, let text = latest?.quotedText else { return nil }
        let hasTags = ["confluent:tags", "confluent.field_meta", "confluent.message_meta"].contains { text.contains($0) }
        return hasTags ? refusal("propagateSchemaTags") : nil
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
        let listed = try SchemaReference.list(body.given("references"), in: subject.context)
        let countMax = SchemaLimits().importsMax
        guard listed.count <= countMax else { throw RegistryError(.tooLarge, "A schema may have \(countMax) references") }
        return try listed.map { reference in
            var reference = reference
            var wanted = reference.target.number
            try operation.access.require(.read, on: reference.target.subject)
            let versions = operation.image.versions(of: reference.target.subject, withDeleted: withDeleted)
            if wanted == -1 { wanted = versions.last { !$0.isDeleted }?.number ?? wanted }
            guard versions.contains(where: { $0.number == wanted }) else { throw reference.unresolved }
            reference.target.number = wanted
            return reference
        }
    }

    /// The form to store as a new version. Its metadata has the number if the request names a version, or if it had a number already.
    func numbered(_ number: Int32) throws -> SubmittedSchema {
        let isLatest = try operation.request.demandsLatestVersion()
        let earlier = try content.property(SchemaContent.versionProperty)
        guard version != nil || isLatest || earlier != nil else { return self }
        var result = self
        result.content.metadata = try content.numberedMetadata(number)
        result.guid = try SchemaGUID(of: result.content)
        return result
    }

    /// The version that is this schema: the one that its metadata names, or else the newest, preferably with the contract as sent.
    func match(among versions: [SubjectVersion]) throws -> SubjectVersion? {
        if let claimedVersion {
            if let same = try newestMatch(among: versions.filter({ Int($0.number) == claimedVersion })) { return same }
            // Naming the next version asks for a new one. Any other number must not, or each repetition would add a version.
            let last = Int(operation.image.versions(of: subject, withDeleted: true).last?.number ?? 0)
            if claimedVersion == last + 1 { return nil }
        }
        if let sentContract {
            let asSent = versions.filter { $0.schema.content.type == content.type && sentContract.isThat(of: $0.schema.content) }
            if let same = try sameDefinition(among: asSent, CheckBudget(operation)) { return same }
        }
        return try newestMatch(among: versions)
    }

    /// Without metadata and rules of its own, the schema matches whatever a version has.
    private func newestMatch(among versions: [SubjectVersion]) throws -> SubjectVersion? {
        if let same = versions.last(where: { $0.schema.contentGUID == guid && $0.schema.content.hasSameDefinition(as: content) }) {
            return same
        }
        let budget = CheckBudget(operation)
        let contract = try content.contract()
        let candidates = try versions.filter { (version: SubjectVersion) throws -> Bool in
            let other = version.schema.content
            guard other.type == content.type else { return false }
            guard hasOwnContract else { return true }
            try budget.check()
            return try budget.contract(of: other) == contract
        }
        return try sameDefinition(among: candidates, budget)
    }

    private func sameDefinition(among candidates: [SubjectVersion], _ budget: CheckBudget) throws -> SubjectVersion? {
        if let same = candidates.last(where: { $0.schema.content.hasSameDefinition(as: content) }) { return same }
        return try RespellingSearch(for: content, parsed: parsed, normalizes: normalizes, budget).find(among: candidates)
    }
}
