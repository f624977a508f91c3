import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import Replication

/// Reads from their leaders those partitions of a fetch that this node's replicas cannot serve. Only a fetch on a single-address listener
/// has one. Confined to its core.
///
/// Partitions are identified by their index in ``FetchedPartitions``.
final class LeaderReads {
    typealias PartitionData = FetchResponse.PartitionData

    /// How often a waiting fetch looks for the leader of a partition that has none.
    private static let leaderPollInterval: Duration = .milliseconds(50)
    /// The limit for a response while responses fill their memory, or the client pipelines many fetches.
    private static let sparingBytesMax = 64 << 10
    private static let pipelineMax = 8

    private let session: ForwardingSession
    private let request: Request
    private let message: FetchRequest
    private var forwarder: Forwarder { session.forwarder }
    private var records: [Int: PartitionRecord] = [:]
    /// The partitions that the latest read did not get from this node's replicas, and their leaders. Nil: no leader has served it.
    private var sources: [Int: NodeID?] = [:]
    /// What a long poll has returned for the offsets of the next read.
    private var polled: [Int: (node: NodeID, data: PartitionData)] = [:]
    /// The partitions whose leaders returned records in the latest read, whether or not these fit the response.
    private var withRecords: Set<Int> = []
    private var busy: [ForwardingChannel] = []
    private var timer: Timers.ID?

    init(_ message: FetchRequest, _ request: Request, in session: ForwardingSession) {
        self.message = message
        self.request = request
        self.session = session
    }

    /// Whether the partition is not read from this node's replica.
    func isRemote(_ index: Int) -> Bool { sources[index] != nil }

    var isAllLocal: Bool { sources.isEmpty }

    /// Whether the latest read has used a follower on this node, which may not know the end of the log.
    var usesFollower: Bool {
        records.contains { !isRemote($0.key) && forwarder.liveCluster.leader(of: $0.value.group)?.node != forwarder.localNode.id }
    }

    /// The partitions that no leader has served. A fetch waits for their elections as it waits for records.
    var leaderless: Set<Int> { Set(sources.filter { $0.value == nil }.keys) }

    /// Call before each read. Picks the partitions that have no replica on this node, or one that is not in sync.
    func locate(_ partitions: FetchedPartitions) {
        let localNode = forwarder.localNode
        let liveCluster = forwarder.liveCluster
        let metadata = forwarder.cluster.metadata
        let sync = liveCluster.sync
        records = [:]
        sources = [:]
        withRecords = []
        session.knownEnds.makeRoom(for: partitions.targets.count)
        session.epochFence.makeRoom(for: partitions.targets.count)
        for (index, target) in partitions.targets.enumerated() where partitions.readableGroup(at: index) != nil {
            let topic = request.version >= 13 ? metadata.topic(id: target.key.topicID) : metadata.topics[target.key.topic]
            guard let record = topic?.partitions.dropFirst(Int(target.key.partition)).first else { continue }
            records[index] = record
            let leader = liveCluster.leader(of: record.group)?.node
            guard leader != localNode.id else { continue }
            let lags = leader.map { sync.lacking(record.group, ledBy: $0).contains(localNode.id) } ?? false
            if lags || !record.replicas.contains(localNode.id) || polled[index] != nil { sources[index] = .some(nil) }
        }
    }

    /// Call after the local read. Reads the remote partitions, and those for which a follower's result may differ from the leader's.
    /// - Parameters:
    ///   - mayWait: whether the fetch will wait if it has no records. If not, its response tells the client that it is at the end of the
    ///     log, which only the leader knows.
    ///   - done: gets the data that replaces the local results. It may be called before this returns.
    func read(
        after partitions: FetchedPartitions, bytesMax: Int, mayWait: Bool, done: @escaping ([(index: Int, data: PartitionData)]) -> Void
    ) {
        var results: [(index: Int, data: PartitionData)] = []
        var asked: [NodeID: [(index: Int, offset: Int64)]] = [:]
        for index in partitions.targets.indices {
            guard let record = records[index] else { continue }
            let local = partitions.data[index]
            if !isRemote(index), local.errorCode.isNone {
                session.knownEnds.note(local, of: record.group, isFromLeader: false)
                guard !partitions.hasRecords(at: index), !mayWait || mayLag(at: index, record.group, partitions) else { continue }
            }
            if let (node, data) = polled[index] {
                results.append((index, accept(data, at: index, from: node, partitions)))
            } else if let node = forwarder.server(of: .partition(record)), node != forwarder.localNode.id {
                asked[node, default: []].append((index, partitions.offsets[index]))
            } else if isRemote(index) || local.errorCode == .notLeaderOrFollower || local.errorCode == .offsetNotAvailable {
                results.append((index, accept(nil, at: index, from: forwarder.localNode.id, partitions)))
            }
        }
        polled = [:]
        var open = asked.count
        guard open > 0 else { return done(results) }
        for (node, places) in asked.sorted(by: { $0.key < $1.key }) {
            // With a wait but no minimum, the leader responds at once and does not wait for a download from the archive.
            fetch(places, of: partitions, from: node, waitMilliseconds: min(message.maxWaitMs, 1), bytes: 0...bytesMax) { [self] found in
                for (place, data) in zip(places, found) {
                    results.append((place.index, accept(data, at: place.index, from: node, partitions)))
                }
                open -= 1
                if open == 0 { done(results) }
            }
        }
    }

    /// The client's leader epoch, if it is newer than the one that this node knows. Only such an epoch is passed to a replica, which
    /// rejects it, and raises its own if the cluster was restored. ``fenceOldEpochs(in:)`` checks the others.
    func futureEpoch(at index: Int, _ partitions: FetchedPartitions) -> Int32? {
        let epoch = partitions.targets[index].currentLeaderEpoch
        guard epoch > 0, let record = records[index], epoch > forwarder.liveCluster.latestEpoch(of: record.group) else { return nil }
        return epoch
    }

    /// Call after each read. Fails the partitions that may have been truncated since the client last validated its position.
    func fenceOldEpochs(in partitions: inout FetchedPartitions) {
        let isMirror = request.connection.traits.contains(.copiesLeaderEpochs)
        for index in partitions.targets.indices {
            let clientEpoch = partitions.targets[index].currentLeaderEpoch
            guard clientEpoch >= 0, let group = records[index]?.group else { continue }
            // A consumer that has moved to a mirror waits past the end, and a promotion can give its offsets to other records.
            let isPastEnd = partitions.data[index].errorCode.isNone && partitions.offsets[index] > partitions.data[index].highWatermark
            let epoch = forwarder.liveCluster.latestEpoch(of: group)
            if !session.epochFence.admits(clientEpoch, to: group, inEpoch: epoch, hidesNextElection: !isMirror && !isPastEnd) {
                partitions.fail(at: index, with: .fencedLeaderEpoch)
            }
        }
    }

    /// Whether a follower that has returned no records may be behind. If another partition has records, the fetch responds at once, and a
    /// client that stops at the end of the log would take the follower's end for it.
    private func mayLag(at index: Int, _ group: RaftGroupID, _ partitions: FetchedPartitions) -> Bool {
        let local = partitions.data[index]
        let offset = partitions.offsets[index]
        let end = partitions.isCommittedOnly ? local.lastStableOffset : local.highWatermark
        return local.highWatermark < offset || end <= offset && !session.knownEnds.isReached(by: local, of: group)
    }

    private func accept(_ data: PartitionData?, at index: Int, from node: NodeID, _ partitions: FetchedPartitions) -> PartitionData {
        let local = isRemote(index) || !partitions.data[index].errorCode.isNone ? nil : partitions.data[index]
        guard let data, data.errorCode != .notLeaderOrFollower else {
            if let local { return local }
            sources[index] = .some(nil)
            return partitions.emptyData(at: index, error: .notLeaderOrFollower)
        }
        let hasRecords = (data.records?.count ?? 0) > 0
        if data.errorCode.isNone, let record = records[index] {
            session.knownEnds.note(data, of: record.group, isFromLeader: true)
            // The follower is up to date, so the fetch waits for its records.
            if let local, !hasRecords, local.highWatermark == data.highWatermark { return local }
        }
        sources[index] = node
        if hasRecords { withRecords.insert(index) } else { withRecords.remove(index) }
        return data
    }

    /// Sends a long poll to the leader of each remote partition.
    /// - Parameter didChange: called in a later turn when the fetch should read again, unless ``cancel()`` is called first.
    func wait(for partitions: FetchedPartitions, until deadline: Instant, bytesMax: Int, didChange: @escaping () -> Void) {
        var asked: [NodeID: [(index: Int, offset: Int64)]] = [:]
        for (index, source) in sources.sorted(by: { $0.key < $1.key }) {
            guard let source, let end = partitions.waitPosition(at: index)?.offset else { continue }
            asked[source, default: []].append((index, withRecords.contains(index) ? end : partitions.offsets[index]))
        }
        let runtime = forwarder.runtime
        if !leaderless.isEmpty { timer = runtime.setTimer(at: runtime.now + Self.leaderPollInterval, didChange) }
        let milliseconds = Int32(clamping: (deadline - runtime.now).milliseconds + 1)
        for (node, places) in asked.sorted(by: { $0.key < $1.key }) {
            fetch(places, of: partitions, from: node, waitMilliseconds: milliseconds, bytes: 1...max(1, bytesMax)) { [self] found in
                for (place, data) in zip(places, found) where place.offset == partitions.offsets[place.index] {
                    if let data, data.errorCode.isNone { polled[place.index] = (node, data) }
                }
                didChange()
            }
        }
    }

    /// Ends the reads and long polls in flight.
    func cancel() {
        if let timer = timer.take() { forwarder.runtime.cancelTimer(timer) }
        for channel in busy { channel.close() }
        busy = []
    }

    /// Call before the response. Reports the partitions that are electing a leader as having no new records. A fetch without a wait gets
    /// their errors, because its client would take an empty response for the end of the log.
    func hideElections(in partitions: inout FetchedPartitions) {
        guard message.maxWaitMs > 0 else { return }
        let now = forwarder.runtime.now
        let timeMax = forwarder.localNode.limits.forwarding.retryMax
        for index in leaderless {
            guard let group = records[index]?.group,
                let data = session.knownEnds.standIn(for: partitions.data[index], of: group, at: now, timeMax: timeMax)
            else { continue }
            partitions.store(data, at: index)
        }
    }

    /// Call after the response.
    func didRespond() { session.noteFetch(lacksLeader: !leaderless.isEmpty) }

    /// - Parameter bytes: the minimum and the maximum size of the records.
    private func fetch(
        _ places: [(index: Int, offset: Int64)], of partitions: FetchedPartitions, from node: NodeID, waitMilliseconds: Int32,
        bytes: ClosedRange<Int>, done: @escaping ([PartitionData?]) -> Void
    ) {
        let spares = request.connection.coreConnections.responsesAreFull || request.connection.requestsInFlight > Self.pipelineMax
        var fetch = FetchRequest()
        fetch.maxWaitMs = waitMilliseconds
        fetch.minBytes = Int32(bytes.lowerBound)
        fetch.isolationLevel = message.isolationLevel
        fetch.maxBytes = Int32(
            clamping: min(bytes.upperBound, spares ? Self.sparingBytesMax : forwarder.localNode.limits.forwarding.fetchBytesMax))
        for (index, offset) in places {
            let target = partitions.targets[index]
            if fetch.topics.last.map({ $0.topic == target.key.topic && $0.topicId == target.key.topicID }) != true {
                fetch.topics.append(
                    .with {
                        $0.topic = target.key.topic
                        $0.topicId = target.key.topicID
                    })
            }
            fetch.topics[fetch.topics.count - 1].partitions.append(
                .with {
                    $0.partition = target.key.partition
                    $0.currentLeaderEpoch = futureEpoch(at: index, partitions) ?? -1
                    $0.fetchOffset = offset
                    $0.partitionMaxBytes = target.bytesMax
                })
        }
        let keys = places.map { partitions.targets[$0.index].key }
        let channel = session.takeFetchChannel(to: node)
        busy.append(channel)
        // The first version with topic ids, or the last with names. This node converts the records for older clients.
        channel.send(fetch, version: request.version >= 13 ? 13 : 12, clientID: request.clientID) { [self] reply in
            busy.removeAll { $0 === channel }
            session.returnFetchChannel(channel, to: node)
            let found = (reply.response?.responses ?? []).flatMap { topic in
                topic.partitions.map { (FetchTarget.Key(topic: topic.topic, topicID: topic.topicId, partition: $0.partitionIndex), $0) }
            }
            done(matchResults(found, to: keys))
        }
    }
}
