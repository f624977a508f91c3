import Environment
import KafkaMessages
import KafkaProtocol
import Storage

/// Collects the ListOffsets and OffsetForLeaderEpoch queries of many partitions for one broker of the source.
final class OffsetQueries {
    enum Kind: Equatable {
        case start
        /// The high watermark.
        case end
        case endOfEpoch(Int32)
    }

    private struct Query {
        var key: SourcePartition
        var leaderEpoch: Int32
        /// The timestamp of ListOffsets, or the epoch of OffsetForLeaderEpoch.
        var argument: Int32
        var done: (Result<EpochEnd, SourceFailure>) -> Void
    }

    private typealias Results = [SourcePartition: (code: ErrorCode, found: EpochEnd)]

    private let channel: SourceChannel
    private let timeout: Duration
    private var offsets: [Query] = []
    private var epochs: [Query] = []
    private static let partitionsPerRequest = 2000

    init(_ channel: SourceChannel, timeout: Duration) {
        self.channel = channel
        self.timeout = timeout
    }

    func add(_ kind: Kind, of key: SourcePartition, leaderEpoch: Int32, done: @escaping (Result<EpochEnd, SourceFailure>) -> Void) {
        switch kind {
        case .start, .end: offsets.append(Query(key: key, leaderEpoch: leaderEpoch, argument: kind == .start ? -2 : -1, done: done))
        case .endOfEpoch(let epoch): epochs.append(Query(key: key, leaderEpoch: leaderEpoch, argument: epoch, done: done))
        }
    }

    func flush() {
        while !offsets.isEmpty { listOffsets(Self.takeDistinct(from: &offsets)) }
        while !epochs.isEmpty { findEpochEnds(Self.takeDistinct(from: &epochs)) }
    }

    /// A request may name a partition only once.
    private static func takeDistinct(from waiting: inout [Query]) -> [Query] {
        var keys: Set<SourcePartition> = []
        let taken = Array(waiting.prefix(partitionsPerRequest).prefix { keys.insert($0.key).inserted })
        waiting.removeFirst(taken.count)
        return taken
    }

    private func listOffsets(_ queries: [Query]) {
        var request = ListOffsetsRequest()
        request.replicaId = -1
        request.topics = SourcePartition.byTopic(queries, key: \.key).map { topic, queries in
            .with {
                $0.name = topic
                $0.partitions = queries.map { query in
                    .with {
                        $0.partitionIndex = query.key.index
                        $0.currentLeaderEpoch = query.leaderEpoch
                        $0.timestamp = Int64(query.argument)
                    }
                }
            }
        }
        // From v4 on, a deposed leader rejects the request.
        channel.send(request, versions: 4...7, timeout: timeout) { response in
            Self.complete(queries, with: response) { response, results in
                for topic in response.topics {
                    for found in topic.partitions {
                        let code = found.errorCode.isNone && found.offset < 0 ? .offsetNotAvailable : found.errorCode
                        let key = SourcePartition(topic: topic.name, index: found.partitionIndex)
                        results[key] = (code, EpochEnd(epoch: found.leaderEpoch, endOffset: found.offset))
                    }
                }
            }
        }
    }

    private func findEpochEnds(_ queries: [Query]) {
        var request = OffsetForLeaderEpochRequest()
        request.replicaId = -1
        request.topics = SourcePartition.byTopic(queries, key: \.key).map { topic, queries in
            .with {
                $0.topic = topic
                $0.partitions = queries.map { query in
                    .with {
                        $0.partition = query.key.index
                        $0.currentLeaderEpoch = query.leaderEpoch
                        $0.leaderEpoch = query.argument
                    }
                }
            }
        }
        channel.send(request, versions: 3...4, timeout: timeout) { response in
            Self.complete(queries, with: response) { response, results in
                for topic in response.topics {
                    for found in topic.partitions {
                        let key = SourcePartition(topic: topic.topic, index: found.partition)
                        results[key] = (found.errorCode, EpochEnd(epoch: found.leaderEpoch, endOffset: found.endOffset))
                    }
                }
            }
        }
    }

    private static func complete<Response: ResponseMessage>(
        _ queries: [Query], with response: Result<Response, SourceFailure>, read: (Response, inout Results) -> Void
    ) {
        var results = Results()
        if case .success(let response) = response { read(response, &results) }
        for query in queries {
            query.done(
                response.flatMap { _ in
                    let result = results[query.key]
                    guard let result, result.code.isNone else { return .failure(SourceFailure(result?.code, to: Response.apiKey)) }
                    return .success(result.found)
                })
        }
    }
}
