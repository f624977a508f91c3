import Environment
import KafkaMessages
import KafkaProtocol

/// The partitions that a client fetches repeatedly. Its requests and their responses list only those that have changed (KIP-227).
struct FetchSession: Sendable {
    struct Partition: Sendable {
        var target: FetchTarget
        /// The offsets in the previous response. -1 forces the partition into the next response.
        var highWatermark: Int64 = -1
        var logStart: Int64 = -1
        /// Whether the topic id ever resolved in this session. A topic that is deleted later is then an unknown partition, not an unknown
        /// id.
        var wasKnown = false
    }

    let id: Int32
    /// The epoch that the next request must carry.
    private(set) var nextEpoch: Int32 = 1
    let usesTopicIDs: Bool
    var lastUsed: Instant
    /// In read order. Partitions that have returned records move to the end, so that none starves.
    private(set) var partitions: [Partition] = []

    private let mutant: Mutant?

    init(id: Int32, targets: [FetchTarget], usesTopicIDs: Bool, at now: Instant, mutant: Mutant? = nil) {
        self.id = id
        self.mutant = mutant
        self.usesTopicIDs = usesTopicIDs
        lastUsed = now
        partitions = targets.map { Partition(target: $0) }
    }

    /// Wraps from `Int32.max` to 1, because 0 and -1 are reserved.
    mutating func advanceEpoch() { nextEpoch = nextEpoch == .max ? 1 : nextEpoch + 1 }

    /// Applies the changes of an incremental request.
    mutating func update(_ targets: [FetchTarget], forgotten: [FetchTarget.Key]) {
        if !forgotten.isEmpty {
            let gone = Set(forgotten)
            partitions.removeAll { gone.contains($0.target.key) }
        }
        guard !targets.isEmpty else { return }
        var places: [FetchTarget.Key: Int] = [:]
        for (place, partition) in partitions.enumerated() { places[partition.target.key] = place }
        for target in targets {
            if let place = places[target.key] {
                if mutant == .sessionChangeForgotten { continue }
                partitions[place].target = target
            } else {
                partitions.append(Partition(target: target))
            }
        }
    }

    /// Records a response, and returns the partitions that have changed since the previous one.
    /// - Parameter responses: the response's data by partition. A partition that was not read has no entry.
    mutating func noteResponse(_ responses: [FetchTarget.Key: FetchResponse.PartitionData], known: Set<FetchTarget.Key>) -> Set<
        FetchTarget.Key
    > {
        var changed: Set<FetchTarget.Key> = []
        var withRecords: [Partition] = []
        var others: [Partition] = []
        for var partition in partitions {
            let key = partition.target.key
            guard let response = responses[key] else {
                others.append(partition)
                continue
            }
            if known.contains(key) { partition.wasKnown = true }
            let hasRecords = (response.records?.count ?? 0) > 0
            let hasNewRecords = hasRecords && mutant != .sessionRecordsKeptBack
            if hasNewRecords || !response.errorCode.isNone || response.highWatermark != partition.highWatermark
                || response.logStartOffset != partition.logStart || response.divergingEpoch.epoch >= 0
                || response.preferredReadReplica >= 0
            {
                changed.insert(key)
            }
            // After an error, list the partition in the next response too, so that the client sees it recover.
            partition.highWatermark = response.errorCode.isNone ? response.highWatermark : -1
            partition.logStart = response.logStartOffset
            if hasRecords { withRecords.append(partition) } else { others.append(partition) }
        }
        partitions = others + withRecords
        return changed
    }
}
