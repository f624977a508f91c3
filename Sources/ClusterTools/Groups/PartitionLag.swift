package import KafkaClient

/// A consumer group's lag in one partition.
package struct PartitionLag: Encodable, Equatable {
    package var topic: String
    package var partition: Int32
    /// The committed offset, which is that of the next record to read. Nil if there is none.
    package var committed: Int64?
    /// Nil if the partition does not exist.
    package var logStart: Int64?
    package var logEnd: Int64?
    /// The number of unconsumed records, not counting those that retention has deleted. Never negative; nil if unknown.
    package var lag: Int64?
    /// The age of the first unconsumed record, in milliseconds. Nil if it was not requested, or the record has no timestamp.
    package var ageMs: Int64?
    /// Records that retention deleted before the group had read them.
    package var lost: Int64?
    /// The metadata that the client committed with the offset.
    package var metadata: String?
    /// The member to which the partition is assigned.
    package var member: String?
    package var client: String?
    package var host: String?
    /// True if the member has yet to revoke the partition; otherwise nil.
    package var revoking: Bool?
    /// The member that has the partition in its target assignment, but does not own it yet.
    package var nextMember: String?

    /// One for each partition that has a committed offset, an owner or a next owner, in order.
    package static func rows(
        of group: GroupDescription, committed: [TopicPartition: GroupOffset], starts: [TopicPartition: Int64], ends: [TopicPartition: Int64]
    ) -> [PartitionLag] {
        let revoking = Set(group.members.flatMap(\.revoking))
        let next = Dictionary(group.members.flatMap { member in member.awaited.map { ($0, member.id) } }) { first, _ in first }
        return rows(committed: committed, starts: starts, ends: ends, owners: group.owners, including: Array(next.keys)).map { row in
            var row = row
            let place = TopicPartition(row.topic, row.partition)
            (row.revoking, row.nextMember) = (revoking.contains(place) ? true : nil, next[place])
            return row
        }
    }

    /// One for each partition that has a committed offset or an owner, in order.
    static func rows(
        committed: [TopicPartition: GroupOffset], starts: [TopicPartition: Int64], ends: [TopicPartition: Int64],
        owners: [TopicPartition: GroupDescription.Member], including others: [TopicPartition] = []
    ) -> [PartitionLag] {
        Set(committed.keys).union(owners.keys).union(others).sorted().map { place in
            let offset = committed[place]
            let owner = owners[place]
            var row = PartitionLag(
                topic: place.topic, partition: place.partition, committed: offset?.offset, logStart: starts[place], logEnd: ends[place],
                metadata: offset.flatMap { $0.metadata.isEmpty ? nil : $0.metadata }, member: owner?.id, client: owner?.clientID,
                host: owner?.host)
            if let committed = offset?.offset, let start = starts[place], let end = ends[place] {
                // The committed offset may be past the log end offset that was read, or before the log start offset.
                row.lag = max(0, end - max(committed, start))
                row.lost = committed < start ? start - committed : nil
            }
            return row
        }
    }

    /// The total lag of the partitions whose lag is known; nil if there are none.
    package static func sum(_ rows: [PartitionLag]) -> Int64? {
        let known = rows.compactMap(\.lag)
        return known.isEmpty ? nil : known.reduce(0, +)
    }
}

extension KafkaClient {
    package func partitionLags(of group: GroupDescription) async throws(KafkaClientError) -> [PartitionLag] {
        // Read the committed offsets first, so that the end offsets are never older than them.
        let committed = try await committedOffsets(of: group.id)
        let places = Set(committed.keys).union(group.members.flatMap { ($0.assigned ?? []) + $0.awaited }).sorted()
        let starts = try await offsets(of: .earliest, in: places)
        let ends = try await offsets(of: .latest, in: places)
        return PartitionLag.rows(of: group, committed: committed, starts: starts, ends: ends)
    }
}
