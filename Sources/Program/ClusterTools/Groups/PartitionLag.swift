package import Browsing
import Foundation
package import KafkaClient

/// A consumer group's lag in one partition.
package struct PartitionLag: Encodable, Equatable {
    package var topic: String
    package var partition: Int32
    /// The committed offset, which is that of the next record to read. Nil if there is none.
    package var committed: Int64?
    /// Nil if the partition does not exist or is unavailable.
    package var logStart: Int64?
    package var logEnd: Int64?
    /// The number of unconsumed records, not counting those that retention has deleted. Never negative; nil if unknown.
    package var lag: Int64?
    /// True if nothing is committed, so that ``lag`` counts all records of the partition; otherwise nil.
    package var lagIsEstimate: Bool?
    /// The age of the first unconsumed record, in milliseconds. Nil if it was not measured, or the record has no timestamp.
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
    /// True if the partition has no reachable leader, so that its lag is unknown; otherwise nil.
    package var unavailable: Bool?

    /// Nil if the partition does not exist.
    var backlog: Backlog? {
        guard let logStart, let logEnd else { return nil }
        return Backlog(TopicPartition(topic, partition), committed: committed, start: logStart, end: logEnd)
    }

    /// One for each partition that has a committed offset, an owner or a next owner, in order.
    package static func rows(
        of group: GroupDescription, committed: [TopicPartition: GroupOffset], starts: [TopicPartition: Int64], ends: [TopicPartition: Int64]
    ) -> [PartitionLag] {
        let revoking = Set(group.members.flatMap(\.revoking))
        let next = Dictionary(group.members.flatMap { member in member.awaited.map { ($0, member.id) } }) { first, _ in first }
        return rows(committed: committed, starts: starts, ends: ends, owners: group.owners, including: Array(next.keys)).map { row in
            var row = row
            let place = TopicPartition(row.topic, row.partition)
            row.revoking = revoking.contains(place) ? true : nil
            row.nextMember = next[place]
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
            if let backlog = row.backlog {
                row.lag = backlog.records
                row.lagIsEstimate = backlog.isEstimate ? true : nil
                if let committed = offset?.offset, committed < backlog.offset { row.lost = backlog.offset - committed }
            }
            return row
        }
    }
}

/// A consumer group's lag in each of its partitions, and in all of them together.
package struct GroupLag {
    package private(set) var partitions: [PartitionLag]
    /// The total lag of the partitions whose lag is known; nil if there are none.
    package let lag: Int64?
    /// True if the lag of some partition is an estimate; otherwise nil.
    package let lagIsEstimate: Bool?
    /// The age of the oldest unread record, in milliseconds; nil if unknown.
    package private(set) var ageMs: Int64?
    /// True if the age of some partitions is unknown, so that ``ageMs`` is a lower bound; otherwise nil.
    package private(set) var ageIsPartial: Bool?
    /// Says why ages are missing.
    package let ages: RecordAges.Measurement
    /// The partitions that the totals leave out.
    package let outage: PartitionOutage?

    package init(of group: GroupDescription, ages source: RecordAges, _ client: KafkaClient) async throws(KafkaClientError) {
        // Read the committed offsets first, so that the end offsets are never older than them.
        let committed = try await client.committedOffsets(of: group.id)
        let places = group.assignedPartitions.union(committed.keys).sorted()
        var lookup = AvailableOffsets(client)
        let starts = try await lookup.offsets(of: .earliest, in: places)
        let ends = try await lookup.offsets(of: .latest, in: places)
        partitions = PartitionLag.rows(of: group, committed: committed, starts: starts, ends: ends).map { row in
            var row = row
            if lookup.unavailable[TopicPartition(row.topic, row.partition)] != nil { row.unavailable = true }
            return row
        }
        outage = PartitionOutage(of: lookup)
        let backlogs = partitions.compactMap(\.backlog)
        lag = backlogs.isEmpty ? nil : backlogs.map(\.records).clampedSum
        lagIsEstimate = backlogs.contains(where: \.isEstimate) ? true : nil
        ages = await source.measure([backlogs], client)
        for index in partitions.indices { partitions[index].ageMs = partitions[index].backlog.flatMap(ages.age) }
        if let (age, isPartial) = ages.oldest(of: backlogs) {
            ageMs = age
            ageIsPartial = isPartial || outage != nil ? true : nil
        }
    }
}

extension RecordAges {
    /// Measures against this machine's clock.
    package init(_ budget: Budget) { self.init(budget) { Int64(Date().timeIntervalSince1970 * 1000) } }
}
