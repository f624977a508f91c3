import Authorization
package import Environment
import HashTreeCollections
import KafkaProtocol
package import RecordFormats

/// One request, decided on one image. Except for ``immediateResponse()``, that may take long, and belongs on a worker thread.
package struct RegistryOperation: Sendable {
    /// A response, and the records that must be committed before it is sent.
    struct Change {
        var records: [RegistryRecord] = []
        /// Empty for status 204.
        var body: String
    }

    let request: RegistryRequest
    let access: RegistryAccess
    let image: RegistryImage
    let parser: ParsedSchemas
    let clock: any Clock
    /// For the ids of new schemas.
    var copies = CopiedRecords.none

    package init(_ request: RegistryRequest, access: RegistryAccess, image: RegistryImage, parser: ParsedSchemas, clock: any Clock) {
        self.request = request
        self.access = access
        self.image = image
        self.parser = parser
        self.clock = clock
    }

    var limits: RegistryLimits { parser.limits }

    /// The response, if it is cheap and an outdated image cannot make it wrong: an id never changes its schema.
    package func immediateResponse() -> RegistryResponse? {
        if case .constant(let body) = request.route { return RegistryResponse(body) }
        guard request["format"] == nil else { return nil }
        do {
            let queries = SchemaQueries(self)
            return try queries.certainSchema().map { RegistryResponse(try queries.json($0)) }
        } catch {
            return RegistryResponse(failure: error)
        }
    }

    /// Whether it is a look-up of a known id, which needs no leader. Converting the schema to a `format` still needs a worker thread.
    package var readsKnownSchema: Bool {
        guard case .success(let schema) = Result(catching: { try SchemaQueries(self).certainSchema() }) else { return false }
        return schema != nil
    }

    /// The response to a read. The image must be up to date, unless ``readsKnownSchema``.
    package func response(clusterID: String) -> RegistryResponse {
        do { return RegistryResponse(try decide(clusterID: clusterID).body) } catch { return RegistryResponse(failure: error) }
    }

    /// The response while the leader is unavailable: what is registered is still found, so serializers can start.
    /// - Returns: nil if the response depends on what this node may have missed.
    package func responseWithoutLeader() -> RegistryResponse? {
        switch request.route {
        case .schema(_, .whole), .schema(_, .schema), .guid(_, listsIDs: false), .version(_, _?, .whole), .version(_, _?, .schema), .lookUp,
            .register:
            guard case .success(false) = Result(catching: { try request.demandsLatestVersion() }) else { return nil }
            guard case .success(let change) = Result(catching: { try decide() }), change.records.isEmpty else { return nil }
            return RegistryResponse(change.body)
        default: return nil
        }
    }

    func decide(clusterID: String = "") throws -> Change {
        try request.authorizeWrite(access)
        let schemas = SchemaQueries(self)
        let subjects = SubjectQueries(self)
        let settings = SubjectSettings(self)
        let body: String
        switch request.route {
        case .constant(let text): body = text
        case .clusterID:
            body = #"{"scope":{"path":[],"clusters":{"kafka-cluster":\#(clusterID.quoted),"schema-registry-cluster":"schema-registry"}}}"#
        case .contexts: body = try subjects.contexts()
        case .subjects: body = try subjects.names()
        case .schemas: body = try subjects.schemas()
        case .schema(let id, let part): body = try schemas.schema(id, part)
        case .guid(let guid, let listsIDs): body = try schemas.schema(guid, listsIDs: listsIDs)
        case .versions(let subject): body = try subjects.versions(of: resolve(subject, for: .describe))
        case .version(let subject, let number, let part):
            let named = try resolve(subject, for: .read)
            body = try subjects.version(number, of: number == nil ? named : searchContexts(for: named), part)
        case .latestWithMetadata(let subject): body = try subjects.latestWithMetadata(of: resolve(subject, for: .read))
        case .lookUp(let subject): body = try subjects.lookUp(in: searchContexts(for: resolve(subject, for: .read, or: .write)))
        case .checkSubject(let subject): body = try CompatibilityCheck(self, resolve(subject, for: .read, or: .write)).verdict()
        case .checkVersion(let subject, let number):
            body = try CompatibilityCheck(self, resolve(subject, for: .read, or: .write)).verdict(against: number)
        case .config(let subject): body = try settings.config(of: subject)
        case .mode(let subject): body = try settings.mode(of: subject)
        case .register(let subject): return try SchemaRegistration(self, resolve(subject, for: .write)).decide()
        case .deleteSubject(let subject): return try SubjectDeletion(self, resolve(subject, for: .delete)).deleteAll()
        case .deleteVersion(let subject, let number): return try SubjectDeletion(self, resolve(subject, for: .delete)).delete(number)
        case .setConfig(let subject): return try settings.setConfig(of: subject)
        case .deleteConfig(let subject): return try settings.deleteConfig(of: subject)
        case .setMode(let subject): return try settings.setMode(of: subject)
        case .deleteMode(let subject): return try settings.deleteMode(of: subject)
        case .deleteContext(let context): return try deleteContext(context.context)
        }
        return Change(body: body)
    }

    /// A context is listed only while it has subjects, so there is nothing to remove. Its ids stay retired.
    private func deleteContext(_ context: String) throws -> Change {
        guard image.subjects.keys.contains(where: { $0.context == context }) else { return Change(body: "") }
        throw RegistryError(.contextNotEmpty, "The specified context '\(context)' is not empty: delete its subjects permanently first")
    }

    /// Follows an alias. The client needs the ACL on both subjects.
    private func resolve(_ named: Subject, for operation: AccessOperation, or other: AccessOperation? = nil) throws -> Subject {
        let target = try image.target(of: named)
        for subject in [named, target] {
            guard !subject.isContext else { throw RegistryError(.invalidSubject, "The subject '\(subject)' has no name") }
            if let other, access.has(other, on: subject) { continue }
            try access.require(operation, on: subject)
        }
        return target
    }

    /// A deserializer that has found an id in another context asks for its version and its references without naming that context.
    private func searchContexts(for subject: Subject) -> Subject {
        guard subject.context == Subject.defaultContext, image.versions(of: subject, withDeleted: true).isEmpty else { return subject }
        let others = image.contexts.map { Subject(subject.name.text, in: $0) }
        return others.first { !image.versions(of: $0, withDeleted: true).isEmpty && access.shows($0, for: .read) } ?? subject
    }

    func requireWritable(_ subject: Subject) throws {
        guard [.readOnly, .readOnlyOverride].contains(image.mode(of: subject)) else { return }
        throw RegistryError(.notPermitted, "\(subject.isContext ? "The registry" : "Subject \(subject)") is in read-only mode")
    }

    func requireRoom(for bytes: Int) throws {
        guard image.byteCount + bytes + RegistryImage.entryBytes > limits.bytesMax else { return }
        throw RegistryError(.notPermitted, "The registry is full: delete schemas permanently, or raise limits.schema-registry.bytes-max")
    }

    // MARK: - Responses

    /// Applies the parameters `format` and `referenceFormat`.
    func content(of schema: StoredSchema) throws -> SchemaContent {
        var content = schema.content
        if request["referenceFormat"]?.lowercased() == "qualified" {
            for (index, reference) in content.references.enumerated() where reference.target.subject.context != Subject.defaultContext {
                content.references[index].subjectText = reference.target.subject.description
            }
        }
        guard let format = request["format"] else { return content }
        if format.lowercased() == "resolved" { _ = try ParsedSchemas.imports(of: schema.content.references, in: image, access: access) }
        content.quotedText = try parser.parsed(schema, in: image).text(format: format.lowercased()).quoted
        return content
    }

    /// - Parameter more: further members, each with a comma after it.
    func json(of version: SubjectVersion, in subject: Subject, more: String = "") throws -> String {
        let schema = version.schema
        let deleted = version.isDeleted ? #""deleted":true,"# : ""
        let members = try more + content(of: schema).members
        return
            #"{"subject":\#(subject.quoted),"version":\#(version.number),"id":\#(schema.id),"guid":"\#(schema.guid)",\#(deleted)\#(members)}"#
    }
}

extension RegistryImage {
    /// The subject for which one is an alias, or else itself.
    func target(of subject: Subject) throws -> Subject {
        guard let alias = configs[subject]?["alias"]?.string, !alias.isEmpty else { return subject }
        return try Subject(parsing: alias, in: subject.context)
    }

    /// - Parameter number: nil for the latest.
    func version(_ number: Int32?, of subject: Subject, withDeleted: Bool) throws -> SubjectVersion {
        let all = versions(of: subject, withDeleted: withDeleted)
        guard let latest = all.last(where: { !$0.isDeleted }) ?? all.last else { throw RegistryError.missing(subject) }
        guard let number else { return latest }
        guard let found = all.last(where: { $0.number == number }) else { throw RegistryError.missing(version: number) }
        return found
    }
}
