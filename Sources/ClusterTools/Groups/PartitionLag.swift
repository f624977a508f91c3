package import KafkaClient

/// How far a group is behind in one partition.
package struct PartitionLag: Encodable, Equatable {
    package var topic: String
    package var partition: Int32
    /// Of the next record it will read; nil: nothing is committed.
    package var committed: Int64?
    /// Nil: there is no such partition (any more).
    package var logStart: Int64?
    package var logEnd: Int64?
    /// Records that are there and not read. Never negative, and records that retention has taken are not in it; nil if it cannot be known.
    package var lag: Int64?
    /// Since the first of them was written, in milliseconds; nil: it was not looked for, or has no time.
    package var ageMs: Int64?
    /// Records that retention took before the group had read them.
    package var lost: Int64?
    /// The client's own words with the commit.
    package var metadata: String?
    /// Who has the partition now.
    package var member: String?
    package var client: String?
    package var host: String?

    /// One for each partition that has a committed offset or an owner, in order.
    package static func rows(
        committed: [TopicPartition: GroupOffset], starts: [TopicPartition: Int64], ends: [TopicPartition: Int64],
        owners: [TopicPartition: GroupDescription.Member]
    ) -> [PartitionLag] {
        Set(committed.keys).union(owners.keys).sorted().map { place in
            let offset = committed[place]
            let owner = owners[place]
            var row = PartitionLag(
                topic: place.topic, partition: place.partition, committed: offset?.offset, logStart: starts[place], logEnd: ends[place],
                metadata: offset.flatMap { $0.metadata.isEmpty ? nil : $0.metadata }, member: owner?.id, client: owner?.clientID,
                host: owner?.host)
            if let committed = offset?.offset, let start = starts[place], let end = ends[place] {
                // A commit may be newer than the end that was read, and older than what retention has left.
                row.lag = max(0, end - max(committed, start))
                row.lost = committed < start ? start - committed : nil
            }
            return row
        }
    }

    /// The lag of all whose lag is known; nil: it is of none.
    package static func sum(_ rows: [PartitionLag]) -> Int64? {
        let known = rows.compactMap(\.lag)
        return known.isEmpty ? nil : known.reduce(0, +)
    }
}

extension KafkaClient {
    package func partitionLags(of group: GroupDescription) async throws(KafkaClientError) -> [PartitionLag] {
        let owners = group.owners
        // Offsets first: an end that is read later is never before them.
        let committed = try await committedOffsets(of: group.id)
        let places = Set(committed.keys).union(owners.keys).sorted()
        let starts = try await offsets(of: .earliest, in: places)
        let ends = try await offsets(of: .latest, in: places)
        return PartitionLag.rows(committed: committed, starts: starts, ends: ends, owners: owners)
    }
}
