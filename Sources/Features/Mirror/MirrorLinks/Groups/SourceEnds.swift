import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import Mirror

/// Reads the end offsets of topics from their leaders on the source.
struct SourceEnds {
    typealias Offsets = [GroupPartition: Int64]

    let client: SourceClient

    /// A topic that the source has deleted has none.
    func read(_ topics: [String], done: @escaping SourceGroups.Done<Offsets>) {
        guard !topics.isEmpty else { return done(.success([:])) }
        client.metadata(topics: topics) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let metadata): read(metadata, done: done)
            }
        }
    }

    private func read(_ metadata: MetadataResponse, done: @escaping SourceGroups.Done<Offsets>) {
        if let failed = metadata.topics.first(where: { !$0.errorCode.isNone && $0.errorCode != .unknownTopicOrPartition }) {
            return done(.failure(Self.failure(failed.name ?? "", failed.errorCode)))
        }
        let leaders: [Int32] = Set(metadata.topics.flatMap { $0.partitions.map(\.leaderId) }).sorted()
        let responses = Collector<Result<ListOffsetsResponse, SourceFailure>>(count: leaders.count) { done(Self.offsets(in: $0)) }
        for (position, leader) in leaders.enumerated() {
            client.send(Self.request(to: leader, metadata), to: leader, versions: 4...7) { responses.set(position, $0) }
        }
    }

    private static func request(to leader: Int32, _ metadata: MetadataResponse) -> ListOffsetsRequest {
        var request = ListOffsetsRequest.with { $0.replicaId = -1 }
        for topic in metadata.topics {
            let led = topic.partitions.filter { $0.leaderId == leader }
            guard let name = topic.name, !led.isEmpty else { continue }
            request.topics.append(
                .with {
                    $0.name = name
                    $0.partitions = led.map { partition in
                        .with {
                            $0.partitionIndex = partition.partitionIndex
                            $0.currentLeaderEpoch = partition.leaderEpoch
                            $0.timestamp = -1
                        }
                    }
                })
        }
        return request
    }

    private static func offsets(in results: [Result<ListOffsetsResponse, SourceFailure>]) -> Result<Offsets, SourceFailure> {
        var ends = Offsets()
        for result in results {
            switch result {
            case .failure(let failure): return .failure(failure)
            case .success(let response):
                for topic in response.topics {
                    for found in topic.partitions {
                        guard found.errorCode.isNone else { return .failure(failure(topic.name, found.errorCode)) }
                        ends[GroupPartition(topic: topic.name, partition: found.partitionIndex)] = found.offset
                    }
                }
            }
        }
        return .success(ends)
    }

    private static func failure(_ topic: String, _ code: ErrorCode) -> SourceFailure {
        SourceFailure(.unreachable, "the source does not report the end of \(topic): \(code)")
    }
}
