import Browsing
import ClusterTools
import KafkaClient
import KafkaProtocol
import RecordFormats

/// The pages of the built-in schema registry. It is read as the viewer, so the ACLs of subjects apply.
struct SchemaPages {
    struct Row: Encodable {
        var name: String
        var versions: [Int]
        var compatibility: String?
        var topic: String?
        /// Of the latest version. Nil if the viewer may describe the subject, but not read it.
        var type: String?
        var id: Int?
    }

    struct ListPage: Encodable {
        var isServed: Bool
        var subjects: [Row]
        var paging: Paging
    }

    struct SubjectPage: Encodable {
        struct Version: Encodable {
            var number: Int
            var id: Int
            var references: [RegisteredVersion.Reference]

            init(_ version: RegisteredVersion) {
                number = version.number
                id = version.id
                references = version.references
            }
        }

        var subject: Row
        var shown: Version
        /// The version that it is compared with.
        var other: Version?
        var lines: [LineComparison.Row]
        var notes: [String]
    }

    /// A version as the text from which the next one is edited.
    struct Draft: Encodable {
        var type: String
        var schema: String
        var references: [String]
    }

    /// The subjects with which a record of a topic can be encoded.
    struct TopicSubjects: Encodable {
        var hasRegistry: Bool
        var subjects: [String]
    }

    private static let linesMax = 5000

    private let pages: ConsolePages
    private let registry: RegistryClient
    private var query: ConsoleQuery { pages.query }

    init(_ pages: ConsolePages) throws {
        if let cause = pages.guest.noRecords { throw ConsoleProblem(.forbidden, cause) }
        self.pages = pages
        registry = RegistryClient(builtInto: pages.client, patience: .zero)
    }

    /// - Parameter topic: lists only its subjects.
    func list(of topic: String? = nil) async throws -> ListPage {
        let needle = Needle(query["search"] ?? "")
        let isServed = pages.guest.hasBuiltInRegistry
        let topics = try await topicNames()
        let names = (isServed ? try await registry.subjects() : []).filter { name in
            topic.map { name.contains($0) && Self.topic(of: name, among: topics) == $0 } ?? needle.isIn(name)
        }
        let sort = try query.choice("sort", of: "name", "-name")
        var page = ListPage(isServed: isServed, subjects: [], paging: try Paging(query, total: names.count, sort: sort))
        for name in page.paging.rows(of: sort == "name" ? names : names.reversed()) { page.subjects.append(try await row(name, topics)) }
        return page
    }

    /// `with=0` shows one version alone. Without `with`, it is compared with the one before it.
    func subject() async throws -> SubjectPage {
        guard pages.guest.hasBuiltInRegistry else { throw ConsoleProblem(.notFound, "the built-in schema registry is off") }
        let name = try query.text("name")
        let shown = try await registry.version(query.index("version").map(Int.init), of: name)
        let row = try await row(name, topicNames())
        let number = try query.index("with").map(Int.init) ?? row.versions.last { $0 < shown.number } ?? 0
        let other = number == 0 ? nil : try await registry.version(number, of: name)
        let old = other?.allLines ?? []
        let new = shown.allLines
        let isCut = max(old.count, new.count) > Self.linesMax
        return SubjectPage(
            subject: row, shown: SubjectPage.Version(shown), other: other.map(SubjectPage.Version.init),
            lines: LineComparison.rows(Array(old.prefix(Self.linesMax)), Array(new.prefix(Self.linesMax))),
            notes: isCut ? ["only the first \(Self.linesMax) lines are shown; `martlet schemas diff` compares all"] : [])
    }

    func draft() async throws -> Draft {
        guard pages.guest.hasBuiltInRegistry else { throw ConsoleProblem(.notFound, "the built-in schema registry is off") }
        let version = try await registry.version(query.index("version").map(Int.init), of: query.text("name"))
        return Draft(
            type: version.type, schema: version.schemaLines.joined(separator: "\n"),
            references: version.references.map { "\($0.name)=\($0.subject):\($0.version)" })
    }

    func subjectsForProducing() async throws -> TopicSubjects {
        let topic = try await pages.client.topic(query.text("name")).name
        if let outside = pages.guest.outside?.registry {
            var subjects: [String] = []
            for part in RecordPart.allCases where try await outside.hasSubject(for: part, of: topic) {
                subjects.append(SchemaKey.subject(of: topic, isKey: part == .key))
            }
            return TopicSubjects(hasRegistry: true, subjects: subjects)
        }
        guard pages.guest.hasBuiltInRegistry else { return TopicSubjects(hasRegistry: false, subjects: []) }
        return TopicSubjects(
            hasRegistry: true, subjects: try await registry.subjects().filter { Self.topic(of: $0, among: [topic]) != nil })
    }

    private func topicNames() async throws -> Set<String> { Set(try await pages.client.cluster(topics: nil).topics.map(\.name)) }

    /// Serializers name a subject `TOPIC-key`, `TOPIC-value` or `TOPIC-RECORD`, and a record's name has no hyphen.
    static func topic(of subject: String, among topics: Set<String>) -> String? {
        let name = subject.trimmingPrefix(RecordSchema.context(of: subject))
        return name.lastIndex(of: "-").map { String(name[..<$0]) }.flatMap { topics.contains($0) ? $0 : nil }
    }

    private func row(_ name: String, _ topics: Set<String>) async throws -> Row {
        var row = Row(name: name, versions: [], topic: Self.topic(of: name, among: topics))
        do {
            (row.compatibility, row.versions) = try await (registry.compatibility(of: name), registry.versions(of: name))
            let latest = try await registry.version(nil, of: name)
            row.type = latest.type
            row.id = latest.id
        } catch let error as RegistryClient.Rejection where [403, 404].contains(error.status) {
            // The subject may also have been deleted since it was listed.
            return row
        }
        return row
    }
}
