import RecordFormats
import TextCoding

/// Copies the subjects of one registry to another, with their ids, version numbers, soft deletions and settings. It only reads the source.
/// A repetition copies what is new, and completes a run that was interrupted.
package final class RegistryImport {
    package struct Report: Encodable {
        package var subjects = 0
        package var imported = 0
        package var unchanged = 0
        package var deleted = 0
        /// What the target has rejected. Everything else was copied.
        package var problems: [String] = []
        /// Where the registries differ afterwards.
        package var differences: [String] = []
    }

    private struct Key: Hashable {
        var subject: String
        var number: Int
    }

    private static let importMode = "IMPORT"

    private let source: RegistryClient
    private let target: RegistryClient
    private let names: ImportedNames
    private var report = Report()
    private var liveVersions: [String: [Int]] = [:]
    /// Whether the target has each version that was examined.
    private var outcomes: [Key: Bool] = [:]
    /// The versions that the target has, each after those that it references.
    private var copied: [Key] = []
    /// The source's contexts whose highest id has been read.
    private var seenContexts: Set<String> = []
    private var reservations: [(subject: String, id: Int, highest: Int)] = []
    /// The target's subjects that are in IMPORT mode for this run, with the mode of their own that they get afterwards.
    private var unlocked: [String: String?] = [:]

    package init(from source: RegistryClient, to target: RegistryClient, context: String?) {
        self.source = source
        self.target = target
        names = ImportedNames(prefix: context.map { ":.\($0.trimmingPrefix(".")):" } ?? "")
    }

    /// - Parameter progress: receives the number of subjects that are done, and their total.
    package func run(progress: (Int, Int) -> Void) async throws -> Report {
        do {
            try await copyAll(progress: progress)
            try await restoreModes()
            report.differences = try await RegistryComparison(source: source, target: target, names: names).differences()
        } catch let failure {
            do { try await restoreModes() } catch {
                throw FormatError("\(failure). \(unlocked.count) subjects may still be in IMPORT mode: run the import again")
            }
            throw FormatError("\(failure). Versions imported before the error: \(report.imported)")
        }
        return report
    }

    private func copyAll(progress: (Int, Int) -> Void) async throws {
        let subjects = try await source.subjects(withDeleted: true)
        report.subjects = subjects.count
        for (index, subject) in subjects.enumerated() {
            for number in try await source.versions(of: subject, withDeleted: true) {
                _ = try await copy(Key(subject: subject, number: number))
            }
            progress(index + 1, subjects.count)
        }
        try await checkReservations()
        // A version can be deleted only after those that reference it.
        for key in copied.reversed() where try await !live(key.subject).contains(key.number) {
            let subject = renamed(key.subject)
            guard try await target.versions(of: subject).contains(key.number) else { continue }
            try await unlock(subject)
            if try await attempt("DELETE", "\(RegistryClient.path("subjects", subject))/versions/\(key.number)", about: key) {
                report.deleted += 1
            }
        }
        // A subject of which no version could be copied may be somebody else's.
        let own = Set(copied.map(\.subject))
        let contexts = Set(own.map(RecordSchema.context))
        for scope in names.scopes(of: own) where report.problems.isEmpty || contexts.contains(scope) {
            try await copyConfig(of: scope, isSubject: false)
        }
        for subject in subjects where own.contains(subject) {
            try await copyConfig(of: subject, isSubject: true)
            try await copyMode(of: subject)
        }
        for alias in try await source.aliases() where !own.contains(alias) { try await copyAlias(alias) }
    }

    private func renamed(_ subject: String) -> String { names.renamed(subject) }

    /// It is read after the list of all versions, so a version that is registered in between is not taken for a deleted one.
    private func live(_ subject: String) async throws -> [Int] {
        if liveVersions[subject] == nil { liveVersions[subject] = try await source.versions(of: subject) }
        return liveVersions[subject] ?? []
    }

    /// - Returns: false if the target rejects the request for its content.
    private func attempt(_ method: String, _ path: String, _ body: JSONValue? = nil, about key: Key?) async throws -> Bool {
        do {
            try await target.send(method, path, body)
            return true
        } catch let error as RegistryClient.Rejection where [409, 413, 422].contains(error.status) {
            report.problems.append("\(key.map { "\($0.subject), version \($0.number)" } ?? path): \(error)")
            return false
        }
    }

    // MARK: - Versions

    private func copy(_ key: Key) async throws -> Bool {
        if let outcome = outcomes[key] { return outcome }
        outcomes[key] = false
        do {
            return try await copyWithReferences(key)
        } catch let error as RegistryClient.Rejection where error.status == 422 {
            // A schema that the source cannot read, or a name that the target rejects, would stop every repetition at the same place.
            report.problems.append("\(key.subject), version \(key.number): \(error)")
            return false
        }
    }

    private func copyWithReferences(_ key: Key) async throws -> Bool {
        let path = "\(RegistryClient.path("subjects", key.subject))/versions/\(key.number)?deleted=true"
        guard let json = try await source.find(path) else {
            report.problems.append("\(key.subject), version \(key.number): the source does not have it")
            return false
        }
        let version = try RegisteredVersion(json, of: key.subject)
        var references: [JSONValue] = []
        for (reference, written) in zip(version.references, json["references"]?.items ?? []) {
            let number = reference.version == -1 ? try await source.versions(of: reference.subject).last ?? -1 : reference.version
            guard try await copy(Key(subject: reference.subject, number: number)) else {
                report.problems.append("\(key.subject), version \(key.number): its reference \(reference.name) was not imported")
                return false
            }
            // The spelling of the subject is part of the GUID, so it changes only if it must.
            let moves = !names.prefix.isEmpty && written["subject"]?.string?.hasPrefix(":.:") == true
            let subject = moves ? .string(renamed(reference.subject)) : written["subject"]
            references.append(JSONValue(members: ["name": written["name"], "subject": subject, "version": .literal(String(number))]))
        }
        guard try await register(version, references: references) else { return false }
        outcomes[key] = true
        copied.append(key)
        if seenContexts.insert(RecordSchema.context(of: key.subject)).inserted { try await reserveIDs(inContextOf: version) }
        return true
    }

    /// Old records may carry ids that the source has deleted permanently. A registry reports its highest id only along with a schema.
    private func reserveIDs(inContextOf version: RegisteredVersion) async throws {
        let subject = renamed(version.subject)
        guard let wanted = try await highestID(in: source, beside: version.id, of: version.subject) else { return }
        if let current = try await highestID(in: target, beside: version.id, of: subject), current >= wanted { return }
        try await unlock(subject)
        let body = JSONValue(members: ["mode": .string(Self.importMode), "maxId": .literal(String(wanted))])
        try await target.send("PUT", RegistryClient.path("mode", subject) + "?force=true", body)
        reservations.append((subject: subject, id: version.id, highest: wanted))
    }

    /// Other registries ignore a reservation. That does no harm if the highest id has been imported since.
    private func checkReservations() async throws {
        for (subject, id, highest) in reservations {
            guard let current = try await highestID(in: target, beside: id, of: subject), current < highest else { continue }
            report.problems.append(
                "\(subject): the source has used ids up to \(highest) in this context, but the target may reuse those above \(current). "
                    + "Register a new schema in the source, and import again")
        }
    }

    private func highestID(in registry: RegistryClient, beside id: Int, of subject: String) async throws -> Int? {
        try await registry.find("/schemas/ids/\(id)?fetchMaxId=true&subject=\(PercentEncoding.encode(subject))")?["maxId"]?.integer
    }

    private func register(_ version: RegisteredVersion, references: [JSONValue]) async throws -> Bool {
        func body(_ json: JSONValue, _ references: [JSONValue]) -> JSONValue {
            JSONValue(members: [
                "id": json["id"], "version": json["version"], "schemaType": json["schemaType"] ?? .string(SchemaType.avro.rawValue),
                "schema": json["schema"], "references": .array(references), "metadata": json["metadata"], "ruleSet": json["ruleSet"],
            ]).sortedByKey
        }
        let subject = renamed(version.subject)
        let wanted = body(version.json, references)
        let path = "\(RegistryClient.path("subjects", subject))/versions"
        var existing = try await target.find("\(path)/\(version.number)?deleted=true")
        // For an unqualified subject, a registry also searches the other contexts.
        if !subject.hasPrefix(":."), existing?["subject"]?.string?.hasPrefix(":.") == true { existing = nil }
        if existing.map({ body($0, $0["references"]?.items ?? []) }) != wanted {
            try await unlock(subject)
            let guid = version.json["guid"].map { [JSONValue.Member(name: "guid", value: $0)] } ?? []
            let request = JSONValue.object((wanted.members ?? []) + guid)
            guard try await attempt("POST", path, request, about: Key(subject: version.subject, number: version.number)) else {
                return false
            }
        }
        if existing == nil { report.imported += 1 } else { report.unchanged += 1 }
        return true
    }

    // MARK: - Settings

    private func copyConfig(of scope: String, isSubject: Bool) async throws {
        let path = RegistryClient.path("config", renamed(scope))
        guard let members = try await source.find(RegistryClient.path("config", scope))?.members else { return }
        let current = try await target.find(path)
        let changed = members.filter { !$0.value.isNull && current?[$0.name]?.sortedByKey != $0.value.sortedByKey }
        guard !changed.isEmpty else { return }
        if isSubject { try await unlock(renamed(scope)) }
        let body = members.map { JSONValue.Member(name: $0.name == "compatibilityLevel" ? "compatibility" : $0.name, value: $0.value) }
        _ = try await attempt("PUT", path, .object(body), about: nil)
    }

    /// An alias would hide the versions of a subject that the target has under its name.
    private func copyAlias(_ alias: String) async throws {
        let isAlias = try await target.find(RegistryClient.path("config", renamed(alias)))?["alias"]?.string?.isEmpty == false
        if !isAlias, try await !target.versions(of: renamed(alias)).isEmpty {
            report.problems.append("\(renamed(alias)): it is an alias in the source, but has versions here")
            return
        }
        try await copyConfig(of: alias, isSubject: true)
        try await copyMode(of: alias)
    }

    private func copyMode(of subject: String) async throws {
        let (wanted, current) = try await (source.modeToCopy(of: subject), target.ownMode(of: renamed(subject)))
        guard current == Self.importMode || wanted != nil && wanted != current else { return }
        try await unlock(renamed(subject))
        if let wanted { unlocked[renamed(subject)] = wanted }
    }

    private func setMode(_ mode: String, of subject: String) async throws {
        try await target.send("PUT", RegistryClient.path("mode", subject) + "?force=true", JSONValue(members: ["mode": .string(mode)]))
    }

    private func unlock(_ subject: String) async throws {
        guard !unlocked.keys.contains(subject) else { return }
        let current = try await target.ownMode(of: subject)
        try await setMode(Self.importMode, of: subject)
        unlocked.updateValue(current == Self.importMode ? nil : current, forKey: subject)
    }

    private func restoreModes() async throws {
        for (subject, mode) in unlocked.sorted(by: { $0.key < $1.key }) {
            if let mode {
                try await setMode(mode, of: subject)
            } else if try await target.ownMode(of: subject) != nil {
                try await target.send("DELETE", RegistryClient.path("mode", subject))
            }
            unlocked.removeValue(forKey: subject)
        }
    }
}
