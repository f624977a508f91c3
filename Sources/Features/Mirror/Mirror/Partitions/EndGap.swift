import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Storage

/// Finds out whether compaction has removed the last batches of the source's log, as Kafka before 3.9.2 can (KAFKA-17076).
///
/// An empty response alone does not prove that. The records may be on their way from tiered storage, or other partitions may have used
/// up the response. So both ends of the gap must be empty in fetches of their own, while the same fetch returns the log's oldest batch.
final class EndGap {
    private enum State {
        case suspected(until: Instant)
        case checking
        case confirmed(epoch: Int32)
    }

    let offsets: Range<Int64>
    private let partition: MirroredPartition
    private let source: SourceLeader
    private let epochBefore: Int32
    private var state: State

    /// - Parameter epochBefore: that of the last batch before the gap.
    init(_ offsets: Range<Int64>, of partition: MirroredPartition, at source: SourceLeader, epochBefore: Int32) {
        self.offsets = offsets
        self.partition = partition
        self.source = source
        self.epochBefore = epochBefore
        state = .suspected(until: partition.now + partition.host.pacing.holdMax)
    }

    /// Call it while fetches from the first offset return nothing.
    /// - Returns: the batch that closes the gap, once that is certain.
    func advance(sourceStart: Int64) -> RecordBatch? {
        switch state {
        case .confirmed(let epoch): return CopiedLog.placeholder(endingAt: offsets.upperBound, epoch: epoch)
        case .suspected(let until): if partition.now >= until { checkStart(sourceStart) }
        case .checking: break
        }
        return nil
    }

    private func checkStart(_ start: Int64) {
        state = .checking
        fetch(start) { gap, hasRecords in if hasRecords { gap.checkEnds() } else { gap.checkEmptyLog() } }
    }

    /// Compaction may have removed every batch. Unlike a fetch, a lookup by timestamp waits for tiered storage, or fails.
    private func checkEmptyLog() {
        var wanted = ListOffsetsRequest.ListOffsetsPartition()
        wanted.partitionIndex = partition.key.index
        wanted.currentLeaderEpoch = source.epoch
        wanted.timestamp = 0
        var request = ListOffsetsRequest()
        request.replicaId = -1
        request.topics = [
            .with {
                $0.name = partition.key.topic
                $0.partitions = [wanted]
            }
        ]
        send(request, versions: 4...7) { gap, response in
            guard let found = response.topics.first?.partitions.first, found.errorCode.isNone, found.offset < 0 else { return gap.doubt() }
            gap.checkEnds()
        }
    }

    private func checkEnds() {
        fetch(offsets.lowerBound) { gap, hasRecords in
            guard !hasRecords else { return gap.doubt() }
            gap.fetch(gap.offsets.upperBound - 1) { gap, hasRecords in
                if hasRecords { gap.doubt() } else { gap.findEpoch(atMost: gap.source.epoch) }
            }
        }
    }

    private func doubt() { state = .suspected(until: partition.now + partition.host.pacing.holdMax) }

    /// Martlet completes such a fetch only after a download. Kafka does not tier compacted topics.
    private func fetch(_ offset: Int64, done: @escaping (EndGap, _ hasRecords: Bool) -> Void) {
        var wanted = FetchRequest.FetchPartition()
        wanted.partition = partition.key.index
        wanted.currentLeaderEpoch = source.epoch
        wanted.fetchOffset = offset
        wanted.partitionMaxBytes = 1
        var request = FetchRequest()
        request.sessionEpoch = -1
        request.maxWaitMs = 0
        request.minBytes = 1
        request.maxBytes = 1
        request.topics = [
            .with {
                $0.topic = partition.key.topic
                $0.partitions = [wanted]
            }
        ]
        send(request, versions: 11...12) { gap, response in
            guard response.errorCode.isNone, response.throttleTimeMs == 0, let data = response.responses.first?.partitions.first,
                data.errorCode.isNone, data.highWatermark == gap.offsets.upperBound
            else { return gap.doubt() }
            done(gap, (data.records?.count ?? 0) > 0)
        }
    }

    private func send<Request: RequestMessage>(
        _ request: Request, versions: ClosedRange<Int16>, done: @escaping (EndGap, Request.Response) -> Void
    ) {
        guard let client = partition.link?.client else { return doubt() }
        let timeout = partition.host.pacing.transferTimeout * 3
        client.send(request, to: source.broker, for: .backlog, versions: versions, timeout: timeout) { [weak self] result in
            guard let self else { return }
            if case .success(let response) = result { done(self, response) } else { doubt() }
            partition.wake()
        }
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
