/// How the group leader assigns partitions. The raw values are the assignor names that other Kafka clients use.
public enum PartitionAssignor: String, Sendable, CaseIterable {
    /// Each member gets a contiguous range of each topic. Topics with the same partition count are split in the same way.
    case range
    /// The partitions of all topics are assigned to the members in turn.
    case roundRobin = "roundrobin"

    /// - Parameters:
    ///   - subscriptions: the subscribed topics, by member id.
    ///   - counts: the number of partitions, by topic.
    func assign(_ subscriptions: [String: Set<String>], _ counts: [String: Int]) -> [String: [TopicPartition]] {
        var shares = subscriptions.mapValues { _ in [TopicPartition]() }
        var last = ""
        for (topic, count) in counts.sorted(by: { $0.key < $1.key }) {
            let readers = subscriptions.filter { $0.value.contains(topic) }.keys.sorted()
            if readers.isEmpty { continue }
            let owners: [String]
            switch self {
            case .range:
                let (share, rest) = count.quotientAndRemainder(dividingBy: readers.count)
                owners = readers.enumerated().flatMap { repeatElement($1, count: $0 < rest ? share + 1 : share) }
            case .roundRobin:
                let first = readers.firstIndex { $0 > last } ?? 0
                owners = (0..<count).map { readers[(first + $0) % readers.count] }
                last = owners.last ?? last
            }
            for (index, owner) in owners.enumerated() { shares[owner]?.append(TopicPartition(topic, Int32(index))) }
        }
        return shares
    }
}
