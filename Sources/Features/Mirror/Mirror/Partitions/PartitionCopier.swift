import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import RecordLog
import Storage

/// Copies one partition. After every failure it checks that the source still has the mirror's history, and continues at the log end.
final class PartitionCopier {
    private let partition: MirroredPartition
    private var state = CopyState.unchecked
    private var attempt = -1
    /// Rises with each reset, which makes the results of earlier work void.
    private var checkCount = 0
    /// The offset after the fetched batches, and the epoch of the last one.
    private var cursor: (offset: Int64, epoch: Int32) = (0, -1)
    /// The last new epoch that has caused a check, if the source hides its current one.
    private var checkedEpoch: Int32 = -1
    private let pending: PendingBatches
    /// Since when the checks have found the source's epoch below the log's.
    private var staleSince: Instant?
    /// The fetch responses since the last one that was accepted.
    private var unusedResponses = 0
    private var samples = LagSamples(completeAt: 0)

    init(_ partition: MirroredPartition) {
        self.partition = partition
        pending = PendingBatches(partition)
    }

    var copiedBytes: Int64 { pending.proposedBytes }
    var key: SourcePartition { partition.key }
    var fetchOffset: Int64 { state.run?.fetchOffset ?? cursor.offset }
    private var fetcher: SourceFetcher? { state.run?.membership.fetcher }
    private var sourceOffsets: (start: Int64, end: Int64)? { state.run?.sourceOffsets }
    private var log: CopiedLog { partition.log }
    private var host: MirrorHost { partition.host }
    private var progress: MirrorProgress? { log.progress.flatMap { $0.isCopying ? $0 : nil } }

    /// Whether the source's current leader has the mirror's history, and serves the records after it.
    var isFollowing: Bool { attempt == partition.attempt && sourceOffsets != nil }

    /// The source's high watermark and last stable offset; nil unless the copy is following.
    var sourceEnds: (end: Int64, stableEnd: Int64)? { isFollowing ? state.run?.sourceEnds : nil }

    /// Whether the next fetch may ignore the rate limit, because consumers need the source's end. A failing partition loses that right.
    var needsSourceEnd: Bool { !isFollowing && unusedResponses < 3 }

    var isCatchingUp: Bool { fetcher?.isLive != true && (sourceEnds?.end ?? 0) > log.endOffset }

    /// The log has everything that the source had at this wall time.
    var completeAt: Int64 {
        sampleIdleTime()
        return max(samples.completeAt, progress?.completeAt ?? 0)
    }

    /// The log may never reach the ends that the source reported before it lost records.
    func forgetSamples() { samples = LagSamples(completeAt: samples.completeAt) }

    private func sampleIdleTime() {
        if let fetcher, let end = state.run?.confirmedEnd, end <= cursor.offset {
            samples.note(sourceEnd: end, at: fetcher.confirmedAt)
        }
        samples.reach(log.endOffset)
    }

    func advance() {
        if case .stopped(let reason, let offset) = state {
            guard var progress else { return }
            progress.stop = reason
            progress.divergedAt = offset
            progress.sourceEnd = partition.sourceEnd ?? progress.sourceEnd
            return partition.save(progress)
        }
        if attempt != partition.attempt { reset() }
        if progress == nil { begin() } else { proposePending() }
        guard let source = partition.source else { return }
        switch state {
        // The log's epochs include only what is committed.
        case .unchecked where log.nextOffset == log.endOffset && !partition.isLogging: check(source)
        case .fetching(let run):
            if pending.bytes >= host.pacing.fetchBytesMax {
                join(nil)
            } else if fetcher == nil || isOverdue && fetcher?.role != .overdue {
                let broker = partition.link?.broker(source.broker)
                join(isOverdue ? broker?.overdue : broker?.backlog)
            } else {
                closeEndGap(of: run, at: source)
            }
        case .unchecked, .checking, .interrupted, .stopped: break
        }
    }

    /// Stops fetching, and drops what is not proposed yet.
    func reset() {
        join(nil)
        pending.removeAll()
        state = .unchecked
        attempt = partition.attempt
        checkCount += 1
    }

    func fail(_ reason: String) {
        if attempt == partition.attempt { partition.fail(reason) }
        reset()
    }

    private func stop(_ reason: String, divergedAt: Int64? = nil) {
        guard progress != nil else { return fail(reason) }
        reset()
        state = .stopped(reason: reason, divergedAt: divergedAt)
        partition.report(.error, "stopped: \(reason)")
        partition.wake()
    }

    private func diverge(at offset: Int64) {
        stop("the source no longer has the records that this cluster has from offset \(offset) on", divergedAt: offset)
    }

    private func expire(before start: Int64) {
        partition.noteSourceEnd(start)
        stop("the source has deleted offsets \(cursor.offset) to \(start - 1) before they were copied")
    }

    /// An empty partition begins only with its first records, because the source may delete older ones until then.
    private func begin() {
        var first = MirrorProgress(.copying, version: partition.order.version)
        first.begunAt = partition.wallTime
        if log.nextOffset > 0 {
            first.firstOffset = log.nextOffset
            first.isDemoted = true
        } else {
            guard let (start, end) = sourceOffsets, !pending.isEmpty || end <= cursor.offset else { return }
            first.firstOffset = max(0, min(start, cursor.offset, pending.firstOffset ?? .max))
            first.completeAt = first.begunAt
            first.sourceEnd = end
        }
        partition.save(first)
    }

    // MARK: - Checking the source's history

    private func query(_ kind: OffsetQueries.Kind, done: @escaping (PartitionCopier, EpochEnd) -> Void) {
        state.wait()
        partition.query(kind) { [weak self, checkCount] found in if let self, checkCount == self.checkCount { done(self, found) } }
    }

    private func check(_ source: SourceLeader) {
        guard let progress else {
            guard log.endOffset == 0 else { return }
            return query(.start) { copier, start in
                guard start.endOffset < MirroredBatches.offsetMax else { return copier.fail("the source's offsets are too large") }
                copier.cursor = (start.endOffset, -1)
                copier.beginRun()
            }
        }
        cursor = (log.endOffset, log.epochs.latest ?? -1)
        let endsWithOwnRecords = progress.isDemoted && progress.firstOffset == log.endOffset
        if source.epoch >= 0, source.epoch < cursor.epoch, !endsWithOwnRecords {
            let since = staleSince ?? partition.now
            staleSince = since
            guard partition.now - since >= host.pacing.staleEpochMax else {
                return fail("the source reports leader epoch \(source.epoch), but has already sent records of epoch \(cursor.epoch)")
            }
        } else {
            staleSince = nil
        }
        let lacksTopicID = source.topicID == .zero || partition.order.sourceTopicID == .zero
        // Compaction may have removed the record by which an imported batch is compared.
        let isIntactImport = partition.isImported && log.tombstoneMilliseconds == nil
        compare(EpochComparison(log.epochs, logEnd: log.endOffset), thenLastBatch: endsWithOwnRecords || lacksTopicID || isIntactImport)
    }

    private func compare(_ comparison: EpochComparison, thenLastBatch: Bool) {
        if let epoch = comparison.epochToAsk {
            return query(.endOfEpoch(epoch)) { copier, response in
                var next = comparison
                next.take(response)
                copier.compare(next, thenLastBatch: thenLastBatch)
            }
        }
        guard comparison.sharedEnd == log.endOffset else { return diverge(at: comparison.sharedEnd) }
        if thenLastBatch, log.startOffset < log.endOffset { return readLastBatch() }
        beginRun()
        partition.wake()
    }

    private func beginRun(comparing overlap: LastBatchCheck? = nil) {
        invariant(state.run == nil && pending.isEmpty, "nothing may be fetched before the source's history is checked")
        state = .fetching(CopyRun(overlap: overlap))
    }

    private func readLastBatch() {
        state.wait()
        log.read(from: log.endOffset - 1, bytesMax: 1) { [weak self, checkCount] result in
            guard let self, attempt == partition.attempt, checkCount == self.checkCount else { return }
            do {
                let last = try RecordBatch.all(in: result.get()).first
                beginRun(comparing: last.map { LastBatchCheck(own: $0.header, isImported: partition.isImported) })
                partition.wake()
            } catch {
                fail("the last batch cannot be read: \(error)")
            }
        }
    }

    private func explainOutOfRange(in run: CopyRun) {
        join(nil)
        run.sourceOffsets = nil
        query(.start) { copier, start in
            let next = copier.cursor.offset
            if start.endOffset > next, start.endOffset != run.startPastCursor { return copier.resume(run, at: start.endOffset) }
            if start.endOffset == next, run.overlap != nil {
                run.overlap = nil
                return copier.state = .fetching(run)
            }
            copier.query(.end) { copier, end in
                guard end.endOffset >= copier.log.nextOffset else { return copier.diverge(at: end.endOffset) }
                copier.fail(SourceFailure(.offsetOutOfRange, to: .fetch).description)
            }
        }
    }

    // MARK: - Offsets without records

    /// The source has deleted uncopied records. A mirror follows the log start, so it would have deleted them too.
    private func resume(_ run: CopyRun, at start: Int64) {
        // A demoted partition's own records are deleted only if the source is known to have had them.
        guard let progress, start < MirroredBatches.offsetMax, !progress.isDemoted || progress.firstOffset < cursor.offset || completeAt > 0
        else { return expire(before: start) }
        guard log.endOffset == cursor.offset else { return reset() }
        run.continueAtSourceStart(start)
        state = .fetching(run)
    }

    /// - Returns: false if the copy cannot continue.
    private func skip(to offset: Int64) -> Bool {
        guard offset > cursor.offset else { return true }
        guard log.openTransactions.count <= offset - cursor.offset else {
            expire(before: offset)
            return false
        }
        do throws(StorageError) {
            try log.skip(to: offset, epoch: cursor.epoch)
        } catch {
            fail("the offsets that the source has deleted cannot be skipped: \(error.cause)")
            return false
        }
        partition.report(.warning, "continues at offset \(offset), because the source has deleted the records from \(cursor.offset) on")
        cursor.offset = offset
        // No record is left that a missed tombstone could concern.
        if log.tombstoneMilliseconds != nil { samples = LagSamples(completeAt: partition.wallTime) }
        return true
    }

    private func closeEndGap(of run: CopyRun, at source: SourceLeader) {
        guard log.tombstoneMilliseconds != nil, run.membership.isConfirmed, let fetcher, let (start, end) = sourceOffsets,
            end > cursor.offset, end < MirroredBatches.offsetMax
        else { return run.endGap = nil }
        // Other partitions may keep the live fetcher from ever getting an empty response.
        if fetcher.isLive { return chooseFetcher(for: run, hasCaughtUp: false) }
        guard fetcher.emptyResponses >= 2 else { return }
        let gap = cursor.offset..<end
        if run.endGap?.offsets != gap { run.endGap = EndGap(gap, of: partition, at: source, epochBefore: cursor.epoch) }
        guard let batch = run.endGap?.advance(sourceStart: start), enqueue(batch) else { return }
        join(nil)
        partition.wake()
    }

    // MARK: - Fetching

    private func join(_ next: SourceFetcher?) {
        sampleIdleTime()
        fetcher?.remove(key)
        state.run?.membership = CopyRun.Membership(fetcher: next)
        if let source = partition.source { next?.add(self, source: source) }
    }

    private var liveFetcher: SourceFetcher? { partition.source.flatMap { partition.link?.broker($0.broker)?.live } }

    func acceptInvitation(of live: SourceFetcher) { if isFollowing, fetcher?.isLive == false, live === liveFetcher { join(live) } }

    func receive(_ data: FetchResponse.PartitionData, sentAt: Int64) {
        guard attempt == partition.attempt, let run = state.run else { return reset() }
        unusedResponses += 1
        if data.errorCode == .offsetOutOfRange { return explainOutOfRange(in: run) }
        guard data.errorCode.isNone else { return fail(SourceFailure(data.errorCode, to: .fetch).description) }
        partition.noteSourceEnd(data.highWatermark)
        run.sourceStableEnd = data.lastStableOffset >= 0 ? data.lastStableOffset : data.highWatermark
        let records = data.records?.buffer ?? ByteBuffer()
        let offsets = (data.logStartOffset, data.highWatermark)
        guard MirroredBatches.isMessageSet(records) else { return accept(.success(records), offsets, in: run, sentAt: sentAt) }
        join(nil)
        state.wait()
        host.countBuffered(records.readableBytes)
        host.runtime.runOnLane(host.runtime.environment.largeBatchLane) { [offset = cursor.offset, limit = host.batchBytesMax] _ in
            Result { () throws(RecordsError) in try MirroredBatches.converted(records, from: offset, limit: limit) }
        } done: { [weak self, unowned host, checkCount] converted in
            host.countBuffered(-records.readableBytes)
            guard let self, attempt == partition.attempt, checkCount == self.checkCount else { return }
            run.overlap = nil
            state = .fetching(run)
            accept(converted, offsets, in: run, sentAt: sentAt)
        }
    }

    private func accept(_ records: Result<ByteBuffer, RecordsError>, _ offsets: (start: Int64, end: Int64), in run: CopyRun, sentAt: Int64)
    {
        var batches: ArraySlice<RecordBatch>
        do throws(RecordsError) {
            batches = try MirroredBatches.verified(records.get(), after: cursor.epoch)[...]
        } catch {
            return fail("the source's records from offset \(cursor.offset) on are invalid: \(error)")
        }
        // A single-address listener of release 0.8.0 reports no epochs, so only the batches show that the log may have changed.
        if partition.source?.epoch == -1, progress != nil, let epoch = batches.first?.header.partitionLeaderEpoch,
            epoch > cursor.epoch, epoch > checkedEpoch
        {
            checkedEpoch = epoch
            reset()
            return partition.wake()
        }
        if let start = run.startPastCursor {
            if batches.isEmpty, offsets.end > start { return }
            guard skip(to: min(start, batches.first?.header.baseOffset ?? start)) else { return }
            run.startPastCursor = nil
        }
        if let check = run.overlap {
            guard let new = check.newBatches(among: batches) else {
                return diverge(at: log.epochs.entries.last?.startOffset ?? log.startOffset)
            }
            if batches.isEmpty {
                // Compaction may have left a gap at the end of the source's log.
                guard log.tombstoneMilliseconds != nil, progress?.isDemoted == false, fetcher?.emptyResponses ?? 0 > 0 else { return }
            }
            batches = new
            run.overlap = nil
        }
        sampleIdleTime()
        for batch in batches { guard enqueue(batch) else { return } }
        partition.directWrites.noteSourceEnd(offsets.end, resumes: sourceOffsets == nil, at: partition.now)
        run.sourceOffsets = offsets
        run.membership.isConfirmed = true
        unusedResponses = 0
        samples.note(sourceEnd: offsets.end, at: sentAt)
        if pending.isEmpty { partition.succeed() }
        chooseFetcher(for: run, hasCaughtUp: cursor.offset >= offsets.end)
        partition.wake()
    }

    /// - Returns: false if the copy cannot continue.
    private func enqueue(_ batch: RecordBatch) -> Bool {
        let header = batch.header
        // The source's log may start inside its first batch.
        let isFirst = progress == nil && !partition.isLogging && pending.isEmpty && header.nextOffset > cursor.offset
        if header.baseOffset < cursor.offset, !isFirst {
            if pending.isEmpty { diverge(at: header.baseOffset) } else { fail("the source has sent offset \(header.baseOffset) twice") }
        } else if header.sizeInBytes > host.batchBytesMax {
            fail("the batch at offset \(header.baseOffset) has \(header.sizeInBytes) bytes, more than socket.request.max.bytes allows")
        } else if header.baseOffset > cursor.offset || !MirroredBatches.isComplete(header), tombstoneRisk == .reached {
            let place = " at offset \(cursor.offset) while the mirror lagged by more than delete.retention.ms"
            stop(MirrorStopCause.compactedRecords.encoded(detail: "\(place), so tombstones and transaction markers may be missing"))
        } else {
            pending.append(batch)
            cursor = (header.nextOffset, header.partitionLeaderEpoch)
            return true
        }
        return false
    }

    private var tombstoneRisk: TombstoneRisk { TombstoneRisk(of: partition, completeAt: completeAt) }

    /// A demoted partition's lag is unknown until it has caught up once.
    private var isOverdue: Bool { (sourceEnds?.end ?? 0) > cursor.offset && tombstoneRisk != .absent && completeAt > 0 }

    private func chooseFetcher(for run: CopyRun, hasCaughtUp: Bool) {
        if hasCaughtUp {
            run.membership.behindSince = nil
            if fetcher?.isLive == false { liveFetcher?.invite(self) }
        } else if fetcher?.isLive == true {
            let since = run.membership.behindSince ?? partition.now
            if partition.now - since >= host.pacing.roundInterval { join(nil) } else { run.membership.behindSince = since }
        }
    }

    // MARK: - Appending

    private func proposePending() {
        do throws(StorageError) {
            try pending.propose()
        } catch {
            // The memory is better used for other partitions.
            return fail(error == .diskFull ? "the leader's disk is full" : "the partition's replicas do not accept records")
        }
        if pending.isEmpty, let start = sourceOffsets?.start { log.followLogStart(start) }
    }
}
