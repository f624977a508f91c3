import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Mirror

/// The names and ids of a source's topics, to find those that applications need and the link does not copy.
struct SourceCatalog {
    /// Kafka Streams names an internal topic with its group id, a hyphen, a name and one of these.
    private static let stateSuffixes = ["-changelog", "-repartition", "-subscription-registration-topic", "-subscription-response-topic"]

    private let ids: [String: KafkaUUID]
    /// By each group id that their names could begin with.
    private var statesByGroup: [String: [String]] = [:]

    init(_ topics: [SourceTopic]) {
        ids = Dictionary(topics.filter { $0.partitionCount > 0 }.map { ($0.name, $0.id) }) { first, _ in first }
        for name in ids.keys.sorted() {
            guard let suffix = Self.stateSuffixes.first(where: { name.hasSuffix($0) }) else { continue }
            let stem = name.dropLast(suffix.count)
            for index in stem.indices where stem[index] == "-" { statesByGroup[String(stem[..<index]), default: []].append(name) }
        }
    }

    /// The internal topics of the Kafka Streams application with this group id. It commits no offsets in its changelogs.
    func stateTopics(of group: String) -> [String] { statesByGroup[group] ?? [] }

    /// Whether this cluster has the source's topic. An earlier link may have promoted it, or the source may mirror it.
    func isPresent(_ name: String, in image: MetadataImage) -> Bool {
        guard let local = image.topics[name] else { return false }
        return image.mirrors[local.id] != nil || local.id == ids[name]
    }

    /// The source's topics whose names were given to new, unrelated topics here while the link existed, unless the link excludes them.
    func shadowedTopics(of link: MirrorLink, mirrors: [LinkedTopic], in image: MetadataImage) -> [String] {
        // Raft groups are numbered in order of creation.
        guard let oldest = mirrors.compactMap({ $0.record.partitions.first?.group }).min() else { return [] }
        let names = ids.keys.filter { name in
            guard let first = image.topics[name]?.partitions.first else { return false }
            return first.group > oldest && !isPresent(name, in: image)
        }
        return LinkFilter(orNothing: [".*"], excluding: link.settings.excludedTopics).select(names.sorted())
    }
}

/// Reads a source's catalog at most once per topic interval, so that waiting consumers do not each list all its topics.
final class SourceCatalogCache {
    private let client: SourceClient
    private let context: LinkContext
    private var latest: (catalog: SourceCatalog, at: Instant)?

    init(client: SourceClient, context: LinkContext) {
        self.client = client
        self.context = context
    }

    func discard() { latest = nil }

    func read(done: @escaping (Result<SourceCatalog, SourceFailure>) -> Void) {
        if let latest, context.now - latest.at < context.limits.topicInterval { return done(.success(latest.catalog)) }
        SourceTopics(client: client).list { [self] result in
            let catalog = result.map(SourceCatalog.init)
            if case .success(let found) = catalog { latest = (found, context.now) }
            done(catalog)
        }
    }
}
