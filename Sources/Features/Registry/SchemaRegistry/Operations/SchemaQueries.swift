import HashTreeCollections
import KafkaProtocol

/// The reads by id and by GUID.
struct SchemaQueries {
    /// An event loop checks the ACLs of at most this many subjects of a schema.
    private static let quickUsesMax = 64

    private let operation: RegistryOperation
    private var request: RegistryRequest { operation.request }
    private var image: RegistryImage { operation.image }

    init(_ operation: RegistryOperation) { self.operation = operation }

    /// The requested schema, if the client may read it and a newer image would return the same.
    func certainSchema() throws -> StoredSchema? {
        guard !request.flag("fetchMaxId") else { return nil }
        let entry: RegistryImage.Entry?
        switch request.route {
        case .schema(let id, .whole):
            let subject = try hint()
            guard let found = image.schemas[ContextID(context: subject.context, id: id)] else { return nil }
            if !subject.isContext { return has(id, subject) && operation.access.has(.read, on: subject) ? found.schema : nil }
            entry = found
        case .guid(let guid, listsIDs: false): entry = entries(of: guid).first?.entry
        default: entry = nil
        }
        guard let entry, entry.uses.prefix(Self.quickUsesMax).contains(where: { operation.access.has(.read, on: $0.subject) }) else {
            return nil
        }
        return entry.schema
    }

    func schema(_ id: Int32, _ part: RegistryRoute.SchemaPart) throws -> String {
        let context = context(of: id, for: try hint())
        guard let entry = image.schemas[ContextID(context: context, id: id)] else {
            throw RegistryError(.noSchema, "Schema \(id) not found")
        }
        try operation.access.requireRead(ofAny: entry.uses)
        var uses: [VersionKey] {
            entry.uses.filter { operation.access.shows($0.subject) && request.lists(deleted: image[$0]?.isDeleted == true) }.sorted()
        }
        switch part {
        case .whole: return try json(entry.schema, maxID: request.flag("fetchMaxId") ? image.lastIDs[context] : nil)
        case .schema: return try operation.content(of: entry.schema).text()
        case .subjects: return try request.page(Set(uses.map(\.subject)).sorted()).map(\.quoted).jsonArray
        case .versions: return try request.page(uses).map { #"{"subject":\#($0.subject.quoted),"version":\#($0.number)}"# }.jsonArray
        }
    }

    func schema(_ guid: SchemaGUID, listsIDs: Bool) throws -> String {
        let all = entries(of: guid)
        try operation.access.requireRead(ofAny: all.flatMap(\.entry.uses))
        let shown = all.filter { $0.entry.uses.contains { operation.access.shows($0.subject, for: .read) } }
        guard let first = shown.first else { throw RegistryError(.noSchema, "Schema \(guid) not found") }
        return listsIDs ? shown.map { #"{"context":\#($0.id.context.quoted),"id":\#($0.id.id)}"# }.jsonArray : try json(first.entry.schema)
    }

    /// A deserializer does not know in which context a record's schema is. The one in which its subject has that id is meant.
    private func context(of id: Int32, for subject: Subject) -> String {
        let searched = subject.context == Subject.defaultContext && !subject.isContext ? image.contexts : []
        return searched.first { has(id, Subject(subject.name.text, in: $0)) } ?? subject.context
    }

    private func hint() throws -> Subject { try image.target(of: Subject(parsing: request["subject"] ?? "", in: request.context)) }

    private func has(_ id: Int32, _ subject: Subject) -> Bool { image.subjects[subject]?.contains { $0.schema.id == id } ?? false }

    private func entries(of guid: SchemaGUID) -> [(id: ContextID, entry: RegistryImage.Entry)] {
        (image.ids[guid] ?? []).sorted().compactMap { id in image.schemas[id].map { (id, $0) } }
    }

    func json(_ schema: StoredSchema, maxID: Int32? = nil) throws -> String {
        let maximum = maxID.map { #""maxId":\#($0),"# } ?? ""
        return #"{\#(try use(of: schema))"guid":"\#(schema.guid)",\#(maximum)\#(try operation.content(of: schema).members)}"#
    }

    /// The members that name the version in which the request's subject has the schema; empty if there is none.
    private func use(of schema: StoredSchema) throws -> String {
        guard case .schema = request.route else { return "" }
        let named = try hint()
        guard !named.isContext else { return "" }
        let subject = has(schema.id, named) ? named : Subject(named.name.text, in: context(of: schema.id, for: named))
        let versions = image.subjects[subject] ?? []
        let found = versions.last { $0.schema.id == schema.id && !$0.isDeleted } ?? versions.last { $0.schema.id == schema.id }
        guard let found, operation.access.shows(subject) else { return "" }
        return #""subject":\#(subject.quoted),"version":\#(found.number),"id":\#(schema.id),"#
    }
}
