import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaProtocol
import Mirror

/// The names and ids of a source's topics, to find those that applications need and the link does not copy.
struct SourceCatalog {
    /// Kafka Streams names an internal topic with its group id, a hyphen, a name and one of these.
    private static let stateSuffixes = ["-changelog", "-repartition", "-subscription-registration-topic", "-subscription-response-topic"]

    private let ids: [String: KafkaUUID]
    /// By each group id that their names could begin with.
    private var statesByGroup: [String: [String]] = [:]

    /// - Parameter groups: those that are known to exist. `billing-stats-totals-changelog` belongs to `billing-stats` if that is one of
    ///   them, and then not to `billing`.
    init(_ topics: [SourceTopic], groups: Set<String> = []) {
        ids = Dictionary(topics.filter { $0.partitionCount > 0 }.map { ($0.name, $0.id) }) { first, _ in first }
        for name in ids.keys.sorted() {
            guard let suffix = Self.stateSuffixes.first(where: { name.hasSuffix($0) }) else { continue }
            let stem = name.dropLast(suffix.count)
            for index in stem.indices.reversed() where stem[index] == "-" {
                let group = String(stem[..<index])
                statesByGroup[group, default: []].append(name)
                if groups.contains(group) { break }
            }
        }
    }

    var hasStateTopics: Bool { !statesByGroup.isEmpty }

    func contains(_ name: String) -> Bool { ids[name] != nil }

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
    private let link: String
    private let client: SourceClient
    private let context: LinkContext
    private var latest: (catalog: SourceCatalog, at: Instant)?

    init(link: String, client: SourceClient, context: LinkContext) {
        self.link = link
        self.client = client
        self.context = context
    }

    func discard() { latest = nil }

    func read(done: @escaping (Result<SourceCatalog, SourceFailure>) -> Void) {
        if let latest, context.now - latest.at < context.limits.topicInterval { return done(.success(latest.catalog)) }
        SourceTopics(client: client).list { [self] result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let topics):
                func finish(_ catalog: SourceCatalog) {
                    latest = (catalog, context.now)
                    done(.success(catalog))
                }
                let catalog = SourceCatalog(topics)
                guard catalog.hasStateTopics else { return finish(catalog) }
                // With an incomplete list, a group only waits for more topics. The group rounds report the failure.
                SourceGroups(client: client).list { [self] listed, _ in
                    let placed = context.image.mirrors.ledger(of: link).groups.keys.map(\.text)
                    finish(SourceCatalog(topics, groups: Set(listed.names).union(placed)))
                }
            }
        }
    }
}
