import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// One core's connections to the source of a link. The partitions add their work, and ``flush()`` sends it in shared requests.
final class SourceLink {
    /// Each part has its own connections, which it opens when it first has work.
    struct Broker {
        let id: Int32
        let queries: OffsetQueries
        let live: SourceFetcher
        let backlog: SourceFetcher
        let overdue: SourceFetcher
        let producer: SourceProducer
        let deletions: SourceDeletions

        var fetchers: [SourceFetcher] { [live, backlog, overdue] }
    }

    let name: String
    let client: SourceClient
    /// Bytes per second for this node; nil for no limit.
    var rate: Int64? {
        didSet { if rate != oldValue { host.rates.forgive(name) } }
    }
    private unowned let host: MirrorHost
    private(set) var brokers: [Broker] = []
    private var lookups: [MirroredPartition] = []
    private var isLookingUp = false

    init(_ name: String, client: SourceClient, host: MirrorHost) {
        self.name = name
        self.client = client
        self.host = host
    }

    func broker(_ id: Int32) -> Broker? {
        if let known = brokers.first(where: { $0.id == id }) { return known }
        guard let control = client.channel(to: id), let live = client.channel(to: id, for: .fetch),
            let backlog = client.channel(to: id, for: .backlog), let overdue = client.channel(to: id, for: .overdue),
            let deletion = client.channel(to: id, for: .deletion)
        else { return nil }
        let produce = (0..<SourceProducer.channelsMax).compactMap { client.channel(to: id, for: .forward($0)) }
        brokers.append(
            Broker(
                id: id, queries: OffsetQueries(control, timeout: host.pacing.queryTimeout),
                live: SourceFetcher(live, role: .live, link: self, host: host),
                backlog: SourceFetcher(backlog, role: .backlog, link: self, host: host),
                overdue: SourceFetcher(overdue, role: .overdue, link: self, host: host),
                producer: SourceProducer(produce, timeout: host.pacing.transferTimeout),
                deletions: SourceDeletions(deletion, timeout: host.pacing.transferTimeout)))
        return brokers.last
    }

    func lookUp(_ partition: MirroredPartition) { lookups.append(partition) }

    func flush() {
        sendLookups()
        for broker in brokers {
            broker.producer.flush()
            broker.queries.flush()
            broker.deletions.flush()
            for fetcher in broker.fetchers { fetcher.flush() }
        }
    }

    func close() {
        for broker in brokers {
            broker.producer.failWaiting()
            broker.deletions.failWaiting()
        }
        client.close()
    }

    private func sendLookups() {
        guard !isLookingUp, !lookups.isEmpty else { return }
        let asked = lookups
        lookups = []
        isLookingUp = true
        // The broker that has responded so far may have stale metadata.
        if asked.contains(where: { $0.pause.failures > 1 || $0.source != nil }) { client.rotate() }
        client.metadata(topics: Set(asked.map(\.key.topic)).sorted(), timeout: host.pacing.queryTimeout) { [weak self] result in
            guard let self else { return }
            isLookingUp = false
            let topics = result.map(Self.index)
            for partition in asked where partition.link === self {
                partition.finishLookup(topics.flatMap { self.leader(of: partition.key, in: $0[partition.key.topic]) })
            }
            host.requestPass()
        }
    }

    private typealias Topic = (code: ErrorCode, leaders: [Int32: SourceLeader])

    private static func index(_ response: MetadataResponse) -> [String: Topic] {
        var topics: [String: Topic] = [:]
        for topic in response.topics {
            let leaders = topic.partitions.map {
                ($0.partitionIndex, SourceLeader(broker: $0.leaderId, epoch: $0.leaderEpoch, topicID: topic.topicId))
            }
            topics[topic.name ?? ""] = (topic.errorCode, Dictionary(leaders) { $1 })
        }
        return topics
    }

    private func leader(of key: SourcePartition, in topic: Topic?) -> Result<SourceLeader, SourceFailure> {
        guard let topic, topic.code.isNone else { return .failure(SourceFailure(topic?.code, to: .metadata)) }
        guard let leader = topic.leaders[key.index] else { return .failure(SourceFailure(.unknownTopicOrPartition, to: .metadata)) }
        guard broker(leader.broker) != nil else {
            return .failure(SourceFailure(.unreachable, "the partition has no leader on the source"))
        }
        guard leader.epoch <= MirroredBatches.epochMax else {
            return .failure(SourceFailure(.unsupported, "the source's leader epoch \(leader.epoch) leaves no room for higher ones"))
        }
        return .success(leader)
    }
}
