import Authorization
import HashTreeCollections
import KafkaProtocol
import RecordFormats

/// The reads of subjects and their versions.
struct SubjectQueries {
    private static let listBytesMax = 32 << 20
    private static let everyContext = ":*:"

    private let operation: RegistryOperation
    private var request: RegistryRequest { operation.request }
    private var image: RegistryImage { operation.image }

    init(_ operation: RegistryOperation) { self.operation = operation }

    func contexts() throws -> String {
        var shown: Set<String> = [Subject.defaultContext]
        for subject in image.subjects.keys where !shown.contains(subject.context) && operation.access.shows(subject) {
            shown.insert(subject.context)
        }
        let prefix = request["contextPrefix"] ?? ""
        return try request.page(shown.filter { $0.hasPrefix(prefix) }.sorted()).map(\.quoted).jsonArray
    }

    func names() throws -> String {
        let found = try subjects(for: .describe, defaultPrefix: request.context == Subject.defaultContext ? Self.everyContext : "")
        return try list(found.filter { request.lists(deleted: image.versions(of: $0).isEmpty) }) { $0.quoted }
    }

    func schemas() throws -> String {
        if let name = ["resourceType", "associationType", "lifecycle"].first(where: { request[$0] != nil }) {
            throw RegistryError(.notPermitted, "The parameter \(name) is not supported, because there are no associations")
        }
        let found = try subjects(for: .read, defaultPrefix: "").flatMap { subject in
            let versions = image.versions(of: subject, withDeleted: true).filter { request.lists(deleted: $0.isDeleted) }
            return versions.suffix(request.flag("latestOnly") ? 1 : versions.count).map { (subject, $0) }
        }
        let aliases = request.flag("aliases") ? try aliasesByTarget() : [:]
        return try list(found.filter { try hasWantedRule($0.1.schema.content) }) { subject, version in
            let names = aliases[subject].map { #""aliases":\#($0.sorted().map(\.quoted).jsonArray),"# }
            return try operation.json(of: version, in: subject, more: names ?? "")
        }
    }

    private func aliasesByTarget() throws -> [Subject: [Subject]] {
        var aliases: [Subject: [Subject]] = [:]
        for subject in image.configs.keys where operation.access.shows(subject) {
            let target = try image.target(of: subject)
            if target != subject { aliases[target, default: []].append(subject) }
        }
        return aliases
    }

    private func hasWantedRule(_ content: SchemaContent) throws -> Bool {
        guard let type = request["ruleType"] else { return true }
        return try content.ruleSet.map { try JSONValue(text: $0) }?.rules.contains { $0["type"]?.string == type } ?? false
    }

    private func subjects(for needed: AccessOperation, defaultPrefix: String) throws -> [Subject] {
        let text = request["subjectPrefix"] ?? defaultPrefix
        let spansContexts = text.hasPrefix(Self.everyContext)
        let prefix = try Subject(parsing: String(text.trimmingPrefix(Self.everyContext)), in: request.context)
        return image.subjects.keys.filter { subject in
            (spansContexts || subject.context == prefix.context) && subject.name.text.utf8.starts(with: prefix.name.text.utf8)
                && operation.access.shows(subject, for: needed)
        }.sorted()
    }

    private func list<Element>(_ all: [Element], json: (Element) throws -> String) throws -> String {
        var bytes = 0
        return try request.page(all).map { element in
            let text = try json(element)
            bytes += text.utf8.count
            guard bytes <= Self.listBytesMax else {
                throw RegistryError(.tooLarge, "The response would exceed \(Self.listBytesMax) bytes: use offset and limit")
            }
            return text
        }.jsonArray
    }

    func versions(of subject: Subject) throws -> String {
        let negates = request.flag("deletedAsNegative")
        let all = image.versions(of: subject, withDeleted: negates || request.lists(deleted: true))
        guard !all.isEmpty else { throw RegistryError.missing(subject) }
        let shown = all.filter { negates && $0.isDeleted || request.lists(deleted: $0.isDeleted) }
        return try list(shown) { "\($0.isDeleted && negates ? -$0.number : $0.number)" }
    }

    func version(_ number: Int32?, of subject: Subject, _ part: RegistryRoute.VersionPart) throws -> String {
        let version = try image.version(number, of: subject, withDeleted: request.flag("deleted") || part == .referencedby)
        switch part {
        case .whole: return try operation.json(of: version, in: subject)
        case .schema: return try operation.content(of: version.schema).text()
        case .referencedby:
            let users = (image.referrers[VersionKey(subject: subject, number: version.number)] ?? []).compactMap { image[$0] }
            return try list(Set(users.filter { request.lists(deleted: $0.isDeleted) }.map(\.schema.id)).sorted()) { "\($0)" }
        }
    }

    func latestWithMetadata(of subject: Subject) throws -> String {
        let all = image.versions(of: subject, withDeleted: request.flag("deleted"))
        guard !all.isEmpty else { throw RegistryError.missing(subject) }
        let wanted = Array(zip(request.values("key"), request.values("value")))
        let found = try all.last { version in try wanted.allSatisfy { try version.schema.content.property($0.0) == $0.1 } }
        guard let found else { throw RegistryError(.noSchema, "Schema not found") }
        return try operation.json(of: found, in: subject)
    }

    func lookUp(in subject: Subject) throws -> String {
        let all = image.versions(of: subject, withDeleted: request.flag("deleted"))
        guard !all.isEmpty else { throw RegistryError.missing(subject) }
        guard let found = try SubmittedSchema(operation, subject).match(among: all) else {
            throw RegistryError(.noSchema, "Schema not found")
        }
        return try operation.json(of: found, in: subject)
    }
}

extension SchemaContent {
    /// The metadata property that repeats the version's number. Kafka Connect's converters read it.
    static let versionProperty = "confluent:version"

    func numberedMetadata(_ number: Int32) throws -> String {
        let added = try JSONValue(text: #"{"properties":{"\#(Self.versionProperty)":"\#(number)"}}"#)
        return try JSONValue(text: metadata ?? "{}").overlaid(with: added, depth: 1).compactText
    }

    /// Equal for metadata and rules that differ only in their spelling, and in the version's number.
    func contract() throws -> ContractBytes { try ContractBytes(metadata: numberedMetadata(0), ruleSet: ruleSet ?? "{}") }

    func property(_ name: String) throws -> String? { try metadata.flatMap { try JSONValue(text: $0)["properties"]?[name]?.string } }
}
