import ClusterMetadata
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Mirror

/// The names and ids of a source's topics, to find those that applications need and the link does not copy.
struct SourceCatalog {
    /// Kafka Streams names an internal topic with its group id, a hyphen, a name and one of these.
    private static let stateSuffixes = ["-changelog"] + purgedSuffixes
    private static let purgedSuffixes = ["-repartition", "-subscription-registration-topic", "-subscription-response-topic"]

    /// Whether Kafka Streams deletes the records that it has read from a topic of this name.
    static func isPurged(_ topic: String) -> Bool { purgedSuffixes.contains { topic.hasSuffix($0) } }

    /// Whether a topic of this name is internal, even if the source does not list it or mark it so.
    static func isAlwaysInternal(_ name: String) -> Bool { TopicName.isReserved(name) || !ReplicatedState(topic: name).contract.isMirrored }

    private let ids: [String: KafkaUUID]
    private let internalTopics: Set<String>
    /// By each group id that their names could begin with.
    private var statesByGroup: [String: [String]] = [:]

    /// - Parameter applications: the groups that are known to run Kafka Streams. `billing-stats-totals-changelog` belongs to
    ///   `billing-stats` if that is one of them, and then not to `billing`.
    init(_ topics: [SourceTopic], applications: Set<String> = []) {
        ids = Dictionary(topics.filter { $0.partitionCount > 0 }.map { ($0.name, $0.id) }) { first, _ in first }
        internalTopics = Set(topics.filter(\.isInternal).map(\.name))
        for name in ids.keys.sorted() {
            guard let suffix = Self.stateSuffixes.first(where: { name.hasSuffix($0) }) else { continue }
            let stem = name.dropLast(suffix.count)
            for index in stem.indices.reversed() where stem[index] == "-" {
                let group = String(stem[..<index])
                statesByGroup[group, default: []].append(name)
                if applications.contains(group) { break }
            }
        }
    }

    /// The group ids whose internal topics could also be those of a shorter id.
    var ambiguousGroups: [String] { statesByGroup.keys.filter { $0.contains("-") }.sorted() }

    func contains(_ name: String) -> Bool { ids[name] != nil }

    /// No link can mirror such a topic, so no group waits for it. librdkafka's `^.*` matches `__consumer_offsets`, for example.
    func isInternal(_ name: String) -> Bool { internalTopics.contains(name) || Self.isAlwaysInternal(name) }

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
        return LinkFilter(notExcludedBy: link).select(names.sorted())
    }
}

/// Reads a source's catalog at most once per topic interval, so that waiting consumers do not each list all its topics.
final class SourceCatalogCache {
    private let client: SourceClient
    private let context: LinkContext
    private var latest: (catalog: SourceCatalog, at: Instant)?
    /// The groups that were seen to run Kafka Streams. A stopped one may no longer show that.
    private var applications: Set<String> = []

    init(client: SourceClient, context: LinkContext) {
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
                findApplications(among: SourceCatalog(topics).ambiguousGroups) { [self] in
                    let catalog = SourceCatalog(topics, applications: applications)
                    latest = (catalog, context.now)
                    done(.success(catalog))
                }
            }
        }
    }

    /// After a failure, a group only waits for more topics. The group rounds report it.
    private func findApplications(among candidates: [String], done: @escaping () -> Void) {
        applications.formIntersection(candidates)
        guard !candidates.isEmpty else { return done() }
        let groups = SourceGroups(client: client)
        groups.list { [self] listed, _ in
            let unknown = candidates.filter { listed[$0] != nil && !applications.contains($0) }
            let results = Collector<Bool>(count: unknown.count) { _ in done() }
            for (position, name) in unknown.enumerated() {
                groups.read(name, likely: listed[name]) { [self] result in
                    if case .success(let group) = result, Self.runsStreams(group, named: name) { applications.insert(name) }
                    results.set(position, true)
                }
            }
        }
    }

    private static func runsStreams(_ group: SourceGroup, named name: String) -> Bool {
        group.kind == .streams || group.members.contains(where: ClientRole.isStreamsThread)
            || group.offsets.keys.contains { $0.topic.hasPrefix("\(name)-") && SourceCatalog.isPurged($0.topic) }
    }
}
