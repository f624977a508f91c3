import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Replication
import Storage

/// The read of one partition of a fetch.
struct PartitionRead: Sendable {
    /// The partition's index in ``FetchedPartitions``.
    var index: Int
    var group: RaftGroupID
    var request: ReadRequest

    /// Runs on the core that owns the partitions. `done` gets the results in the order of `reads`.
    static func perform(
        _ reads: [PartitionRead], with engine: any StorageEngine, done: @escaping ([Result<ReadOutcome, StorageError>]) -> Void
    ) {
        let results = Collector(count: reads.count, done)
        for (position, read) in reads.enumerated() {
            engine.read(read.request, from: read.group) { results.set(position, $0) }
        }
    }
}

/// The partitions of one fetch and what was read from them, with Kafka's rules for the size of a response.
///
/// All arrays are indexed like ``targets``.
struct FetchedPartitions {
    typealias PartitionData = FetchResponse.PartitionData

    let targets: [FetchTarget]
    private let isolationLevel: Int8
    /// Each partition's Raft group, or the reason why it cannot be read.
    private var groups: [Result<RaftGroupID, ErrorCode>] = []
    /// The replicas in the client's rack (KIP-392).
    private(set) var nearerReplicas: [RaftGroupID: [NodeID]] = [:]
    /// The offsets to read from. They move past transaction markers, which Fetch v0 to v3 cannot represent.
    private(set) var offsets: [Int64]
    /// The results of the latest read.
    private(set) var data: [PartitionData] = []
    /// The partitions whose records are being downloaded from the archive. The other partitions do not wait for them.
    private var downloading: Set<Int> = []

    init(_ targets: [FetchTarget], isolationLevel: Int8) {
        self.targets = targets
        self.isolationLevel = isolationLevel
        offsets = targets.map(\.offset)
    }

    var isCommittedOnly: Bool { isolationLevel == 1 }

    /// Nil if the partition does not exist, or the client is not authorized to read it.
    func group(at index: Int) -> RaftGroupID? { if case .success(let group) = groups[index] { group } else { nil } }

    /// Also nil if the request's limit for the partition is invalid.
    func readableGroup(at index: Int) -> RaftGroupID? { targets[index].bytesMax >= 0 ? group(at: index) : nil }

    func records(at index: Int) -> RecordData { data[index].records ?? .empty }

    func hasRecords(at index: Int) -> Bool { recordBytes(at: index) > 0 }

    private func recordBytes(at index: Int) -> Int { data[index].records?.count ?? 0 }

    // MARK: - Before a read

    /// Authorizes each partition and finds its Raft group.
    /// - Parameter session: its partitions are indexed like ``targets``.
    mutating func locate(
        in metadata: MetadataImage, usesTopicIDs: Bool, session: FetchSession.Selection?, access: Access, isFromReplica: Bool,
        findNearerReplicas: (PartitionRecord, MetadataImage) -> [NodeID]?
    ) {
        var previous: (key: FetchTarget.Key, topic: TopicRecord?)?
        // Kafka requires only ClusterAction of a replica. No Martlet node replicates through Fetch, so Read is required as well.
        let mayFetch = !isFromReplica || access.allowsOnCluster(.clusterAction)
        groups = targets.enumerated().map { position, target in
            guard mayFetch else { return .failure(.topicAuthorizationFailed) }
            if previous?.key.hasSameTopic(as: target.key) != true {
                previous = (target.key, usesTopicIDs ? metadata.topic(id: target.key.topicID) : metadata.topics[target.key.topic])
            }
            let topic = previous?.topic
            if let name = usesTopicIDs ? topic?.name : target.key.topic, !access.allows(.read, on: .topic, name) {
                return .failure(.topicAuthorizationFailed)
            }
            guard let topic else {
                return .failure(usesTopicIDs && session?.partitions[position].wasKnown != true ? .unknownTopicId : .unknownTopicOrPartition)
            }
            let index = Int(target.key.partition)
            guard topic.partitions.indices.contains(index) else { return .failure(.unknownTopicOrPartition) }
            let partition = topic.partitions[index]
            nearerReplicas[partition.group] = findNearerReplicas(partition, metadata)
            return .success(partition.group)
        }
    }

    /// Discards the previous read, and sets the errors of the partitions that cannot be read.
    mutating func resetData() {
        downloading = []
        data = targets.indices.map { index in
            switch groups[index] {
            case .failure(let code): emptyData(at: index, error: code)
            case .success: emptyData(at: index, error: targets[index].bytesMax >= 0 ? .none : .invalidFetchSize)
            }
        }
    }

    func emptyData(at index: Int, error: ErrorCode) -> PartitionData {
        .with {
            $0.partitionIndex = targets[index].key.partition
            $0.errorCode = error
            $0.highWatermark = -1
            $0.records = .empty
        }
    }

    // MARK: - Results

    mutating func store(_ result: Result<ReadOutcome, StorageError>, of read: PartitionRead, liveCluster: LiveCluster) {
        let index = read.index
        // As in Kafka, the list of aborted transactions is null unless the isolation level asks for it.
        data[index].abortedTransactions = isolationLevel == 0 ? nil : []
        switch result {
        case .success(let outcome): store(outcome, at: index)
        case .failure(let error):
            data[index].errorCode = ErrorCode(error, to: .fetch)
            switch error {
            case .notLeader, .fencedLeaderEpoch:
                guard let leader = liveCluster.leader(of: read.group) else { return }
                data[index].currentLeader = .with {
                    $0.leaderId = leader.node.rawValue
                    $0.leaderEpoch = leader.term.leaderEpoch
                }
            default: break
            }
        }
    }

    private mutating func store(_ outcome: ReadOutcome, at index: Int) {
        data[index].highWatermark = outcome.highWatermark
        data[index].lastStableOffset = outcome.lastStableOffset
        data[index].logStartOffset = outcome.logStart
        switch outcome.availability {
        case .local: data[index].records = outcome.records
        case .downloading: downloading.insert(index)
        }
        if !outcome.aborted.isEmpty {
            data[index].abortedTransactions = outcome.aborted.map { aborted in
                .with {
                    $0.producerId = aborted.producerID
                    $0.firstOffset = aborted.firstOffset
                }
            }
        }
        if let node = outcome.preferredReplica { data[index].preferredReadReplica = node.rawValue }
        if let diverging = outcome.divergingEpoch {
            data[index].divergingEpoch = .with {
                $0.epoch = diverging.epoch
                $0.endOffset = diverging.endOffset
            }
        }
    }

    /// - Returns: true if the partition must be read again: its records were only transaction markers, and more records follow.
    mutating func storeConverted(_ result: Result<FetchConversion.Outcome, FetchConversionError>, at index: Int) -> Bool {
        switch result {
        case .success(let outcome):
            data[index].records = outcome.records
            // Skip the markers, or the client would request them forever.
            guard let end = outcome.leftOutEnd, end > offsets[index] else { return false }
            offsets[index] = end
            return end < data[index].highWatermark
        case .failure(let error):
            fail(at: index, with: error.code)
            return false
        }
    }

    /// Stores what another node has read.
    mutating func store(_ remote: PartitionData, at index: Int) {
        data[index] = remote
        downloading.remove(index)
    }

    mutating func replaceRecords(at index: Int, with records: RecordData) { data[index].records = records }

    /// For a client that may not know the leaders: it uses a single-address listener, or a version without their addresses.
    mutating func removeLeaderHints() {
        for index in data.indices { data[index].currentLeader = .init() }
    }

    mutating func fail(at index: Int, with code: ErrorCode) {
        data[index].records = .empty
        data[index].errorCode = code
    }

    // MARK: - After a read

    /// Drops records that exceed the limits. The first partition with records is always kept, and the others as long as they fit.
    /// - Returns: a partition of which a part may fit, and the bytes left for it. Read it again, and then call this again.
    mutating func trim(to bytesMax: Int, mayRefill: Bool) -> (index: Int, bytesMax: Int)? {
        var left = bytesMax
        var isFirst = true
        for index in data.indices {
            let count = recordBytes(at: index)
            guard count > 0 else { continue }
            if isFirst || count <= min(left, Int(targets[index].bytesMax)) {
                left -= min(left, count)
            } else {
                data[index].records = .empty
                // Records above the partition's own limit are a single batch, so no part of them fits.
                if mayRefill, left >= RecordBatchHeader.byteCount, count <= Int(targets[index].bytesMax) { return (index, left) }
            }
            isFirst = false
        }
        return nil
    }

    /// Drops the records of closed files that exceed the memory for their copies. The first are always kept.
    mutating func trimCopies(to bytesMax: Int) {
        var copied = 0
        for index in data.indices where records(at: index).isInClosedFile {
            let count = recordBytes(at: index)
            if copied == 0 || copied + count <= bytesMax { copied += count } else { data[index].records = .empty }
        }
    }

    /// Kafka's rule for responding without a wait: enough bytes, an error in an existing partition, a diverging epoch, a nearer replica,
    /// or no partition to wait for.
    /// - Parameters:
    ///   - awaited: partitions whose errors are no reason to respond.
    ///   - hasIdlePartitions: whether the fetch's session has further partitions to wait for.
    func isSufficient(bytesMin: Int, awaited: Set<Int>, hasIdlePartitions: Bool) -> Bool {
        var bytes = 0
        var canWait = hasIdlePartitions
        for (index, partition) in data.enumerated() where group(at: index) != nil {
            canWait = true
            if !awaited.isEmpty, awaited.contains(index) { continue }
            if !partition.errorCode.isNone || partition.divergingEpoch.epoch >= 0 || partition.preferredReadReplica >= 0 { return true }
            bytes += partition.records?.count ?? 0
        }
        return !canWait || bytes >= bytesMin
    }

    /// Whether the client has read all that it may read. A partition can also lack records because they did not fit the response.
    func isAtEnd(at index: Int) -> Bool { offsets[index] >= readableEnd(at: index) }

    private func readableEnd(at index: Int) -> Int64 { isCommittedOnly ? data[index].lastStableOffset : data[index].highWatermark }

    /// Where to wait in a partition: at the fetch offset during a download, and otherwise at the end of the readable records.
    func waitPosition(at index: Int) -> PartitionWait.Position? {
        guard let group = group(at: index) else { return nil }
        let end = readableEnd(at: index)
        return PartitionWait.Position(group: group, offset: downloading.contains(index) ? offsets[index] : max(offsets[index], end))
    }
}
