/// How the leader of a group shares the partitions out, by the names that other libraries know.
public enum PartitionAssignor: String, Sendable, CaseIterable {
    /// Each member gets a stretch of each topic: the same one of topics with as many partitions.
    case range
    /// The partitions of all topics go to one member after the other.
    case roundRobin = "roundrobin"

    /// - Parameters:
    ///   - subscriptions: topics by member id.
    ///   - counts: partitions by topic.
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
