import Environment
import KafkaProtocol

/// The pending offsets of open transactions, for all groups of a shard (KIP-98).
package struct TransactionalOffsets: Equatable, Sendable {
    struct Producer: Equatable, Sendable {
        /// The number of the producer's newest transaction whose marker this shard has written.
        var ended: UInt64 = 0
        /// The number of the transaction that has pending offsets here; nil if there is none.
        var open: UInt64?
        /// The groups for which that transaction has pending offsets.
        var groups: Set<Name> = []
        var changedAt: WallTime
    }

    /// By producer id.
    var producers: [Int64: Producer] = [:]
    /// By group, and by producer id.
    var offsets = NameTable<[Int64: OffsetTable]>()
    var order = PendingOffsetOrder()
    /// When producers without an open transaction were last checked for expiry.
    var sweptAt = WallTime(milliseconds: 0)

    /// How long an ended transaction is remembered. No delayed request of it can arrive after that.
    private static let endedMilliseconds: Int64 = 3_600_000

    package init() {}

    /// Whether this transaction, or a later one of the same producer, has ended.
    func hasEnded(_ transaction: GroupTransaction) -> Bool { (producers[transaction.producerID]?.ended ?? 0) >= transaction.number }

    /// The number of the producer's transaction that has pending offsets here; nil if there is none.
    package func open(of producer: Int64) -> UInt64? { producers[producer]?.open }

    /// The transactions that have pending offsets here, in no order.
    package var allOpen: [GroupTransaction] {
        producers.compactMap { id, producer in producer.open.map { GroupTransaction(producerID: id, number: $0) } }
    }

    /// The groups for which the producer's open transaction has pending offsets.
    func groups(of producer: Int64) -> [String] { producers[producer]?.groups.sorted().map(\.text) ?? [] }

    func has(_ group: String) -> Bool { offsets[group] != nil }

    /// Whether an open transaction has a pending offset for the partition.
    func has(_ group: String, _ topic: String, _ partition: Int32) -> Bool {
        offsets[group]?.values.contains { $0[topic, partition] != nil } ?? false
    }

    /// The producers with a pending offset for the partition, in no order.
    func writers(of partition: GroupPartition, in group: String) -> [Int64] {
        offsets[group]?.compactMap { $1[partition.topic, partition.partition] == nil ? nil : $0 } ?? []
    }

    /// Those of `changes` for which several producers have a pending offset.
    func overlapping(_ changes: [GroupRecord.OffsetChange], in group: String) -> [GroupPartition] {
        guard offsets[group]?.count ?? 0 > 1 else { return [] }
        return changes.map(\.partition).filter { writers(of: $0, in: group).count > 1 }
    }

    mutating func noteLatest(_ producer: Int64, for partitions: [GroupPartition], of group: String) {
        for partition in partitions {
            let pending = writers(of: partition, in: group)
            if pending.contains(producer) { order.noteWrite(by: producer, to: partition, of: group, pending: pending) }
        }
    }

    mutating func commit(_ changes: [GroupRecord.OffsetChange], of group: String, in transaction: GroupTransaction, at time: WallTime) {
        let id = transaction.producerID
        if let open = producers[id]?.open, open != transaction.number { forget(id, commits: false) }
        var producer = producers.removeValue(forKey: id) ?? Producer(changedAt: time)
        producer.open = transaction.number
        producer.groups.insert(Name(group))
        producer.changedAt = time
        producers[id] = producer
        offsets[group, default: [:]][id, default: OffsetTable()].set(changes)
    }

    /// - Returns: the transaction's pending offsets, sorted by group.
    mutating func end(_ transaction: GroupTransaction, commits: Bool, at time: WallTime) -> [(group: String, offsets: OffsetTable)] {
        let id = transaction.producerID
        var ended: [(group: String, offsets: OffsetTable)] = []
        if let open = producers[id]?.open, open <= transaction.number { ended = forget(id, commits: commits) }
        producers[id, default: Producer(changedAt: time)].ended = max(producers[id]?.ended ?? 0, transaction.number)
        producers[id]?.changedAt = time
        sweep(at: time)
        return ended
    }

    mutating func setOrigin(_ origin: OffsetOrigin, of topic: String, in group: String) {
        for id in Array((offsets[group] ?? [:]).keys) { offsets[group]?[id]?.setOrigin(origin, of: topic) }
    }

    /// Drops the partitions' pending offsets. A plain commit or a removal supersedes earlier writes of open transactions.
    mutating func remove(_ partitions: @autoclosure () -> [GroupPartition], of group: String) {
        guard let producers = offsets[group]?.keys else { return }
        let partitions = partitions()
        for id in producers { offsets[group]?[id]?.remove(partitions) }
        order.remove(partitions, of: group)
    }

    mutating func remove(_ group: String) {
        guard let producers = offsets[group]?.keys else { return }
        offsets[group] = nil
        order.remove(group)
        for id in producers { self.producers[id]?.groups.remove(Name(group)) }
    }

    /// Removes and returns a producer's pending offsets. The producer then has no open transaction here.
    @discardableResult
    private mutating func forget(_ id: Int64, commits: Bool) -> [(group: String, offsets: OffsetTable)] {
        let groups = producers[id]?.groups ?? []
        producers[id]?.groups = []
        producers[id]?.open = nil
        return groups.sorted().map(\.text).compactMap { group in
            for (partition, superseded) in order.end(id, in: group, commits: commits) {
                for other in superseded { offsets[group]?[other]?.remove(partition) }
            }
            let table = offsets[group]?.removeValue(forKey: id)
            if offsets[group]?.isEmpty ?? false { offsets[group] = nil }
            return table.map { (group, $0) }
        }
    }

    private mutating func sweep(at time: WallTime) {
        let oldest = time.milliseconds - Self.endedMilliseconds
        guard sweptAt.milliseconds < oldest else { return }
        sweptAt = time
        producers = producers.filter { $0.value.open != nil || $0.value.changedAt.milliseconds >= oldest }
    }
}

/// Identifies a transaction at its participants.
package struct GroupTransaction: Equatable, Sendable {
    package var producerID: Int64
    /// The transaction's number under its transactional id, starting at 1.
    package var number: UInt64

    package init(producerID: Int64, number: UInt64) {
        self.producerID = producerID
        self.number = number
    }
}
