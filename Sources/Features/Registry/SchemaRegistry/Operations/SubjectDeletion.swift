import HashTreeCollections
import RecordFormats

/// Decides soft and permanent deletions.
struct SubjectDeletion {
    private let operation: RegistryOperation
    private let subject: Subject
    private let versions: [SubjectVersion]
    private let isPermanent: Bool
    private var image: RegistryImage { operation.image }

    init(_ operation: RegistryOperation, _ subject: Subject) throws {
        self.operation = operation
        self.subject = subject
        isPermanent = operation.request.flag("permanent")
        versions = operation.image.versions(of: subject, withDeleted: true)
        guard !versions.isEmpty else { throw RegistryError.missing(subject) }
    }

    func deleteAll() throws -> RegistryOperation.Change {
        let live = versions.filter { !$0.isDeleted }
        try requireOrder(isSoftDeleted: live.isEmpty, "Subject '\(subject)'", .subjectSoftDeleted, .subjectNotSoftDeleted)
        try operation.requireWritable(subject)
        let doomed = isPermanent ? versions : live
        try requireUnreferenced(doomed)
        let records = isPermanent ? removal(of: doomed) : [.subjectDeletion(subject, through: versions.last?.number)]
        return RegistryOperation.Change(records: records, body: doomed.map { "\($0.number)" }.jsonArray)
    }

    /// - Parameter number: nil for the latest.
    func delete(_ number: Int32?) throws -> RegistryOperation.Change {
        var version = try image.version(number ?? (isPermanent ? versions.last?.number : nil), of: subject, withDeleted: true)
        if number == nil, !isPermanent, version.isDeleted { throw RegistryError.missing(version: -1) }
        let name = "Subject '\(subject)' Version \(version.number)"
        try requireOrder(isSoftDeleted: version.isDeleted, name, .versionSoftDeleted, .versionNotSoftDeleted)
        try operation.requireWritable(subject)
        try requireUnreferenced([version])
        version.isDeleted = true
        let records = isPermanent ? removal(of: [version]) : [.version(key(version), version)]
        return RegistryOperation.Change(records: records, body: "\(version.number)")
    }

    private func key(_ version: SubjectVersion) -> VersionKey { VersionKey(subject: subject, number: version.number) }

    private func requireOrder(isSoftDeleted: Bool, _ name: String, _ again: RegistryResponse.Code, _ early: RegistryResponse.Code) throws {
        guard isSoftDeleted != isPermanent else { return }
        if isPermanent { throw RegistryError(early, "\(name) was not deleted first before being permanently deleted") }
        throw RegistryError(again, "\(name) was soft deleted. Set permanent=true to delete permanently")
    }

    /// A soft-deleted schema still decodes records, so what it references cannot be deleted permanently.
    private func requireUnreferenced(_ doomed: [SubjectVersion]) throws {
        let keys = Set(doomed.map(key))
        for version in doomed {
            let users = (image.referrers[key(version)] ?? []).filter {
                !keys.contains($0) && (isPermanent || image[$0]?.isDeleted == false)
            }
            guard let user = users.min() else { continue }
            let name = operation.access.shows(user.subject) ? "version \(user.number) of '\(user.subject)'" : "another subject"
            let target = "{magic=1,keytype=SCHEMA,subject=\(subject),version=\(version.number)}"
            throw RegistryError(
                .referenced,
                "One or more references exist to the schema \(target). First delete \(name)\(isPermanent ? " permanently" : "")"
            )
        }
    }

    /// An id is retired before its last version goes, so that it stays taken after compaction.
    private func removal(of doomed: [SubjectVersion]) -> [RegistryRecord] {
        let keys = Set(doomed.map(key))
        var records: [RegistryRecord] = []
        for version in doomed {
            let id = ContextID(context: subject.context, id: version.schema.id)
            if image.schemas[id]?.uses.allSatisfy(keys.contains) == true { records.append(.retirement(id, version.schema.contentGUID)) }
            records.append(.version(key(version), nil))
        }
        guard doomed.count == versions.count else { return records }
        // A subject's settings end when its last version is deleted permanently.
        records.append(.subjectDeletion(subject, through: nil))
        if image.configs[subject] != nil { records.append(.config(subject, nil)) }
        if image.modes[subject] != nil { records.append(.mode(subject, nil)) }
        return records
    }
}
