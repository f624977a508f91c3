import Environment
import HashTreeCollections
import KafkaProtocol
import RecordFormats

/// Decides a registration, and with it the schema's id.
struct SchemaRegistration {
    /// The next id is ahead of the clock. See ``LeaderMarker``.
    struct TooEarly: Error {}

    static let contextsMax = 1000

    private let operation: RegistryOperation
    private let subject: Subject
    private var image: RegistryImage { operation.image }

    init(_ operation: RegistryOperation, _ subject: Subject) {
        self.operation = operation
        self.subject = subject
    }

    func decide() throws -> RegistryOperation.Change {
        guard subject.context != Subject.global.context, !["*", "__GLOBAL", "__EMPTY"].contains(subject.name.text) else {
            throw RegistryError(.invalidSubject, "The subject '\(subject)' is reserved")
        }
        if image.mode(of: subject) == .importing {
            let schema = try SubmittedSchema(operation, subject, isImport: true)
            if let id = schema.id { return try importing(schema, as: id) }
        }
        let schema = try SubmittedSchema(operation, subject)
        let live = image.versions(of: subject)
        let candidates = try operation.request.demandsLatestVersion() ? Array(live.suffix(1)) : live
        // This works in every mode, because serializers register their schema whenever they start.
        if let known = try schema.match(among: candidates.filter { $0.number == schema.version ?? $0.number }) {
            if let id = schema.id, id != known.schema.id {
                throw RegistryError(.idMismatch, "Schema already registered with id \(known.schema.id) instead of input id \(id)")
            }
            return try change(known, isNew: false)
        }
        try operation.requireWritable(subject)
        guard image.mode(of: subject) == .readWrite else {
            throw RegistryError(.notPermitted, "Subject \(subject) is not in read-write mode: give an id, or end IMPORT mode")
        }
        guard schema.id == nil else { throw RegistryError(.notPermitted, "Subject \(subject) is not in import mode: omit the id") }
        if let defect = schema.defect { throw defect }
        let number = try nextVersion()
        guard schema.version ?? number == number else {
            throw RegistryError(.invalidSchema, "Version is not one more than previous version: the next of '\(subject)' is \(number)")
        }
        let check = CompatibilityCheck(operation, subject)
        let problems = try check.problems(of: schema, with: live)
        guard problems.isEmpty else {
            throw RegistryError(
                .incompatible,
                "Schema being registered is incompatible with an earlier schema for subject \"\(subject)\" (\(check.level.rawValue)): "
                    + problems.joined(separator: "\n"))
        }
        let numbered = try schema.numbered(number)
        let stored = StoredSchema(
            id: try id(for: numbered), guid: numbered.guid, contentGUID: numbered.guid, content: numbered.content, isImported: false)
        return try change(SubjectVersion(number: number, schema: image.schemas[place(stored.id)]?.schema ?? stored), isNew: true)
    }

    private func importing(_ schema: SubmittedSchema, as id: Int32) throws -> RegistryOperation.Change {
        let known = image.schemas[place(id)]?.schema
        let own = try [schema.guid, SchemaGUID(of: schema.content, by: .firstRelease)]
        guard own.contains(known?.contentGUID ?? image.retired[place(id)] ?? schema.guid) else {
            throw RegistryError(
                .notPermitted,
                "Overwrite new schema with id \(id) is not permitted. "
                    + "It belongs to another schema, even if that was deleted: import into a new context")
        }
        let guid = try givenGUID() ?? schema.guid
        for each in [guid, schema.guid] { try requireUnique(each, for: schema) }
        let existing = image.versions(of: subject, withDeleted: true).last { version in
            schema.version.map { $0 == version.number } ?? (version.schema.id == id && !version.isDeleted)
        }
        if let existing {
            guard existing.schema.id == id else {
                throw RegistryError(.notPermitted, "Version \(existing.number) of subject '\(subject)' has id \(existing.schema.id)")
            }
            return try change(existing, isNew: false)
        }
        // A version that comes with a GUID is stored elsewhere already, and records may need it.
        if let defect = schema.defect, try givenGUID() == nil { throw defect }
        let stored = known ?? StoredSchema(id: id, guid: guid, contentGUID: schema.guid, content: schema.content, isImported: true)
        return try change(SubjectVersion(number: schema.version ?? nextVersion(), schema: stored), isNew: true)
    }

    /// Records carry the GUID that the source of an import has issued, however it computed that.
    private func givenGUID() throws -> SchemaGUID? {
        guard let given = try operation.request.json().given("guid"), given.string != "" else { return nil }
        guard let guid = SchemaGUID(given.string ?? "") else { throw RegistryError(.badRequest, "guid must be a UUID") }
        return guid
    }

    private func place(_ id: Int32) -> ContextID { ContextID(context: subject.context, id: id) }

    private func nextVersion() throws -> Int32 {
        let last = image.subjects[subject]?.last?.number ?? 0
        guard last < .max else { throw RegistryError(.notPermitted, "Subject '\(subject)' has used up its version numbers") }
        return last + 1
    }

    /// MD5 collisions can be constructed, and a GUID does not cover the schema's type.
    private func requireUnique(_ guid: SchemaGUID, for schema: SubmittedSchema) throws {
        for id in image.ids[guid] ?? [] {
            guard let other = image.schemas[id]?.schema.content else { continue }
            let hasSameText = other.type == schema.content.type && other.quotedText.hasSameBytes(as: schema.content.quotedText)
            // A GUID that an import has chosen says nothing about the content.
            let hasSameContract = try guid == schema.guid || other.contract() == schema.content.contract()
            guard hasSameText, hasSameContract, id.context != subject.context || other.references == schema.content.references else {
                throw RegistryError(.invalidSchema, "Invalid schema: a different schema has the same GUID. Change its text slightly")
            }
        }
    }

    private func id(for schema: SubmittedSchema) throws -> Int32 {
        try requireUnique(schema.guid, for: schema)
        if let same = image.ids[schema.guid]?.filter({ $0.context == subject.context && image.schemas[$0] != nil }).min() { return same.id }
        let now = operation.clock.wallTime
        var next = max(Int64(image.lastIDs[subject.context] ?? 0) + 1, Int64(image.marker?.idFloor ?? 0))
        if operation.copies == .arriving { next = max(next, LeaderMarker.idAboveSource(in: subject.context, of: image, at: now)) }
        next = operation.copies.ownID(from: next)
        guard let id = Int32(exactly: next), id < .max else { throw RegistryError(.notPermitted, "The context has used up its ids") }
        if image.marker?.isEarly(id, at: now) == true { throw TooEarly() }
        return id
    }

    private func change(_ version: SubjectVersion, isNew: Bool) throws -> RegistryOperation.Change {
        let body = try operation.json(of: version, in: subject)
        guard isNew else { return RegistryOperation.Change(body: body) }
        guard image.subjects[subject]?.count ?? 0 < operation.limits.versionsMax else {
            throw RegistryError(
                .notPermitted, "Subject '\(subject)' has reached limits.schema-registry.versions-max: delete old versions permanently")
        }
        guard image.lastIDs[subject.context] != nil || image.lastIDs.count < Self.contextsMax else {
            throw RegistryError(.notPermitted, "The registry has reached its limit of \(Self.contextsMax) contexts")
        }
        try operation.requireRoom(for: version.schema.content.byteCount)
        return RegistryOperation.Change(records: [.version(VersionKey(subject: subject, number: version.number), version)], body: body)
    }
}
