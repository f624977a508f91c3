import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Responds to a mirror's requests about the records of partitions. A partition that cannot be read fails alone.
struct ImportRecords {
    private struct Wanted {
        var topic: KafkaUUID
        var asked: FetchRequest.FetchPartition
        var partition: ImportPartition?
    }

    /// A fetch reads from this many partitions. The mirror names the others first in its next request.
    private static let readsMax = 8

    let catalog: ImportCatalog

    /// The log always starts at 0. SeaweedMQ may have lost the first records, which is a gap like any other.
    func listOffsets(_ request: ListOffsetsRequest, done: @escaping (ListOffsetsResponse) -> Void) {
        let topics = Collector<ListOffsetsResponse.ListOffsetsTopicResponse>(count: request.topics.count) { topics in
            done(.with { $0.topics = topics })
        }
        for (position, topic) in request.topics.enumerated() {
            refresh(topic.partitions.map(\.partitionIndex), of: topic.name) { indexes in
                var response = ListOffsetsResponse.ListOffsetsTopicResponse()
                response.name = topic.name
                response.partitions = zip(topic.partitions, indexes).map { asked, found in
                    var partition = ListOffsetsResponse.ListOffsetsPartitionResponse()
                    partition.partitionIndex = asked.partitionIndex
                    partition.errorCode = found.code
                    partition.offset = asked.timestamp == -2 ? 0 : found.index.end
                    return partition
                }
                topics.set(position, response)
            }
        }
    }

    func findEpochEnds(_ request: OffsetForLeaderEpochRequest, done: @escaping (OffsetForLeaderEpochResponse) -> Void) {
        let topics = Collector<OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult>(count: request.topics.count) { topics in
            done(.with { $0.topics = topics })
        }
        for (position, topic) in request.topics.enumerated() {
            refresh(topic.partitions.map(\.partition), of: topic.topic) { indexes in
                var response = OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult()
                response.topic = topic.topic
                response.partitions = zip(topic.partitions, indexes).map { asked, found in
                    var partition = OffsetForLeaderEpochResponse.EpochEndOffset()
                    partition.partition = asked.partition
                    partition.errorCode = found.code
                    if let end = found.index.end(ofEpoch: asked.leaderEpoch) {
                        partition.leaderEpoch = asked.leaderEpoch
                        partition.endOffset = end
                    }
                    return partition
                }
                topics.set(position, response)
            }
        }
    }

    /// An index from before the request could be shorter than what an earlier leader has imported.
    private func refresh(_ numbers: [Int32], of topic: String, done: @escaping ([(code: ErrorCode, index: ImportIndex)]) -> Void) {
        let indexes = Collector<(code: ErrorCode, index: ImportIndex)>(count: numbers.count, done)
        for (position, number) in numbers.enumerated() {
            guard let partition = catalog.topics[topic]?.partition(number) else {
                indexes.set(position, (.unknownTopicOrPartition, ImportIndex()))
                continue
            }
            partition.refresh { indexes.set(position, (Self.code(of: $0), partition.index)) }
        }
    }

    // MARK: - Fetch

    func fetch(_ request: FetchRequest, done: @escaping (FetchResponse) -> Void) {
        let wanted = request.topics.flatMap { topic in
            let known = catalog.topic(id: topic.topicId)
            return topic.partitions.map { Wanted(topic: topic.topicId, asked: $0, partition: known?.partition($0.partition)) }
        }
        let polls = Collector<ErrorCode>(count: wanted.count) { codes in
            let states = zip(wanted, codes).map { Self.state(of: $0, polled: $1) }
            let isIdle = zip(wanted, states).allSatisfy { $1.errorCode.isNone && $1.highWatermark == $0.asked.fetchOffset }
            guard isIdle, request.maxWaitMs > 0 else { return read(wanted, states, bytesMax: Int(request.maxBytes), done: done) }
            var last = request
            last.maxWaitMs = 0
            catalog.files.after(.milliseconds(request.maxWaitMs)) { [last] in fetch(last, done: done) }
        }
        for (position, item) in wanted.enumerated() {
            guard let partition = item.partition else {
                polls.set(position, .unknownTopicId)
                continue
            }
            partition.poll { polls.set(position, Self.code(of: $0)) }
        }
    }

    private static func state(of wanted: Wanted, polled code: ErrorCode) -> FetchResponse.PartitionData {
        var data = FetchResponse.PartitionData()
        data.partitionIndex = wanted.asked.partition
        data.errorCode = code
        guard code.isNone, let partition = wanted.partition else { return data }
        data.logStartOffset = 0
        data.highWatermark = partition.index.end
        data.lastStableOffset = partition.index.end
        if wanted.asked.fetchOffset > partition.index.end { data.errorCode = .offsetOutOfRange }
        if partition.mayLackRecords(at: wanted.asked.fetchOffset) { data.errorCode = .unsupportedForMessageFormat }
        if exchange(&partition.isRenumbered, with: false) { data.errorCode = .fencedLeaderEpoch }
        return data
    }

    private func read(_ wanted: [Wanted], _ states: [FetchResponse.PartitionData], bytesMax: Int, done: @escaping (FetchResponse) -> Void) {
        let lagging = wanted.indices.filter { states[$0].errorCode.isNone && states[$0].highWatermark > wanted[$0].asked.fetchOffset }
        let served = lagging.prefix(Self.readsMax)
        let reads = Collector<Result<ByteBuffer, SourceFailure>>(count: served.count) { results in
            var states = states
            for (position, result) in zip(served, results) {
                states[position].errorCode = Self.code(of: result)
                if case .success(let batches) = result { states[position].records = .bytes(batches) }
            }
            var response = FetchResponse()
            response.responses = zip(wanted, states).map { item, data in
                .with {
                    $0.topicId = item.topic
                    $0.partitions = [data]
                }
            }
            done(response)
        }
        for (slot, position) in served.enumerated() {
            let asked = wanted[position].asked
            let bytes = min(Int(asked.partitionMaxBytes), bytesMax / served.count)
            wanted[position].partition?.read(from: asked.fetchOffset, bytes: bytes) { reads.set(slot, $0) }
        }
    }

    private static func code<Value>(of result: Result<Value, SourceFailure>) -> ErrorCode {
        guard case .failure(let failure) = result else { return .none }
        return switch failure.kind {
        case .timedOut: .offsetNotAvailable
        case .unsupported: .invalidRecord
        default: .kafkaStorageError
        }
    }
}
