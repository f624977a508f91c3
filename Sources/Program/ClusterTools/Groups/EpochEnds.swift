import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Asks the leaders of partitions where leader epochs end. After a recovery, that is where new records begin to reuse lost offsets.
enum EpochEnds {
    /// - Returns: the first offset of a later epoch, or the log end for the current one. A partition that has not reached its epoch is
    ///   left out.
    static func read(_ epochs: [TopicPartition: Int32], _ client: KafkaClient) async throws(KafkaClientError) -> [TopicPartition: Int64] {
        guard !epochs.isEmpty else { return [:] }
        return try await client.retrying { () async throws(KafkaClientError) -> [TopicPartition: Int64] in
            let view = try await client.cluster(topics: Set(epochs.keys.map(\.topic)).sorted())
            var byLeader: [Int32: [TopicPartition: Int32]] = [:]
            for (place, epoch) in epochs {
                let leader = view.topic(place.topic)?.partitions.first { $0.index == place.partition }?.leader ?? -1
                guard leader >= 0 else { throw .refused(.leaderNotAvailable, about: "\(place)", detail: nil) }
                byLeader[leader, default: [:]][place] = epoch
            }
            var ends: [TopicPartition: Int64] = [:]
            for (leader, asked) in byLeader {
                for topic in try await client.send(request(for: asked), to: .node(leader)).topics {
                    for result in topic.partitions {
                        let place = TopicPartition(topic.topic, result.partition)
                        try result.errorCode.require("\(place)", nil)
                        if result.endOffset >= 0 { ends[place] = result.endOffset }
                    }
                }
            }
            return ends
        }
    }

    private static func request(for epochs: [TopicPartition: Int32]) -> OffsetForLeaderEpochRequest {
        var request = OffsetForLeaderEpochRequest()
        for (place, epoch) in epochs.sorted(by: { $0.key < $1.key }) {
            if request.topics.last?.topic != place.topic { request.topics.append(.with { $0.topic = place.topic }) }
            request.topics[request.topics.count - 1].partitions.append(
                .with {
                    $0.partition = place.partition
                    $0.leaderEpoch = epoch
                })
        }
        return request
    }
}
