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

        /// - Returns: whether the response has news other than records.
        fileprivate mutating func note(_ response: FetchResponse.PartitionData) -> Bool {
            let hasMoved = response.highWatermark != highWatermark || response.logStartOffset != logStart
            // After an error, list the partition in the next response too, so that the client sees it recover.
            highWatermark = response.errorCode.isNone ? response.highWatermark : -1
            logStart = response.logStartOffset
            return hasMoved || !response.errorCode.isNone || response.divergingEpoch.epoch >= 0 || response.preferredReadReplica >= 0
        }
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
        var unmatched = Dictionary(targets.lazy.map { ($0.key, $0) }) { $1 }
        // The partitions that returned records have moved to the end, and they are usually the ones that change.
        for place in partitions.indices.reversed() {
            guard let target = unmatched.removeValue(forKey: partitions[place].target.key) else { continue }
            if mutant != .sessionChangeForgotten { partitions[place].target = target }
            if unmatched.isEmpty { return }
        }
        partitions += targets.filter { unmatched[$0.key] != nil }.map { Partition(target: $0) }
    }

    /// Records a response. The result and all parameters are indexed like `targets`.
    /// - Parameter exists: whether the partition was found.
    /// - Returns: whether each partition has changed since the previous response.
    mutating func noteResponse(to targets: [FetchTarget], _ data: [FetchResponse.PartitionData], exists: (Int) -> Bool) -> [Bool] {
        // The order differs only if another request has used the session meanwhile.
        let isAligned = targets.count == partitions.count && targets.indices.allSatisfy { targets[$0].key == partitions[$0].target.key }
        let indices: [FetchTarget.Key: Int] = isAligned ? [:] : Dictionary(zip(targets.map(\.key), targets.indices)) { $1 }
        var changed = [Bool](repeating: false, count: targets.count)
        var withRecords: [Partition] = []
        for place in partitions.indices {
            var hasRecords = false
            if let index = isAligned ? place : indices[partitions[place].target.key] {
                if exists(index) { partitions[place].wasKnown = true }
                hasRecords = (data[index].records?.count ?? 0) > 0
                changed[index] = partitions[place].note(data[index]) || (hasRecords && mutant != .sessionRecordsKeptBack)
            }
            if hasRecords { withRecords.append(partitions[place]) } else { partitions.swapAt(place - withRecords.count, place) }
        }
        partitions.replaceSubrange((partitions.count - withRecords.count)..., with: withRecords)
        return changed
    }
}
