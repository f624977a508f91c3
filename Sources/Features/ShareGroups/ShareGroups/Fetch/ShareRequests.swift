import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Raft
import Replication
import ShareDelivery
import Storage

/// A request in a share session.
struct ShareExchange {
    let request: Request
    let group: Name
    let holder: LockHolder
    let session: ShareSessions.Session
    let epoch: Int32
}

/// What ShareFetch and ShareAcknowledge have in common on the connection's core: sessions, finding the leaders, and acknowledging.
final class ShareRequests: FeaturePart {
    /// Who serves a partition.
    enum Server {
        case local(RaftGroupID)
        /// Only on a single-address listener.
        case remote(NodeID)
        case nobody(ShareFailure)
    }

    let runtime: CoreRuntime
    let localNode: LocalNode
    let cluster: ClusterState
    let leaders: ShareLeaders
    let fetchWaits: FetchWaits
    let quotas: QuotaEnforcer
    let groupGate: (any GroupAdmission)?
    private let liveCluster: LiveCluster
    private let accessControl: AccessControl
    private let sessions: ShareSessions

    /// The fetches that may still get reports from partitions, by number.
    var fetches: [UInt64: PendingShareFetch] = [:]
    private var lastFetch: UInt64 = 0
    /// The sessions that each connection has opened.
    private var opened: [ConnectionID: Set<ShareSessions.Key>] = [:]
    /// For the large session that each connection has last fetched from.
    private var idle: [ConnectionID: IdleSharePartitions] = [:]

    private static let memberIDBytesMax = 36

    init(
        leaders: ShareLeaders, sessions: ShareSessions, liveCluster: LiveCluster, accessControl: AccessControl, quotas: QuotaEnforcer,
        fetchWaits: FetchWaits, groupGate: (any GroupAdmission)?
    ) {
        self.groupGate = groupGate
        runtime = leaders.runtime
        localNode = leaders.localNode
        cluster = leaders.cluster
        self.leaders = leaders
        self.sessions = sessions
        self.liveCluster = liveCluster
        self.accessControl = accessControl
        self.quotas = quotas
        self.fetchWaits = fetchWaits
        leaders.receiveReport = { [weak self] fetch, position, report in self?.fetches[fetch]?.receive(report, at: position) }
        leaders.receiveIdleness = { [weak self] address, position, isIdle in
            guard let self, let partitions = idle[address.connection], partitions.address == address else { return }
            partitions.set(position, isIdle: isIdle)
            if !isIdle { fetches[partitions.fetch]?.askWoken(position) }
        }
    }

    func nextFetchNumber() -> UInt64 {
        lastFetch += 1
        return lastFetch
    }

    // MARK: - Sessions

    /// - Parameters:
    ///   - work: the number of topics and partitions that the request names.
    ///   - changes: nil for ShareAcknowledge.
    func begin(
        _ request: Request, group: String?, member: String?, epoch: Int32, work: Int,
        changes: (added: [SharedPartition], removed: [SharedPartition])?
    ) throws(ShareFailure) -> ShareExchange {
        guard request.context.take(work: work) else { throw ShareFailure(.policyViolation) }
        guard let group, let member, (1...Self.memberIDBytesMax).contains(member.utf8.count) else { throw ShareFailure(.invalidRequest) }
        let connection = request.connection
        // An entry node counts no epochs: each of its requests replaces the channel's session.
        guard changes != nil || epoch != ShareSessions.initialEpoch || connection.isForwarded else {
            throw ShareFailure(.invalidShareSessionEpoch)
        }
        let key = ShareSessions.Key(group: Name(group), member: Name(member), channel: connection.isForwarded ? connection.id : nil)
        switch sessions.advance(key, epoch: epoch, on: connection.id, changes: changes) {
        case .success(let session):
            if epoch == ShareSessions.initialEpoch { noteOpened(key, on: connection.id) }
            let holder = LockHolder(member: key.member, session: session.number)
            return ShareExchange(request: request, group: key.group, holder: holder, session: session, epoch: epoch)
        case .failure(.notFound): throw ShareFailure(.shareSessionNotFound)
        case .failure(.wrongEpoch): throw ShareFailure(.invalidShareSessionEpoch)
        case .failure(.limit(let setting)):
            let reason = "\(setting) allows no further share session on node \(localNode.id.rawValue)"
            leaders.rejections.note(
                "a share session", of: "\(request.context.principal)", limit: setting, reason: reason, in: runtime.environment)
            throw ShareFailure(.shareSessionLimitReached, reason)
        }
    }

    private func noteOpened(_ key: ShareSessions.Key, on connection: ConnectionID) {
        guard opened[connection, default: []].insert(key).inserted, let keys = opened[connection], keys.count.isMultiple(of: 64) else {
            return
        }
        opened[connection] = sessions.filter(keys, ownedBy: connection)
    }

    /// Call it once the acknowledgements are sent. If the request has closed its session, this frees the remaining records.
    func endIfFinal(_ exchange: ShareExchange) {
        guard exchange.epoch == ShareSessions.finalEpoch else { return }
        leaders.release(session: exchange.holder.session, of: exchange.group)
        exchange.request.connection.forwarding?.closeShareChannels(of: exchange.holder.session)
    }

    /// - Returns: nil if the fetch must ask all its partitions.
    func idlePartitions(for fetch: UInt64, in exchange: ShareExchange) -> IdleSharePartitions? {
        let connection = exchange.request.connection
        let session = exchange.session
        guard session.partitions.count >= IdleSharePartitions.partitionsMin, session.connection == connection.id,
            connection.forwarding == nil, !connection.isForwarded
        else { return nil }
        let version = cluster.metadata.version
        if let known = idle[connection.id] {
            // The partitions' reports reach only one fetch.
            guard fetches[known.fetch] == nil else { return nil }
            if known.applies(to: session, metadataVersion: version) {
                known.fetch = fetch
                return known
            }
        }
        idle[connection.id] = IdleSharePartitions(of: session, metadataVersion: version, core: runtime.index, fetch: fetch)
        return idle[connection.id]
    }

    func connectionClosed(_ connection: ConnectionID) {
        if !idle.isEmpty { idle[connection] = nil }
        guard !opened.isEmpty, let keys = opened.removeValue(forKey: connection) else { return }
        let closed = keys.compactMap { key in sessions.close(key, of: connection).map { (number: $0, group: key.group) } }
        for (number, group) in closed.sorted(by: { $0.number < $1.number }) { leaders.release(session: number, of: group) }
    }

    // MARK: - Leaders

    /// Also authorizes the request for the partition's topic.
    func server(of partition: SharedPartition, for request: Request) -> Server {
        guard let topic = cluster.metadata.topic(id: partition.topicID) else { return .nobody(ShareFailure(.unknownTopicId)) }
        guard accessControl.access(of: request).allows(.read, on: .topic, topic.name) else {
            return .nobody(ShareFailure(.topicAuthorizationFailed))
        }
        guard topic.partitions.indices.contains(Int(partition.index)) else { return .nobody(ShareFailure(.unknownTopicOrPartition)) }
        let id = topic.partitions[Int(partition.index)].group
        guard request.connection.forwarding != nil, let leader = liveCluster.leader(of: id)?.node, leader != localNode.id else {
            return .local(id)
        }
        return .remote(leader)
    }

    /// Whether a restore or a link has yet to set the group's start offset in the partition.
    func isHeld(_ partition: SharedPartition, for group: Name) -> Bool {
        let metadata = cluster.metadata
        return PendingRestore(in: metadata)?.holds(metadata.topic(id: partition.topicID)) ?? false
            || groupGate?.holds(group.text, in: partition.topicID) == true
    }

    /// The other node that leads a partition (KIP-951); nil if the client must refresh its metadata instead.
    func leaderHint(for partition: SharedPartition, to request: Request) -> (epoch: Int32, node: ShareFetchResponse.NodeEndpoint)? {
        let metadata = cluster.metadata
        guard !localNode.isSingleAddress(request.context.listener), let topic = metadata.topic(id: partition.topicID),
            let record = metadata.partition(topic.name, partition.index), let leader = liveCluster.leader(of: record.group),
            leader.node != localNode.id, let node = metadata.nodes[leader.node],
            let endpoint = node.endpoint(listener: request.context.listener.rawValue)
        else { return nil }
        return (
            leader.term.leaderEpoch,
            .with {
                $0.nodeId = node.id.rawValue
                $0.host = endpoint.host
                $0.port = Int32(endpoint.port)
                $0.rack = node.rack
            }
        )
    }

    // MARK: - Acknowledging

    /// - Parameter done: gets a result for each partition when all are committed or have failed; nil for success.
    func acknowledge(_ parts: [PartitionAcknowledgements], in exchange: ShareExchange, done: @escaping ([ShareFailure?]) -> Void) {
        let results = Collector<Result<Void, ShareFailure>>(count: parts.count) { all in
            done(all.map { if case .failure(let failure) = $0 { failure } else { nil } })
        }
        let finish = { (position: Int, failure: ShareFailure?) in results.set(position, failure.map { .failure($0) } ?? .success(())) }
        var byNode: [NodeID: [Int]] = [:]
        for (position, part) in parts.enumerated() {
            switch (server(of: part.partition, for: exchange.request), part.records) {
            case (.nobody(let failure), _): finish(position, failure)
            case (_, nil): finish(position, ShareFailure(.invalidRequest))
            case (.remote(let node), _): byNode[node, default: []].append(position)
            case (.local(let id), let records?):
                leaders.on(localNode.owner(of: id)) { [group = exchange.group, holder = exchange.holder] owner, done in
                    guard let leader = owner[group, id] else { return done(owner.absence(in: id, code: .unknownTopicOrPartition)) }
                    leader.acknowledge(records, by: holder, done: done)
                } done: { (failure: ShareFailure?) in
                    finish(position, failure)
                }
            }
        }
        for (node, positions) in byNode.sorted(by: { $0.key < $1.key }) {
            ShareForwarder(exchange: exchange, node: node).acknowledge(positions.map { parts[$0] }) { failures in
                for (position, failure) in zip(positions, failures) { finish(position, failure) }
            }
        }
    }
}
