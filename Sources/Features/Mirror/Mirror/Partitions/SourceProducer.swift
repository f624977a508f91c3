import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Sends the batches of many partitions to one broker of the source, in order for each sender and partition. It never retries.
///
/// Kafka serves a connection's requests one at a time, so concurrent senders get connections of their own, as they had on the source.
///
/// It always uses acks=all. A mirror reads only below the source's high watermark, so a drain could miss a batch that only the source's
/// leader has acknowledged.
final class SourceProducer {
    typealias Outcome = Result<ProduceResponse.PartitionProduceResponse, SourceFailure>

    /// Whose batches must keep their order.
    enum Sender: Hashable {
        case producer(Int64)
        /// A client without idempotence.
        case client(ConnectionID?)
        case writeBack
    }

    private struct Stream: Hashable {
        var key: SourcePartition
        var sender: Sender
    }

    private struct Write {
        var stream: Stream
        var batch: ByteBuffer
        var done: (Outcome) -> Void

        var key: SourcePartition { stream.key }
    }

    /// Further senders share the connections. Each one opens only when all before it are busy.
    static let channelsMax = 16
    /// For each connection. Beyond these, batches wait and share a request.
    private static let requestsMax = 8
    private static let requestBytesMax = 4 << 20

    private let channels: [SourceChannel]
    private let timeout: Duration
    private var waiting: [Write] = []
    /// A stream stays on its channel while it has batches in flight.
    private var flights: [Stream: (channel: SourceChannel, count: Int)] = [:]

    init(_ channels: [SourceChannel], timeout: Duration) {
        self.channels = channels
        self.timeout = timeout
    }

    /// - Parameter done: must request another pass of the host, which sends the batches that still wait.
    func add(_ batch: ByteBuffer, to key: SourcePartition, from sender: Sender, done: @escaping (Outcome) -> Void) {
        waiting.append(Write(stream: Stream(key: key, sender: sender), batch: MirroredBatches.asProduced(batch), done: done))
    }

    /// Uses the channels with the fewest open requests first.
    func flush() {
        for openCount in 0..<Self.requestsMax where !waiting.isEmpty {
            for channel in channels where !waiting.isEmpty && channel.openCount == openCount {
                let writes = takeWrites(for: channel)
                if !writes.isEmpty { send(writes, on: channel) }
            }
        }
    }

    private func takeWrites(for channel: SourceChannel) -> [Write] {
        var taken: [Write] = []
        var rest: [Write] = []
        var keys = Set<SourcePartition>()
        var bytes = 0
        for write in waiting {
            let keepsOrder = flights[write.stream].map { $0.channel === channel } ?? true
            if keepsOrder, bytes < Self.requestBytesMax, keys.insert(write.key).inserted {
                taken.append(write)
                bytes += write.batch.readableBytes
                flights[write.stream, default: (channel, 0)].count += 1
            } else {
                rest.append(write)
            }
        }
        waiting = rest
        return taken
    }

    private func land(_ stream: Stream) {
        flights[stream]?.count -= 1
        if flights[stream]?.count == 0 { flights[stream] = nil }
    }

    /// Fails the batches that are not sent yet, so that they do not overtake the retry of an earlier one.
    func failWaiting(of keys: Set<SourcePartition>? = nil) {
        let failed = waiting.filter { keys?.contains($0.key) ?? true }
        waiting.removeAll { keys?.contains($0.key) ?? true }
        for write in failed { write.done(.failure(SourceFailure(.unreachable, "an earlier write to the source has failed"))) }
    }

    private func send(_ writes: [Write], on channel: SourceChannel) {
        var request = ProduceRequest()
        request.acks = -1
        request.timeoutMs = Int32(clamping: timeout.milliseconds / 2)
        request.topicData = SourcePartition.byTopic(writes, key: \.key).map { topic, writes in
            .with {
                $0.name = topic
                $0.partitionData = writes.map { write in
                    .with {
                        $0.index = write.key.index
                        $0.records = .bytes(write.batch)
                    }
                }
            }
        }
        channel.send(request, versions: 7...11, timeout: timeout) { [weak self] response in
            var results: [SourcePartition: ProduceResponse.PartitionProduceResponse] = [:]
            if case .success(let response) = response {
                for topic in response.responses {
                    for result in topic.partitionResponses { results[SourcePartition(topic: topic.name, index: result.index)] = result }
                }
            }
            for write in writes {
                self?.land(write.stream)
                write.done(response.map { _ in results[write.key] ?? .with { $0.errorCode = .requestTimedOut } })
            }
            let failed = writes.map(\.key).filter { results[$0]?.errorCode.retriable ?? true }
            if !failed.isEmpty { self?.failWaiting(of: Set(failed)) }
        }
    }
}
