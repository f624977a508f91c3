package import KafkaClient

/// The offsets and sizes of the partitions of many topics. A failure omits only the remaining partitions of one leader.
package struct TopicContents: Sendable {
    /// By topic name and partition index.
    package private(set) var partitions: [String: [Int32: PartitionContents]] = [:]
    /// Messages that explain why partitions are missing.
    package private(set) var problems: [String] = []

    /// Partitions per request. The limit keeps one request from occupying a core of the node for long.
    private static let batch = 1000

    package init(of topics: [ClusterView.Topic], _ client: KafkaClient) async {
        var byLeader: [Int32: [TopicPartition]] = [:]
        for topic in topics {
            for partition in topic.partitions {
                byLeader[partition.leader, default: []].append(TopicPartition(topic.name, partition.index))
            }
        }
        if let leaderless = byLeader.removeValue(forKey: -1), let first = leaderless.first {
            problems.append("partition \(first)\(leaderless.count == 1 ? " has" : " and \(leaderless.count - 1) more have") no leader")
        }
        for (leader, places) in byLeader.sorted(by: { $0.key < $1.key }) {
            do throws(KafkaClientError) {
                for first in stride(from: 0, to: places.count, by: Self.batch) {
                    for (place, held) in try await client.contents(of: Array(places[first...].prefix(Self.batch)), ledBy: leader) {
                        partitions[place.topic, default: [:]][place.partition] = held
                    }
                }
            } catch {
                problems.append("partition details from node \(leader) are unavailable: \(error)")
            }
        }
    }
}
