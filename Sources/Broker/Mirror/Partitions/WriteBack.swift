import DequeModule
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// Writes a promoted partition's new records to its former source, for as long as they get the same offsets there.
///
/// It is an idempotent producer whose sequence numbers follow from the offsets. The source's end is therefore the only cursor: the source
/// drops a repeated batch, and rejects the next one if another producer has moved that end.
final class WriteBack {
    /// No cluster assigns producer ids from here on.
    static let producerIDMin: Int64 = 1 << 62
    private static let readBytesMax = 256 << 10

    /// The source has the same records below this offset.
    private(set) var writtenEnd: Int64?
    private let partition: MirroredPartition
    private var attempt = -1
    /// The next offset to send; nil until the source's end is known.
    private var cursor: Int64?
    private var sourceEnd: Int64 = 0
    private var batches = Deque<RecordBatch>()
    private var flights = 0
    private var isWaiting = false
    private var isAccepted = false
    private var stop: String?

    init(_ partition: MirroredPartition) { self.partition = partition }

    func advance(_ progress: MirrorProgress) {
        guard progress.stop == nil else { return }
        if stop != nil || isAccepted && !progress.hasWrittenBack {
            var next = progress
            next.stop = stop
            next.hasWrittenBack = isAccepted || progress.hasWrittenBack
            next.divergedAt = stop == nil ? nil : writtenEnd ?? progress.promotionOffset
            if flights == 0 { partition.save(next) }
            return
        }
        if attempt != partition.attempt {
            guard flights == 0 else { return }
            reset()
        }
        guard !isWaiting, let source = partition.source, let producer = partition.link?.broker(source.broker)?.producer else { return }
        guard let cursor else { return findCursor(progress) }
        if batches.isEmpty, cursor < partition.log.endOffset { return read(from: cursor) }
        // The source remembers five batches of a producer, and accepts an unknown producer at any sequence number.
        while stop == nil, flights < (isAccepted ? ProducerState.batchesMax : 1), let batch = batches.popFirst() {
            send(batch, progress, by: producer)
        }
    }

    func reset() {
        partition.host.countBuffered(-batches.reduce(0) { $0 + $1.header.sizeInBytes })
        attempt = partition.attempt
        cursor = nil
        batches = []
        isWaiting = false
        isAccepted = false
    }

    /// Looks at the source's end again, if there is nothing to write.
    func recheck() { if flights == 0, !isWaiting, cursor == partition.log.endOffset { cursor = nil } }

    private func findCursor(_ progress: MirrorProgress) {
        isWaiting = true
        partition.query(.end) { [weak self, localEnd = partition.log.endOffset] found in
            guard let self else { return }
            (isWaiting, sourceEnd) = (false, found.endOffset)
            guard sourceEnd >= progress.promotionOffset else { return end("the source has lost the records from offset \(sourceEnd) on") }
            guard sourceEnd <= localEnd else { return endForOtherProducer() }
            cursor = progress.hasWrittenBack ? sourceEnd : progress.promotionOffset
            writtenEnd = cursor
            if cursor == localEnd { partition.succeed() }
        }
    }

    private func read(from offset: Int64) {
        guard offset >= partition.log.startOffset else { return end("offset \(offset) was deleted before it was written back") }
        guard partition.host.hasMemory else { return partition.wakeAfterPause() }
        isWaiting = true
        partition.host.countBuffered(Self.readBytesMax)
        partition.log.read(from: offset, bytesMax: Self.readBytesMax) { [weak self, unowned host = partition.host, attempt] result in
            host.countBuffered(-Self.readBytesMax)
            guard let self, isWaiting, attempt == self.attempt else { return }
            isWaiting = false
            do {
                batches = Deque(try RecordBatch.all(in: result.get()))
                host.countBuffered(batches.reduce(0) { $0 + $1.header.sizeInBytes })
                if batches.isEmpty { end("compaction has removed offset \(offset)") } else { partition.wake() }
            } catch {
                partition.fail("offset \(offset) cannot be read: \(error)")
            }
        }
    }

    private func send(_ batch: RecordBatch, _ progress: MirrorProgress, by producer: SourceProducer) {
        let header = batch.header
        let host = partition.host
        host.countBuffered(-header.sizeInBytes)
        // The source may be ahead only by a first batch whose response was lost.
        guard let offset = cursor, header.baseOffset >= offset, sourceEnd <= offset || sourceEnd == header.nextOffset else {
            return endForOtherProducer()
        }
        guard header.baseOffset == offset, MirroredBatches.isComplete(header), !header.isTransactional, !header.hasDeleteHorizon else {
            // If an earlier batch fails, it must still be sent again.
            guard flights == 0 else { return dropBatches() }
            let what = header.isTransactional ? "belongs to a transaction" : "was compacted"
            return end("offset \(offset) \(what), which Produce cannot repeat at the same offsets")
        }
        let sequence = Int32((offset - progress.promotionOffset) & Int64(Int32.max))
        let bytes = MirroredBatches.reissued(batch, producerID: Self.producerIDMin + progress.promotionOffset, sequence: sequence)
        (cursor, flights) = (header.nextOffset, flights + 1)
        host.countBuffered(header.sizeInBytes)
        producer.add(bytes, to: partition.key, from: .writeBack) { [weak self, unowned host] outcome in
            host.countBuffered(-header.sizeInBytes)
            host.requestPass()
            self?.receive(outcome, for: header)
        }
    }

    /// Reads them again when the batches in flight have their responses.
    private func dropBatches() {
        partition.host.countBuffered(-batches.reduce(0) { $0 + $1.header.sizeInBytes })
        batches = []
        isAccepted = false
    }

    private func receive(_ outcome: SourceProducer.Outcome, for header: RecordBatchHeader) {
        flights -= 1
        partition.wake()
        guard attempt == partition.attempt, stop == nil else { return }
        switch outcome {
        case .failure(let failure): partition.fail(failure.description)
        case .success(let response) where response.errorCode.isNone && response.baseOffset == header.baseOffset:
            writtenEnd = header.nextOffset
            isAccepted = true
            partition.succeed()
        case .success(let response) where response.errorCode.isNone || response.errorCode == .outOfOrderSequenceNumber:
            endForOtherProducer()
        case .success(let response): partition.fail(SourceFailure(response.errorCode, to: .produce).description)
        }
    }

    private func endForOtherProducer() {
        // Going back normally ends like this, when the producers start on the source.
        end("", cause: .otherProducer, isExpected: writtenEnd == partition.log.endOffset)
    }

    private func end(_ reason: String, cause: MirrorStopCause = .cannotWriteBack, isExpected: Bool = false) {
        let text = cause.encoded(detail: "\(reason). Copy the rest with scripts/copy-records, which shifts the offsets")
        stop = text
        dropBatches()
        partition.report(
            isExpected ? .info : .error, isExpected ? "all records are written back, and another producer has written to the source" : text)
        partition.wake()
    }
}
