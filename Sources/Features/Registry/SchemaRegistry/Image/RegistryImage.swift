import Environment
import HashTreeCollections
import KafkaProtocol
import RecordFormats

/// The state that results from the registry's topic. Only ``replay(_:)`` changes it. Copies share structure, so each request keeps one.
package struct RegistryImage: Sendable {
    struct Entry: Sendable {
        var schema: StoredSchema
        /// Never empty. It includes soft-deleted versions.
        var uses: [VersionKey]
    }

    /// The memory that a version or a setting takes beside its texts.
    static let entryBytes = 640
    private static let retiredBytes = 192

    /// The versions are sorted, and never empty.
    private(set) var subjects = TreeDictionary<Subject, [SubjectVersion]>()
    private(set) var schemas = TreeDictionary<ContextID, Entry>()
    /// Also the retired ids.
    private(set) var ids = TreeDictionary<SchemaGUID, [ContextID]>()
    /// What the ids of permanently deleted schemas have meant.
    private(set) var retired = TreeDictionary<ContextID, SchemaGUID>()
    private(set) var referrers = TreeDictionary<VersionKey, [VersionKey]>()
    private(set) var configs = TreeDictionary<Subject, JSONValue>()
    private(set) var modes = TreeDictionary<Subject, RegistryMode>()
    /// The highest id that each context has ever had.
    private(set) var lastIDs: [String: Int32] = [:]
    /// Nil until a leader has written.
    package private(set) var marker: LeaderMarker?
    /// An estimate of the memory.
    package private(set) var byteCount = 0

    package init() {}

    package var schemaCount: Int { schemas.count }
    /// The contexts that have ever had a schema, and their limit.
    package var contextUsage: (used: Int, max: Int) { (lastIDs.count, SchemaRegistration.contextsMax) }
    var contexts: [String] { Set(lastIDs.keys).union([Subject.defaultContext]).sorted() }

    func versions(of subject: Subject, withDeleted: Bool = false) -> [SubjectVersion] {
        let all = subjects[subject] ?? []
        return withDeleted ? all : all.filter { !$0.isDeleted }
    }

    subscript(key: VersionKey) -> SubjectVersion? { subjects[key.subject]?.last { $0.number == key.number } }

    func setting(_ name: String, of subject: Subject) -> JSONValue? {
        subject.scopes.lazy.compactMap { self.configs[$0]?[name] }.first
    }

    func mode(of subject: Subject) -> RegistryMode {
        if (subject.scopes + [.defaults]).contains(where: { modes[$0] == .readOnlyOverride }) { return .readOnlyOverride }
        return subject.scopes.lazy.compactMap { self.modes[$0] }.first ?? .readWrite
    }

    // MARK: - Replay

    /// Compaction removes superseded records, so no record relies on an earlier one.
    mutating func replay(_ record: RegistryRecord) {
        switch record {
        case .version(let key, let version):
            remove(key)
            if let version { add(version, as: key) }
        case .subjectDeletion(let subject, let last):
            guard let last, var versions = subjects[subject] else { return }
            for index in versions.indices where versions[index].number <= last { versions[index].isDeleted = true }
            subjects[subject] = versions
        case .config(let subject, let config):
            byteCount += Self.bytes(of: config, subject) - Self.bytes(of: configs[subject], subject)
            configs[subject] = config
        case .mode(let subject, let mode):
            byteCount += ((mode == nil ? 0 : 1) - (modes[subject] == nil ? 0 : 1)) * Self.bytes(of: subject)
            modes[subject] = mode
        case .retirement(let id, let guid):
            if retired.updateValue(guid, forKey: id) == nil { byteCount += Self.retiredBytes }
            index(id, as: guid)
        case .reservation(let id): lastIDs[id.context] = max(lastIDs[id.context] ?? 0, id.id)
        case .marker(let marker): self.marker = marker
        }
        invariant(subjects.isEmpty == schemas.isEmpty, "a schema must exist exactly as long as a version uses it")
    }

    private static func bytes(of subject: Subject) -> Int { entryBytes + subject.name.text.utf8.count + subject.context.utf8.count }

    /// Parsed JSON takes many times the size of its text.
    private static func bytes(of config: JSONValue?, _ subject: Subject) -> Int {
        config.map { bytes(of: subject) + 16 * $0.compactText.utf8.count } ?? 0
    }

    private mutating func index(_ id: ContextID, as guid: SchemaGUID) {
        func add(to known: inout [ContextID]) { if !known.contains(id) { known.append(id) } }
        add(to: &ids[guid, default: []])
        lastIDs[id.context] = max(lastIDs[id.context] ?? 0, id.id)
    }

    private mutating func add(_ version: SubjectVersion, as key: VersionKey) {
        var version = version
        let id = ContextID(context: key.subject.context, id: version.schema.id)
        if let known = schemas[id]?.schema {
            version.schema = known
            schemas[id]?.uses.append(key)
        } else {
            schemas[id] = Entry(schema: version.schema, uses: [key])
            index(id, as: version.schema.guid)
            if version.schema.contentGUID != version.schema.guid { index(id, as: version.schema.contentGUID) }
            byteCount += version.schema.content.byteCount
        }
        func insert(into versions: inout [SubjectVersion]) {
            let position = versions.lastIndex { $0.number < key.number }.map { $0 + 1 } ?? 0
            versions.insert(version, at: position)
        }
        insert(into: &subjects[key.subject, default: []])
        for reference in version.schema.content.references { referrers[reference.target, default: []].append(key) }
        byteCount += Self.bytes(of: key.subject)
    }

    private mutating func remove(_ key: VersionKey) {
        guard let last = subjects[key.subject]?.last, last.number >= key.number, let schema = self[key]?.schema else { return }
        subjects[key.subject]?.removeAll { $0.number == key.number }
        if subjects[key.subject]?.isEmpty == true { subjects[key.subject] = nil }
        for target in schema.content.references.map(\.target) {
            referrers[target]?.removeAll { $0 == key }
            if referrers[target]?.isEmpty == true { referrers[target] = nil }
        }
        byteCount -= Self.bytes(of: key.subject)
        let id = ContextID(context: key.subject.context, id: schema.id)
        schemas[id]?.uses.removeAll { $0 == key }
        guard schemas[id]?.uses.isEmpty == true else { return }
        schemas[id] = nil
        byteCount -= schema.content.byteCount
    }
}

enum RegistryMode: String, CaseIterable, Sendable {
    case readWrite = "READWRITE"
    case readOnly = "READONLY"
    /// Read-only, whatever the modes of the subjects in its scope are.
    case readOnlyOverride = "READONLY_OVERRIDE"
    case importing = "IMPORT"
}
