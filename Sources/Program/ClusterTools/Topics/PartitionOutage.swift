import DisplayText
package import KafkaClient

/// The partitions that a command or a page had to leave out.
package struct PartitionOutage: Error, CustomStringConvertible {
    private let partitions: [TopicPartition]
    /// Why the first of them is unavailable; nil if it simply has no leader.
    private var cause: KafkaClientError?

    /// Nil if there are none.
    package init?(_ partitions: some Sequence<TopicPartition>) {
        self.partitions = Set(partitions).sorted()
        if self.partitions.isEmpty { return nil }
    }

    package init?(of lookup: AvailableOffsets) {
        self.init(lookup.unavailable.keys)
        cause = lookup.unavailable[partitions[0]].flatMap { $0.code == .leaderNotAvailable ? nil : $0 }
    }

    package var description: String {
        let subject = partitions.count == 1 ? "partition \(partitions.abridged) is" : "partitions \(partitions.abridged) are"
        let mirror = cause?.code == .offsetNotAvailable ? ". A mirror may still be catching up: see `martlet mirror status`" : ""
        return "\(subject) unavailable\(cause.map { " (\($0))" } ?? ""); `martlet cluster status` shows why\(mirror)"
    }
}
