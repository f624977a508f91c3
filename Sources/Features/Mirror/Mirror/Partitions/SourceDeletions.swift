import Environment
import KafkaMessages
import KafkaProtocol

/// Collects the DeleteRecords requests of many partitions for one broker of the source. One request is in flight at a time.
final class SourceDeletions {
    /// Gets the partition's new log start offset, or the source's error code.
    typealias Done = (Result<(code: ErrorCode, start: Int64), SourceFailure>) -> Void

    private struct Deletion {
        var key: SourcePartition
        var offset: Int64
        var done: Done
    }

    /// Further deletions fail with a retriable error.
    private static let waitingMax = 10_000

    private let channel: SourceChannel
    private let timeout: Duration
    private var waiting: [Deletion] = []
    private var isSending = false

    init(_ channel: SourceChannel, timeout: Duration) {
        self.channel = channel
        self.timeout = timeout
    }

    func add(before offset: Int64, in key: SourcePartition, done: @escaping Done) {
        guard waiting.count < Self.waitingMax else { return done(.failure(SourceFailure(.timedOut, "too many deletions are waiting"))) }
        waiting.append(Deletion(key: key, offset: offset, done: done))
    }

    func failWaiting() {
        for deletion in exchange(&waiting, with: []) { deletion.done(.failure(SourceFailure(.unreachable, "the link has changed"))) }
    }

    func flush() {
        guard !isSending, !waiting.isEmpty else { return }
        // A request may name a partition only once.
        var keys: Set<SourcePartition> = []
        var sent: [Deletion] = []
        for deletion in exchange(&waiting, with: []) {
            if keys.insert(deletion.key).inserted { sent.append(deletion) } else { waiting.append(deletion) }
        }
        var request = DeleteRecordsRequest()
        request.timeoutMs = Int32(clamping: timeout.milliseconds / 2)
        request.topics = SourcePartition.byTopic(sent, key: \.key).map { topic, deletions in
            var entry = DeleteRecordsRequest.DeleteRecordsTopic()
            entry.name = topic
            entry.partitions = deletions.map { deletion in
                .with {
                    $0.partitionIndex = deletion.key.index
                    $0.offset = deletion.offset
                }
            }
            return entry
        }
        isSending = true
        channel.send(request, timeout: timeout) { [self, sent] response in
            isSending = false
            Self.complete(sent, with: response)
            flush()
        }
    }

    private static func complete(_ sent: [Deletion], with response: Result<DeleteRecordsResponse, SourceFailure>) {
        var results: [SourcePartition: (code: ErrorCode, start: Int64)] = [:]
        if case .success(let response) = response {
            for topic in response.topics {
                for found in topic.partitions where !found.errorCode.isNone || found.lowWatermark >= 0 {
                    results[SourcePartition(topic: topic.name, index: found.partitionIndex)] = (found.errorCode, found.lowWatermark)
                }
            }
        }
        for deletion in sent { deletion.done(response.map { _ in results[deletion.key] ?? (code: .unknownServerError, start: -1) }) }
    }
}
