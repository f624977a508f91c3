import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Storage

/// Finds out whether compaction has removed the last batches of the source's log, as Kafka before 3.9.2 can (KAFKA-17076).
///
/// Empty responses alone do not prove that, because the records may be on their way from tiered storage. So it also fetches the last
/// offset, which is on the source's disk unless all of the log is in tiered storage. Martlet completes that fetch only after the download.
final class EndGap {
    private enum State {
        case suspected(until: Instant)
        case checking
        case confirmed(epoch: Int32)
    }

    let offsets: Range<Int64>
    private let partition: MirroredPartition
    private let epochBefore: Int32
    private var state: State

    /// - Parameter epochBefore: that of the last batch before the gap.
    init(_ offsets: Range<Int64>, of partition: MirroredPartition, epochBefore: Int32) {
        (self.offsets, self.partition, self.epochBefore) = (offsets, partition, epochBefore)
        state = .suspected(until: partition.now + partition.host.pacing.holdMax)
    }

    /// Call it while fetches from the first offset return nothing.
    /// - Returns: the batch that closes the gap, once that is certain.
    func advance() -> RecordBatch? {
        switch state {
        case .confirmed(let epoch): return PartitionMirror.placeholder(endingAt: offsets.upperBound, epoch: epoch)
        case .suspected(let until): if partition.now >= until { fetchLastOffset() }
        case .checking: break
        }
        return nil
    }

    private func fetchLastOffset() {
        guard let source = partition.source, let client = partition.link?.client else { return }
        state = .checking
        var wanted = FetchRequest.FetchPartition()
        (wanted.partition, wanted.currentLeaderEpoch) = (partition.key.index, source.epoch)
        (wanted.fetchOffset, wanted.partitionMaxBytes) = (offsets.upperBound - 1, 1)
        var request = FetchRequest()
        (request.sessionEpoch, request.maxWaitMs, request.minBytes, request.maxBytes) = (-1, 0, 1, 1)
        request.topics = [.with { ($0.topic, $0.partitions) = (partition.key.topic, [wanted]) }]
        let timeout = partition.host.pacing.transferTimeout * 3
        client.send(request, to: source.broker, for: .backlog, versions: 11...12, timeout: timeout) { [weak self] result in
            guard let self else { return }
            if case .success(let response) = result, showsGap(response) {
                findEpoch(atMost: source.epoch)
            } else {
                state = .suspected(until: partition.now + partition.host.pacing.holdMax)
            }
            partition.wake()
        }
    }

    private func showsGap(_ response: FetchResponse) -> Bool {
        guard response.errorCode.isNone, response.throttleTimeMs == 0, let data = response.responses.first?.partitions.first else {
            return false
        }
        return data.errorCode.isNone && data.highWatermark == offsets.upperBound && (data.records?.count ?? 0) == 0
    }

    /// The batch needs the epoch that the last offset has on the source. Otherwise the next comparison of the histories would fail.
    private func findEpoch(atMost candidate: Int32) {
        guard candidate > epochBefore, candidate > 0 else { return state = .confirmed(epoch: max(candidate, epochBefore)) }
        partition.query(.endOfEpoch(candidate - 1)) { [weak self] earlier in
            guard let self else { return }
            if (0..<offsets.upperBound).contains(earlier.endOffset) { return state = .confirmed(epoch: candidate) }
            findEpoch(atMost: min(earlier.epoch, candidate - 1))
        }
    }
}
