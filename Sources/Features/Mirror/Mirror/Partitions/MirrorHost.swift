package import ClusterMetadata
import DequeModule
package import Environment
import Gateway
import KafkaProtocol
import Storage

/// Runs the mirrored partitions that one core leads. Confined to its core.
///
/// Events only wake a ``MirrorLeader``. A *pass*, at the start of the next turn, lets each woken leader take its steps, and then sends
/// their requests together. A partition at rest is visited only in the periodic rounds.
package final class MirrorHost {
    unowned let runtime: CoreRuntime
    let node: NodeID
    let pacing: MirrorPacing
    let rates: MirrorRates
    let batchBytesMax: Int
    let freeBytesMin: Int64

    private unowned let gateway: GatewayCore
    private let engine: EmbeddedEngine
    private let connector: (any SourceConnector)?
    private var leaders: [RaftGroupID: MirrorLeader] = [:]
    /// The leaders that have stepped down to raise their epochs.
    private var campaigns: [RaftGroupID: MirrorLeader] = [:]
    private var formerTraffic: [String: MirrorTraffic] = [:]
    private var links: [SourceLink] = []
    private var awake = Deque<MirrorLeader>()
    private var pass: (at: Instant, timer: Timers.ID)?
    private var isRoundScheduled = false
    private var refreshAt: Instant
    private let nodeBytesMax: Int
    private var buffered: SharedLimit.Share
    private var activeFetchers: NodeTotal.Part
    /// Keeps a turn short when thousands of partitions wake together.
    private static let leadersPerPass = 1000

    init(
        node: NodeID, gateway: GatewayCore, engine: EmbeddedEngine, connector: (any SourceConnector)?, rates: MirrorRates,
        memory: MirrorMemory, limits: Limits
    ) {
        self.node = node
        self.engine = engine
        self.connector = connector
        self.rates = rates
        pacing = limits.mirrorPacing
        self.gateway = gateway
        runtime = gateway.runtime
        batchBytesMax = limits.connections.frameBytesMax
        freeBytesMin = limits.journal.freeBytesReserve
        nodeBytesMax = memory.bytesMax
        buffered = SharedLimit.Share(of: memory.buffered)
        activeFetchers = NodeTotal.Part(of: memory.fetchers)
        refreshAt = gateway.runtime.now + pacing.metadataInterval
    }

    /// The first leader epoch of a new partition. It spares most partitions a second election.
    package static func firstEpoch(of topic: MirroredTopic) -> Int32 { max(topic.epochMin, MirrorLeader.epochStep) }

    /// One for each partition that this core leads and whose topic has a link, by Raft group.
    package var reports: [MirroredPartitionReport] { reports(of: leaders.keys.sorted()) }

    package func reports(of groups: [RaftGroupID]) -> [MirroredPartitionReport] { groups.compactMap { leaders[$0]?.report } }

    /// By topic. Unlike the figures in the reports, these do not fall when a leadership ends.
    package var traffic: [String: MirrorTraffic] {
        leaders.values.reduce(into: formerTraffic) { $1.addTraffic(to: &$0[$1.partition.key.topic, default: MirrorTraffic()]) }
    }

    // MARK: - Leaders and links

    package func metadataChanged(_ delta: MetadataDelta) {
        let image = gateway.metadata
        for topic in delta.topicsDeleted { formerTraffic[topic] = nil }
        if delta.linksChanged || delta.nodesChanged || !delta.created.isEmpty { updateLinks(image) }
        let groups = delta.topicsMirrored.flatMap { image.topic(id: $0)?.partitions.map(\.group) ?? [] }
        for group in groups.sorted() { update(group, image) }
    }

    package func roleChanged(_ group: RaftGroupID) { update(group, gateway.metadata) }

    private func update(_ group: RaftGroupID, _ image: MetadataImage) {
        if let former = leaders[group], !former.partition.log.isLeading {
            leaders[group] = nil
            campaigns[group] = former.nextEpoch == nil ? nil : former
            former.addTraffic(to: &formerTraffic[former.partition.key.topic, default: MirrorTraffic()])
            former.end()
        }
        guard let replica = engine.partition(group), replica.settings.isLinked, let log = replica.copiedLog else { return }
        let key = SourcePartition(topic: replica.position.topic, index: Int32(replica.position.index))
        guard image.partition(key.topic, key.index)?.group == group, let id = image.topics[key.topic]?.id, let state = image.mirrors[id]
        else {
            leaders.removeValue(forKey: group)?.end()
            return
        }
        let order = MirrorOrder(state, image.mirrors.link(state.link))
        let leader = leaders[group] ?? MirrorLeader(MirroredPartition(key, log: log, order: order, host: self))
        leaders[group] = leader
        if let former = campaigns.removeValue(forKey: group), former.nextEpoch == log.leaderEpoch {
            log.resume(after: former.partition.log)
        }
        leader.follow(order)
        leader.partition.use(link(order.link, image))
        wake(group)
        scheduleRound()
    }

    private func link(_ name: String, _ image: MetadataImage) -> SourceLink? {
        if let open = links.first(where: { $0.name == name }) { return open }
        guard let record = image.mirrors.link(name), let connector else { return nil }
        let link = SourceLink(name, client: SourceClient(options(of: record), connector: connector, runtime: runtime), host: self)
        link.rate = rate(of: record, image)
        links.append(link)
        return link
    }

    private func updateLinks(_ image: MetadataImage) {
        for open in links {
            if let record = image.mirrors.link(open.name), options(of: record) == open.client.options {
                open.rate = rate(of: record, image)
                continue
            }
            links.removeAll { $0 === open }
            for leader in sortedLeaders where leader.partition.link === open { leader.partition.use(link(open.name, image)) }
            open.close()
        }
        requestPass()
    }

    private func options(of link: MirrorLink) -> SourceOptions {
        var options = SourceOptions(
            bootstrap: link.settings.bootstrap, security: link.settings.security, clientID: "martlet-mirror-\(link.name)",
            clusterID: link.sourceClusterID.isEmpty ? nil : link.sourceClusterID)
        options.requestTimeout = pacing.transferTimeout
        options.connectTimeout = pacing.queryTimeout
        options.backOff = pacing.backOff
        options.responseBytesMax = max(options.responseBytesMax, batchBytesMax + pacing.fetchBytesMax)
        return options
    }

    /// The nodes that can lead a partition of the link share its rate equally.
    private func rate(of link: MirrorLink, _ image: MetadataImage) -> Int64? {
        guard link.settings.bytesPerSecond > 0 else { return nil }
        let partitions = LinkedTopic.all(of: link.name, in: image).reduce(0) { $0 + $1.record.partitions.count }
        return max(1, link.settings.bytesPerSecond / Int64(max(1, min(partitions, image.nodes.count))))
    }

    private var sortedLeaders: [MirrorLeader] { leaders.keys.sorted().compactMap { leaders[$0] } }

    // MARK: - Passes and rounds

    func wake(_ group: RaftGroupID) {
        guard let leader = leaders[group], !leader.isAwake else { return }
        leader.isAwake = true
        awake.append(leader)
        requestPass()
    }

    func requestPass(at deadline: Instant = .origin) {
        if let pass {
            guard deadline < pass.at else { return }
            runtime.cancelTimer(pass.timer)
        }
        pass = (deadline, runtime.setTimer(at: deadline) { [weak self] in self?.runPass() })
    }

    private func runPass() {
        pass = nil
        for _ in 0..<min(awake.count, Self.leadersPerPass) {
            let leader = awake.removeFirst()
            leader.isAwake = false
            if leaders[leader.partition.log.group] === leader { leader.advance() }
        }
        for link in links { link.flush() }
        if !awake.isEmpty { requestPass() }
    }

    private func scheduleRound() {
        guard !isRoundScheduled, !leaders.isEmpty || !campaigns.isEmpty else { return }
        isRoundScheduled = true
        _ = runtime.setTimer(at: runtime.now + pacing.roundInterval * max(1, leaders.count / 500)) { [weak self] in self?.runRound() }
    }

    private func runRound() {
        let refreshesSources = runtime.now >= refreshAt
        if refreshesSources { refreshAt = runtime.now + pacing.metadataInterval }
        campaigns = campaigns.filter { group, _ in engine.partition(group).map { ($0.leader ?? node) == node } ?? false }
        for leader in sortedLeaders {
            if leader.isFinished {
                leaders.removeValue(forKey: leader.partition.log.group)?.end()
            } else {
                leader.runRound(refreshesSource: refreshesSources)
            }
        }
        countFetchers()
        isRoundScheduled = false
        scheduleRound()
        requestPass()
    }

    // MARK: - Memory

    var hasMemory: Bool { buffered.used < max(1, buffered.allowance) }

    /// The size of one response. Its first batch arrives whole, even if it is larger.
    func nextFetchBytesMax() -> Int {
        countFetchers()
        return max(1, min(pacing.fetchBytesMax, nodeBytesMax / max(1, activeFetchers.total)))
    }

    private func countFetchers() { activeFetchers.set(links.flatMap(\.brokers).flatMap(\.fetchers).count(where: \.isActive)) }

    func countBuffered(_ change: Int) {
        // Above the reserve, a fetcher may be waiting although another core has freed memory since.
        if buffered.used >= buffered.reserve, change < 0 { requestPass() }
        buffered.used += change
        invariant(buffered.used >= 0, "a mirror's buffered bytes must be released only once")
    }
}
