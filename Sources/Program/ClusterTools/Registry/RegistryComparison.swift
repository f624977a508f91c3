import DisplayText
import RecordFormats
import TextCoding

/// Finds where a registry answers differently from the one that it was imported from. It only reads them.
struct RegistryComparison {
    private static let again = "Run the import again"
    private static let level = "compatibilityLevel"

    let source: RegistryClient
    let target: RegistryClient
    let names: ImportedNames

    /// Each difference, with its remedy.
    func differences() async throws -> [String] {
        let (subjects, aliases) = try await (source.subjects(withDeleted: true), source.aliases())
        let scopes = names.scopes(of: subjects)
        // The target's other contexts are not the import's business.
        let covered = Set(scopes.map(names.renamed))
        let known = Set((subjects + aliases).map(names.renamed))
        let own = try await Set(target.subjects() + target.aliases()).filter {
            covered.contains(RecordSchema.context(of: $0)) && !known.contains($0)
        }
        var found: [String] = []
        for scope in scopes { found += try await compareConfig(of: scope) }
        for subject in Set(subjects + aliases + own.map(names.original)).sorted() {
            do {
                // A read-only mode would block the other remedies, so it comes first.
                found += try await compareMode(of: subject)
                found += try await compareConfig(of: subject)
                // The versions of an alias are those of its target.
                if !aliases.contains(subject) { found += try await compareVersions(of: subject) }
            } catch let error as RegistryClient.Rejection where error.status == 422 {
                found.append("\(subject): it cannot be compared: \(error)")
            }
        }
        return found
    }

    // MARK: - Versions

    private func compareVersions(of subject: String) async throws -> [String] {
        let name = names.renamed(subject)
        // Deleting a version of an alias would delete its target's.
        if try await target.find(RegistryClient.path("config", name))?["alias"]?.string?.isEmpty == false { return [] }
        let (wanted, stored) = try await (source.versions(of: subject, withDeleted: true), target.versions(of: name, withDeleted: true))
        let (wantedLive, live) = try await (Set(source.versions(of: subject)), Set(target.versions(of: name)))
        let present = Set(stored)
        var found: [String] = []
        for number in Set(wanted).union(live).sorted() {
            let label = "\(name), version \(number)"
            let deletion = ShownName(name).command("martlet schemas delete", arguments: "\(number)")
            let erasure = ShownName(name).command("martlet schemas delete", arguments: "\(number)", options: "--permanent")
            if live.contains(number), !wantedLive.contains(number) {
                found.append("\(label): it is live here, but not in the source. If it was withdrawn, run `\(deletion)`")
            } else if !present.contains(number) {
                found.append("\(label): it is missing here. \(Self.again)")
            } else if wantedLive.contains(number), !live.contains(number) {
                found.append("\(label): it is live in the source, but soft-deleted here. Run `\(erasure)`, and import again")
            } else if let problem = try await compareIdentity(of: number, in: subject) {
                found.append("\(label): \(problem). Run `\(deletion)`, then the same with --permanent, and import again")
            }
        }
        return found
    }

    /// Records name their schema by its id or by its GUID.
    private func compareIdentity(of number: Int, in subject: String) async throws -> String? {
        let (wanted, actual) = try await (source.version(number, of: subject), target.version(number, of: names.renamed(subject)))
        guard wanted.id == actual.id else { return "its id is \(wanted.id) in the source, but \(actual.id) here" }
        guard let guid = wanted.json["guid"]?.string, guid != actual.json["guid"]?.string else { return nil }
        let ids = try await target.find("/schemas/guids/\(PercentEncoding.encode(guid))/ids")?.items ?? []
        if ids.contains(where: { $0["id"]?.integer == wanted.id }) { return nil }
        return "its GUID \(guid) is unknown here, in every version that has id \(wanted.id)"
    }

    // MARK: - Settings

    private func compareConfig(of scope: String) async throws -> [String] {
        func settings(_ json: JSONValue?) -> [String: String] {
            let members = (json?.members ?? []).filter { !$0.value.isNull && $0.value != .string("") }
            return Dictionary(members.map { ($0.name, $0.value.sortedByKey.compactText) }) { $1 }
        }
        let path = RegistryClient.path("config", names.renamed(scope))
        let config = try await source.find(RegistryClient.path("config", scope))
        // The defaults of a source that does not report them cannot be compared.
        if config == nil, scope.isEmpty || scope == ImportedNames.globalScope { return [] }
        let wanted = settings(config)
        var actual = settings(try await target.find(path))
        // Some registries report an inherited level along with a subject's own settings, and others leave it out.
        if config != nil, wanted[Self.level] == nil, let inherited = try await source.compatibility(of: scope),
            actual[Self.level] == JSONValue.string(inherited).compactText
        {
            actual[Self.level] = nil
        }
        let label = names.renamed(scope).isEmpty ? "the registry" : names.renamed(scope)
        return Set(wanted.keys).union(actual.keys).sorted().filter { wanted[$0] != actual[$0] }.map { name in
            let remedy = wanted[name] == nil ? "Send `DELETE \(path)` to this registry, and import again" : Self.again
            return "\(label): \(name) is \(wanted[name] ?? "not set") in the source, but \(actual[name] ?? "not set") here. \(remedy)"
        }
    }

    private func compareMode(of subject: String) async throws -> [String] {
        let name = names.renamed(subject)
        let (wanted, actual) = try await (source.ownMode(of: subject), target.ownMode(of: name))
        if wanted == actual { return [] }
        let copied = try await source.modeToCopy(of: subject)
        // A source that overrides all modes does not reveal those of its subjects.
        if copied == actual || copied == nil && wanted == "READONLY_OVERRIDE" { return [] }
        let remedy = copied == nil ? "Send `DELETE \(RegistryClient.path("mode", name))` to this registry" : Self.again
        return ["\(name): its mode is \(copied ?? "not set") in the source, but \(actual ?? "not set") here. \(remedy)"]
    }
}

/// The names that an import gives to the subjects and contexts of its source.
struct ImportedNames {
    /// Its settings apply to all contexts.
    static let globalScope = ":.__GLOBAL:"

    /// `:.NAME:` for the context that receives the source's default context, or empty.
    let prefix: String

    func renamed(_ subject: String) -> String { RecordSchema.context(of: subject).isEmpty ? prefix + subject : subject }

    func original(_ subject: String) -> String { String(subject.trimmingPrefix(prefix)) }

    /// The contexts whose settings these subjects of the source use. The empty one is the default context.
    func scopes(of subjects: some Sequence<String>) -> [String] {
        var scopes = Set(subjects.map(RecordSchema.context)).union([""])
        // An import into a context must not change the defaults of the others.
        if prefix.isEmpty, scopes.count > 1 { scopes.insert(Self.globalScope) }
        return scopes.sorted()
    }
}
