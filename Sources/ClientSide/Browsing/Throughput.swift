package import KafkaClient

/// How fast partitions grow, from two samples of their end offsets and sizes. The Kafka protocol has no request for rates.
package struct Throughput: Sendable {
    /// Per second.
    package struct Rate: Sendable, Encodable {
        /// Offsets, so a transaction marker counts as a record.
        package var records = 0.0
        /// Stored bytes of one replica; nil if the user may not see sizes.
        package var bytes: Double? = 0

        fileprivate mutating func add(_ other: Rate) {
            records += other.records
            bytes = bytes.flatMap { sum in other.bytes.map { sum + $0 } }
        }
    }

    /// By topic name and partition index. A partition is missing unless it is in both samples.
    package private(set) var partitions: [String: [Int32: Rate]] = [:]
    package private(set) var topics: [String: Rate] = [:]
    /// Nil if there is no earlier sample.
    package private(set) var total: Rate?
    /// The size of one replica of all partitions; nil if the user may not see sizes.
    package private(set) var storedBytes: Int64? = 0
    package private(set) var partitionCount = 0
    package let contents: TopicContents
    package let measuredAt: ContinuousClock.Instant
    private var leaders: [TopicPartition: Int32] = [:]

    /// - Parameter contents: the sample of the topics in `view`.
    package init(of view: ClusterView, _ contents: TopicContents, at now: ContinuousClock.Instant, since earlier: Throughput?) {
        self.contents = contents
        measuredAt = now
        let seconds = earlier.map { (now - $0.measuredAt) / .seconds(1) } ?? 0
        if seconds > 0 { total = Rate() }
        for topic in view.topics {
            let held = contents.partitions[topic.name]
            let heldBefore = earlier?.contents.partitions[topic.name]
            for partition in topic.partitions {
                guard let after = held?[partition.index] else { continue }
                let place = TopicPartition(topic.name, partition.index)
                leaders[place] = partition.leader
                partitionCount += 1
                storedBytes = storedBytes.flatMap { sum in after.bytes.map { sum + $0 } }
                guard seconds > 0, let before = heldBefore?[partition.index] else { continue }
                let records = Double(max(0, after.end - before.end))
                let bytes = Self.bytes(of: records, from: before, to: after, isSameReplica: earlier?.leaders[place] == partition.leader)
                let rate = Rate(records: records / seconds, bytes: bytes.map { $0 / seconds })
                partitions[topic.name, default: [:]][partition.index] = rate
                topics[topic.name, default: Rate()].add(rate)
                total?.add(rate)
            }
        }
    }

    /// The topics that receive the most records, the busiest first.
    package func busiest(_ count: Int) -> [(topic: String, rate: Rate)] {
        let active = topics.filter { $0.value.records > 0 }.sorted { ($1.value.records, $0.key) < ($0.value.records, $1.key) }
        return active.prefix(count).map { ($0.key, $0.value) }
    }

    /// The growth of a log. After a deletion or a leader change, its sizes cannot be compared, and the mean record size is used instead.
    private static func bytes(of records: Double, from before: PartitionContents, to after: PartitionContents, isSameReplica: Bool)
        -> Double?
    {
        guard let size = after.bytes else { return nil }
        guard records > 0 else { return 0 }
        if isSameReplica, before.start == after.start, let earlier = before.bytes, size > earlier { return Double(size - earlier) }
        return records * Double(size) / Double(max(1, after.end - after.start))
    }
}
