package import KafkaClient

/// The records of one partition that a consumer group has yet to read.
package struct Backlog: Sendable {
    package let place: TopicPartition
    /// The offset of the first unread record.
    package let offset: Int64
    /// Never negative. Records that retention has deleted are not counted.
    package let records: Int64
    /// Whether the group has committed no offset here, so that all records count as unread. Its consumer may have read some of them, or
    /// skipped them because of `auto.offset.reset`.
    package let isEstimate: Bool

    package init(_ place: TopicPartition, committed: Int64?, start: Int64, end: Int64) {
        self.place = place
        // The committed offset may be past the log end offset that was read, or before the log start offset.
        offset = max(committed ?? start, start)
        records = max(0, end - offset)
        isEstimate = committed == nil && records > 0
    }
}

extension GroupDescription {
    /// The partitions that members own or are about to receive. They count towards the lag, with or without a committed offset.
    package var assignedPartitions: Set<TopicPartition> { Set(members.lazy.flatMap { ($0.assigned ?? []) + ($0.target ?? []) }) }
}
