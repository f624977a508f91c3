import KafkaProtocol

/// The order in which open transactions wrote an offset for the same group and partition.
///
/// As in Kafka, a group keeps the committed offset that was written last, in whatever order the transaction markers arrive. Only partitions
/// with pending offsets of two or more producers have an entry.
struct PendingOffsetOrder: Equatable, Sendable {
    /// By group and partition: the producer ids, earliest write first.
    private(set) var writers = NameTable<[GroupPartition: [Int64]]>()

    /// Records that `producer` wrote last.
    /// - Parameter pending: all producers with a pending offset for the partition. Those not yet listed wrote before the listed ones.
    mutating func noteWrite(by producer: Int64, to partition: GroupPartition, of group: String, pending: [Int64]) {
        let listed = writers[group]?[partition] ?? []
        let earlier = pending.filter { !listed.contains($0) }.sorted() + listed
        set(earlier.filter { $0 != producer } + [producer], for: partition, of: group)
    }

    /// Removes a producer whose transaction has ended.
    /// - Returns: for a commit, the producers whose pending offsets it supersedes, by partition. They are removed, too.
    mutating func end(_ producer: Int64, in group: String, commits: Bool) -> [GroupPartition: [Int64]] {
        var superseded: [GroupPartition: [Int64]] = [:]
        for (partition, producers) in writers[group] ?? [:] {
            guard let place = producers.firstIndex(of: producer) else { continue }
            if commits { superseded[partition] = Array(producers[..<place]) }
            set((commits ? [] : producers[..<place]) + Array(producers[(place + 1)...]), for: partition, of: group)
        }
        return superseded
    }

    mutating func remove(_ partitions: [GroupPartition], of group: String) {
        for partition in partitions where writers[group] != nil { set([], for: partition, of: group) }
    }

    mutating func remove(_ group: String) { writers[group] = nil }

    mutating func set(_ producers: [Int64], for partition: GroupPartition, of group: String) {
        writers[group, default: [:]][partition] = producers.count > 1 ? producers : nil
        if writers[group]?.isEmpty ?? false { writers[group] = nil }
    }
}
