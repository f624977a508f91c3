import Environment
import KafkaMessages
import KafkaProtocol
import Storage

/// The partitions that a client fetches repeatedly. Its requests and their responses list only those that have changed (KIP-227).
///
/// A request reads only the *active* partitions. The others are ``IdlePartitions``, and cost it nothing.
struct FetchSession: Sendable {
    struct Partition: Sendable {
        var target: FetchTarget
        /// The place in the read order. Partitions that have returned records move to the end, so that none starves.
        var rank: UInt64
        /// The offsets in the previous response. -1 forces the partition into the next response.
        var highWatermark: Int64 = -1
        var logStart: Int64 = -1
        /// Whether the topic id ever resolved in this session. A topic that is deleted later is then an unknown partition, not an unknown
        /// id.
        var wasKnown = false

        /// Whether the response has news other than records.
        fileprivate func isChanged(by response: FetchResponse.PartitionData) -> Bool {
            let hasMoved = response.highWatermark != highWatermark || response.logStartOffset != logStart
            return hasMoved || !response.errorCode.isNone || response.divergingEpoch.epoch >= 0 || response.preferredReadReplica >= 0
        }

        fileprivate mutating func note(_ response: FetchResponse.PartitionData) {
            // After an error, list the partition in the next response too, so that the client sees it recover.
            highWatermark = response.errorCode.isNone ? response.highWatermark : -1
            logStart = response.logStartOffset
        }
    }

    /// What one request reads of its session.
    struct Selection: Sendable {
        let id: Int32
        /// Tells the request from the session's other requests.
        let nextEpoch: Int32
        /// Nil for the full fetch that opens the session.
        let conditions: FetchConditions?
        /// The active partitions, in read order.
        let partitions: [Partition]
        /// Whether the session has further partitions, which are idle.
        let isPartial: Bool
        /// See ``IdlePartitions/version``.
        let idleVersion: UInt64

        var isOfEmptySession: Bool { partitions.isEmpty && !isPartial }
    }

    let id: Int32
    /// The epoch that the next request must carry.
    private(set) var nextEpoch: Int32 = 1
    let usesTopicIDs: Bool
    var lastUsed: Instant
    /// In read order if `isSorted`.
    private(set) var active: [Partition] = []
    private var isSorted = true
    var idle = IdlePartitions()
    /// Those under which the idle partitions were read.
    private var conditions: FetchConditions?
    private var lastRank: UInt64 = 0

    init(id: Int32, targets: [FetchTarget], usesTopicIDs: Bool, at now: Instant) {
        self.id = id
        self.usesTopicIDs = usesTopicIDs
        lastUsed = now
        append(targets)
    }

    var partitionCount: Int { active.count + idle.count }

    // MARK: - Requests and responses

    /// Wraps from `Int32.max` to 1, because 0 and -1 are reserved.
    mutating func advanceEpoch() { nextEpoch = nextEpoch == .max ? 1 : nextEpoch + 1 }

    /// Applies the changes of an incremental request.
    mutating func update(_ targets: [FetchTarget], forgotten: [FetchTarget.Key]) {
        if !forgotten.isEmpty {
            let gone = Set(forgotten.filter { idle.remove($0) == nil })
            active = active.filter { !gone.contains($0.target.key) }
        }
        guard !targets.isEmpty else { return }
        // Some clients repeat partitions that have not changed.
        let targets = idle.isEmpty ? targets : targets.filter { idle[$0.key]?.target != $0 }
        for target in targets { activate(target.key) }
        var unmatched = Dictionary(targets.lazy.map { ($0.key, $0) }) { $1 }
        // The partitions that returned records have moved to the end, and they are usually the ones that change.
        for place in active.indices.reversed() {
            guard let target = unmatched.removeValue(forKey: active[place].target.key) else { continue }
            active[place].target = target
            if unmatched.isEmpty { return }
        }
        append(targets.filter { unmatched[$0.key] != nil })
    }

    private mutating func append(_ targets: [FetchTarget]) {
        active.reserveCapacity(active.count + targets.count)
        for target in targets {
            lastRank += 1
            active.append(Partition(target: target, rank: lastRank))
        }
    }

    /// The partitions that the newest request must read now.
    mutating func select(under current: FetchConditions?) -> Selection {
        if current != conditions {
            conditions = current
            activateAll()
        }
        if !isSorted { active.sort { $0.rank < $1.rank } }
        isSorted = true
        return Selection(
            id: id, nextEpoch: nextEpoch, conditions: current, partitions: active, isPartial: !idle.isEmpty, idleVersion: idle.version)
    }

    /// Records a response. The result and all parameters are indexed like `targets`.
    /// - Parameter exists: whether the partition was found.
    /// - Returns: whether each partition has changed since the previous response.
    mutating func noteResponse(to targets: [FetchTarget], _ data: [FetchResponse.PartitionData], exists: (Int) -> Bool) -> [Bool] {
        // They differ if partitions have become idle or active meanwhile, or another request has used the session.
        let isAligned = targets.count == active.count && targets.indices.allSatisfy { targets[$0].key == active[$0].target.key }
        if !isAligned { activateChanged(of: targets, data) }
        let indices: [FetchTarget.Key: Int] = isAligned ? [:] : Dictionary(zip(targets.map(\.key), targets.indices)) { $1 }
        var changed = [Bool](repeating: false, count: targets.count)
        var withRecords: [Partition] = []
        for place in active.indices {
            var hasRecords = false
            if let index = isAligned ? place : indices[active[place].target.key] {
                if exists(index) { active[place].wasKnown = true }
                hasRecords = (data[index].records?.count ?? 0) > 0
                changed[index] = active[place].isChanged(by: data[index]) || hasRecords
                active[place].note(data[index])
            }
            if hasRecords {
                lastRank += 1
                active[place].rank = lastRank
                withRecords.append(active[place])
            } else {
                active.swapAt(place - withRecords.count, place)
            }
        }
        active.replaceSubrange((active.count - withRecords.count)..., with: withRecords)
        return changed
    }

    // MARK: - Idle partitions

    /// Stops reading partitions whose watches have started.
    /// - Returns: the candidates that a later request or response has made obsolete. Their watches must be cancelled.
    mutating func makeIdle(_ candidates: [IdleCandidate], under readConditions: FetchConditions) -> [IdleCandidate] {
        guard readConditions == conditions else { return candidates }
        var unmatched = Dictionary(candidates.lazy.map { ($0.target.key, $0) }) { $1 }
        for partition in exchange(&active, with: []) {
            if let candidate = unmatched[partition.target.key], candidate.target == partition.target,
                candidate.watch.highWatermark == partition.highWatermark, candidate.watch.logStart == partition.logStart
            {
                idle.insert(partition, candidate.registration)
                unmatched[partition.target.key] = nil
            } else {
                active.append(partition)
            }
        }
        return candidates.filter { unmatched[$0.target.key] != nil }
    }

    /// Handles the notification of a partition's watch.
    mutating func activate(_ key: FetchTarget.Key, notifiedBy registration: IdlePartitions.Registration) {
        if let partition = idle.remove(key, notifiedBy: registration) { addActive(partition) }
    }

    mutating func activateAll() {
        for partition in idle.removeAll() { addActive(partition) }
    }

    private mutating func activateChanged(of targets: [FetchTarget], _ data: [FetchResponse.PartitionData]) {
        for (target, response) in zip(targets, data) {
            guard let partition = idle[target.key] else { continue }
            if partition.isChanged(by: response) || (response.records?.count ?? 0) > 0 { activate(target.key) }
        }
    }

    private mutating func activate(_ key: FetchTarget.Key) {
        if let partition = idle.remove(key) { addActive(partition) }
    }

    private mutating func addActive(_ partition: Partition) {
        active.append(partition)
        isSorted = false
    }
}
