import KafkaRecords
import NIOCore
import Raft

/// Prepares a partition's entries for replay although some between them are lost. Pure.
///
/// The batches keep their offsets. A gap may have held the marker of any transaction that was open there, and the producer's next marker
/// would then decide for those records too. Such a transaction is aborted at one of the lost offsets, unless its own marker follows.
struct PartitionGapBridge {
    /// An entry that has a batch.
    private struct Batch {
        var header: RecordBatchHeader
        var content: PartitionEntry

        init?(_ entry: LogEntry) {
            guard entry.kind == .normal, let content = PartitionEntry(decoding: entry.payload, sections: []), let bytes = content.batch
            else { return nil }
            do throws(RecordsError) { header = try RecordBatchHeader(parsing: bytes) } catch { return nil }
            self.content = content
        }
    }

    private struct Gap {
        /// Where the batch after the gap is in ``kept``.
        var place: Int
        var next: RecordBatchHeader
        /// The lost offsets that no new marker has taken.
        var offsets: Range<Int64>
        var markers: [ByteBuffer] = []
    }

    private struct OpenTransaction {
        /// See ``ProducerState/transactionNumber``.
        var number: UInt64
        var epoch: Int16
        var lastSequence: Int32?
        /// The gaps since the producer's last batch.
        var recentGaps: [Int] = []
        /// The last gaps between two of its batches that may have held a marker, and the producer's epoch before them.
        var earlierGaps: (numbers: [Int], epoch: Int16)?
        /// Its latest batches may belong to a transaction whose beginning is lost.
        var isInDoubt = false
        /// It has records of an earlier transaction, for whose marker no offset was left.
        var mustAbort = false
    }

    private var kept: [LogEntry] = []
    private var gaps: [Gap] = []
    private var open: [Int64: OpenTransaction] = [:]
    /// See ``ProducerState/outcomes``.
    private var outcomes: [Int64: UInt64] = [:]
    private var last: RecordBatchHeader?

    /// See ``StateMachine/bridgeGaps(in:after:)``.
    /// - Parameter mayAppend: whether a marker may take the offset after the last batch. On a mirror, that offset is the source's.
    /// - Returns: also the offsets that are lost between those entries.
    static func bridge(
        _ entries: [LogEntry], after applied: LogIndex, producers: ProducerTable, logEnd: Int64, mayAppend: Bool
    ) -> (entries: [LogEntry], lost: [Range<Int64>]) {
        var bridge = PartitionGapBridge(producers)
        var previous = applied
        var isAfterGap = false
        var lost: [Range<Int64>] = []
        for entry in withoutReplacedBatches(entries, logEnd: logEnd) {
            if entry.index.previous != previous { isAfterGap = true }
            previous = entry.index
            guard let batch = Batch(entry) else {
                bridge.kept.append(entry)
                continue
            }
            let end = bridge.last?.nextOffset ?? logEnd
            if isAfterGap, end < batch.header.baseOffset {
                lost.append(end..<batch.header.baseOffset)
                bridge.noteGap(end..<batch.header.baseOffset, before: batch.header)
            }
            isAfterGap = false
            bridge.add(entry, batch)
        }
        return (bridge.bridged + (mayAppend ? bridge.finalAborts : []), lost)
    }

    /// A batch was never committed if a later leader gave its offsets to another one. The entry that replaced it may be lost.
    private static func withoutReplacedBatches(_ entries: [LogEntry], logEnd: Int64) -> [LogEntry] {
        var kept: [LogEntry] = []
        var batches: [(place: Int, nextOffset: Int64)] = []
        for entry in entries {
            if let header = Batch(entry)?.header {
                // A rebuilt manifest has adopted this batch from a segment file.
                guard header.baseOffset >= logEnd else { continue }
                while let earlier = batches.last, earlier.nextOffset > header.baseOffset {
                    kept.replaceSubrange(earlier.place..., with: kept[(earlier.place + 1)...].filter { $0.term == entry.term })
                    batches.removeLast()
                }
                batches.append((kept.count, header.nextOffset))
            }
            kept.append(entry)
        }
        return kept
    }

    private init(_ producers: ProducerTable) {
        for (id, state) in producers.all {
            outcomes[id] = state.outcomes
            guard state.transactionStart != nil else { continue }
            open[id] = OpenTransaction(number: state.transactionNumber, epoch: state.epoch, lastSequence: state.batches.last?.lastSequence)
        }
    }

    private mutating func noteGap(_ offsets: Range<Int64>, before next: RecordBatchHeader) {
        for id in Array(open.keys) { open[id]?.recentGaps.append(gaps.count) }
        gaps.append(Gap(place: kept.count, next: next, offsets: offsets))
    }

    private mutating func add(_ entry: LogEntry, _ batch: Batch) {
        var entry = entry
        let header = batch.header
        switch batch.content {
        case .marker(let marker): if end(with: marker, header) { entry.payload = Self.abort(inPlaceOf: marker, header) }
        case .openingBatch(let opening): noteRecords(header, opening: opening.number)
        default: if header.isTransactional { noteRecords(header, opening: nil) }
        }
        kept.append(entry)
        last = header
    }

    private mutating func noteRecords(_ header: RecordBatchHeader, opening number: UInt64?) {
        let id = header.producerID
        if let earlier = open[id], number != nil || earlier.epoch != header.producerEpoch { abortAtGap(id) }
        var transaction = open[id] ?? OpenTransaction(number: number ?? 0, epoch: header.producerEpoch)
        // No batch of the producer is lost, so none has opened another transaction. Without a number, any batch may open one.
        let continues =
            transaction.number > 0 && number == nil && transaction.epoch == header.producerEpoch
            && transaction.lastSequence.map(ProducerState.following) == header.baseSequence
        if !continues, !transaction.recentGaps.isEmpty { transaction.earlierGaps = (transaction.recentGaps, transaction.epoch) }
        if transaction.earlierGaps != nil || transaction.number == 0 && !gaps.isEmpty { transaction.isInDoubt = true }
        transaction.recentGaps = []
        transaction.epoch = header.producerEpoch
        transaction.lastSequence = header.lastSequence
        open[id] = transaction
    }

    /// - Returns: whether the marker commits, and must abort instead.
    private mutating func end(with marker: MarkerCommand, _ header: RecordBatchHeader) -> Bool {
        let id = header.producerID
        let commits = ManifestRebuild.isCommit(marker.batch)
        if commits, let transaction = open[id] {
            let expected = transaction.number > 0 ? transaction.number : outcomes[id, default: 0] + 1
            if marker.serial != expected { abortAtGap(id) }
        }
        outcomes[id] = max(outcomes[id, default: 0], marker.serial)
        return open.removeValue(forKey: id)?.mustAbort == true && commits
    }

    /// Aborts the producer's records before the last gaps that may have held its marker. Any of those gaps will do.
    private mutating func abortAtGap(_ id: Int64) {
        guard let transaction = open[id],
            let (places, epoch) = transaction.recentGaps.isEmpty ? transaction.earlierGaps : (transaction.recentGaps, transaction.epoch)
        else { return }
        guard let gap = places.first(where: { !gaps[$0].offsets.isEmpty }), let offset = gaps[gap].offsets.popFirst() else {
            open[id]?.mustAbort = true
            return
        }
        let end = TransactionEnd(producerID: id, producerEpoch: epoch, commits: false, serial: transaction.number, coordinatorEpoch: 0)
        gaps[gap].markers.append(Self.entry(of: end, at: offset, like: gaps[gap].next))
        outcomes[id] = max(outcomes[id, default: 0], transaction.number)
        open[id] = nil
    }

    private var bridged: [LogEntry] {
        var entries = kept
        for gap in gaps.reversed() {
            entries.insert(contentsOf: gap.markers.map { kept[gap.place].with(payload: $0) }, at: gap.place)
        }
        return entries
    }

    /// The coordinator's marker could be meant for only a part of these transactions.
    private var finalAborts: [LogEntry] {
        guard let last, let lastEntry = kept.last else { return [] }
        let doubtful = open.filter { $0.value.isInDoubt || $0.value.mustAbort }.sorted { $0.key < $1.key }
        return zip(doubtful, last.nextOffset...).map { transaction, offset in
            let end = TransactionEnd(
                producerID: transaction.key, producerEpoch: transaction.value.epoch, commits: false, serial: transaction.value.number,
                coordinatorEpoch: 0)
            return lastEntry.with(payload: Self.entry(of: end, at: offset, like: last))
        }
    }

    private static func abort(inPlaceOf marker: MarkerCommand, _ header: RecordBatchHeader) -> ByteBuffer {
        let end = TransactionEnd(
            producerID: header.producerID, producerEpoch: header.producerEpoch, commits: false, serial: marker.serial, coordinatorEpoch: 0)
        return entry(of: end, at: header.baseOffset, like: header)
    }

    /// - Parameter neighbor: the marker gets its leader epoch and its time.
    private static func entry(of end: TransactionEnd, at offset: Int64, like neighbor: RecordBatchHeader) -> ByteBuffer {
        let batch = MarkerWriter.marker(for: end, at: offset, epoch: neighbor.partitionLeaderEpoch, timestamp: neighbor.maxTimestamp)
        return MarkerCommand(serial: end.serial, batch: batch).frame.encoded
    }
}
