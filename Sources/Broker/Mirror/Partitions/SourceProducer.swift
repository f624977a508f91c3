import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Sends the batches of many partitions to one broker of the source, in order for each partition. It never retries.
///
/// It always uses acks=all. A mirror reads only below the source's high watermark, so a drain could miss a batch that only the source's
/// leader has acknowledged.
final class SourceProducer {
    typealias Outcome = Result<ProduceResponse.PartitionProduceResponse, SourceFailure>

    private struct Write {
        var key: SourcePartition
        var batch: ByteBuffer
        var done: (Outcome) -> Void
    }

    private let channel: SourceChannel
    private let timeout: Duration
    private var waiting: [Write] = []
    /// Kafka serves a connection's requests one at a time. Beyond these, batches wait and share a request.
    private static let requestsMax = 8
    private static let requestBytesMax = 4 << 20

    init(_ channel: SourceChannel, timeout: Duration) { (self.channel, self.timeout) = (channel, timeout) }

    /// - Parameter done: must request another pass of the host, which sends the batches that still wait.
    func add(_ batch: ByteBuffer, to key: SourcePartition, done: @escaping (Outcome) -> Void) {
        waiting.append(Write(key: key, batch: MirroredBatches.asProduced(batch), done: done))
    }

    func flush() {
        while !waiting.isEmpty, channel.openCount < Self.requestsMax {
            var (taken, rest, keys, bytes) = ([Write](), [Write](), Set<SourcePartition>(), 0)
            for write in waiting {
                if bytes < Self.requestBytesMax, keys.insert(write.key).inserted {
                    taken.append(write)
                    bytes += write.batch.readableBytes
                } else {
                    rest.append(write)
                }
            }
            waiting = rest
            send(taken)
        }
    }

    /// Fails the batches that are not sent yet, so that they do not overtake the retry of an earlier one.
    func failWaiting(of keys: Set<SourcePartition>? = nil) {
        let failed = waiting.filter { keys?.contains($0.key) ?? true }
        waiting.removeAll { keys?.contains($0.key) ?? true }
        for write in failed { write.done(.failure(SourceFailure(.unreachable, "an earlier write to the source has failed"))) }
    }

    private func send(_ writes: [Write]) {
        var request = ProduceRequest()
        (request.acks, request.timeoutMs) = (-1, Int32(clamping: timeout.milliseconds / 2))
        request.topicData = SourcePartition.byTopic(writes, key: \.key).map { topic, writes in
            .with {
                $0.name = topic
                $0.partitionData = writes.map { write in .with { ($0.index, $0.records) = (write.key.index, .bytes(write.batch)) } }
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
                write.done(response.map { _ in results[write.key] ?? .with { $0.errorCode = .requestTimedOut } })
            }
            let failed = writes.map(\.key).filter { results[$0]?.errorCode.retriable ?? true }
            if !failed.isEmpty { self?.failWaiting(of: Set(failed)) }
        }
    }
}
