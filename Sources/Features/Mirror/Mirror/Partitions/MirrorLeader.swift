import Environment
import RecordLog
import Storage

/// Takes one mirrored partition through its phases, for one leadership. Each step follows from the order and the committed progress.
final class MirrorLeader: PartitionSource {
    /// The distance to the source's leader epoch. The source then has several elections before the mirror needs one.
    static let epochStep: Int32 = 10
    /// The same for a forced promotion: clients may know of elections on the source that the mirror has missed.
    private static let forcedEpochStep: Int32 = 1000

    let partition: MirroredPartition
    /// The epoch that this leader has campaigned for.
    private(set) var nextEpoch: Int32?
    /// Whether the host has the leader in its queue.
    var isAwake = false
    private let copier: PartitionCopier
    private let forwarder: WriteForwarder
    private let deletions: DeletionForwarder
    private let positions: PositionsPastEnd
    private var writeBack: WriteBack?
    private var divergent: DivergentRecords?
    /// The query for the source's end that a drain or the watch has made, and its result.
    private var endQuery: (version: UInt64, attempt: Int, end: Int64?)?
    private var lagSavedAt: Instant
    /// False once the promotion is complete, so that the link costs the partition's producers nothing.
    private var needsEntries = true

    init(_ partition: MirroredPartition) {
        self.partition = partition
        copier = PartitionCopier(partition)
        forwarder = WriteForwarder(partition)
        deletions = DeletionForwarder(partition)
        positions = PositionsPastEnd(partition)
        lagSavedAt = partition.now
        partition.log.attach(self)
    }

    private var log: CopiedLog { partition.log }
    private var order: MirrorOrder { partition.order }

    /// The link is deleted, and the partition is an ordinary one.
    var isFinished: Bool { order.link.isEmpty && !log.isMirror && log.progress?.version == order.version }

    func addTraffic(to sum: inout MirrorTraffic) {
        sum.copiedBytes += copier.copiedBytes
        sum.forwardedRecords += forwarder.forwardedRecords
    }

    func end() {
        log.attach(nil)
        forwarder.abandon()
        copier.reset()
        writeBack?.reset()
        partition.use(nil)
    }

    func follow(_ newOrder: MirrorOrder) {
        guard newOrder != order else { return }
        // A partition that becomes a mirror again knows nothing about its new source.
        if !log.isMirror || log.progress?.isCopying == false, newOrder.version != order.version,
            newOrder.step == .copy || newOrder.step == .drain
        {
            partition.forgetSource()
            divergent = nil
        }
        partition.order = newOrder
        forwarder.isOpen = false
        partition.wake()
    }

    // MARK: - PartitionSource

    var sourceEnd: Int64? { partition.sourceEnd }

    func expectedEnd(committedOnly: Bool) -> Int64? {
        guard let (end, stableEnd) = copier.sourceEnds else { return isConnecting ? nil : 0 }
        return committedOnly && stableEnd < end ? stableEnd : max(end, forwarder.forwardedEnd)
    }

    var isCatchingUp: Bool { copier.isCatchingUp || isConnecting }

    /// Whether the source is about to report its end. After a longer outage, consumers get the end of the copy.
    private var isConnecting: Bool {
        guard log.isMirror, !copier.isFollowing, log.progress?.stop == nil, !partition.isRecreated else { return false }
        return partition.trouble.map { partition.now - $0.since < partition.host.pacing.holdMax } ?? true
    }

    func isPastSourceEnd(_ offset: Int64) -> Bool { positions.isOutOfRange(offset) }

    func holds(_ batch: AppendBatch) -> Bool { forwarder.holds(batch) }

    func forward(_ batch: AppendBatch, done: @escaping WriteForwarder.Completion) { forwarder.forward(batch, done: done) }

    func deleteRecords(before offset: Int64, done: @escaping (Result<Int64, StorageError>) -> Void) {
        deletions.forward(before: offset, isFollowing: copier.isFollowing, done: done)
    }

    func entriesApplied() { if needsEntries { partition.wake() } }

    // MARK: - Steps

    func advance() {
        guard log.isLeading, nextEpoch == nil else { return }
        forwarder.isOpen = false
        needsEntries = log.isMirror || order.aftercare == .writeBack
        let progress = log.progress
        if log.isMirror || order.aftercare != .writeBack { writeBack.take()?.reset() }
        if let progress, progress.phase == .cutOff { return promote(progress) }
        // This node's metadata may be older than the previous leader's.
        guard order.version >= progress?.version ?? 0 else { return copier.reset() }
        switch (order.step, log.isMirror) {
        case (.copy, true), (.drain, true): copy(progress.flatMap { $0.isCopying ? $0 : nil })
        case (_, true): cutOff(progress.flatMap { $0.isCopying ? $0 : nil })
        // The partition's settings are about to follow the metadata.
        case (.copy, false), (.drain, false): break
        case (.yield, false): enter(.yielding)
        case (.resume, false): enter(.local)
        case (.promote, false), (.forcePromotion, false):
            guard let progress else { return }
            enter(.promoted)
            careForSource(progress)
        }
    }

    /// Logs a phase that needs no preparation.
    private func enter(_ phase: MirrorProgress.Phase) {
        guard log.progress?.phase != phase || log.progress?.version != order.version else { return }
        var next = log.progress ?? MirrorProgress(phase, version: order.version)
        next.phase = phase
        next.version = order.version
        if !log.isMirror { partition.succeed() }
        partition.save(next)
    }

    private func copy(_ progress: MirrorProgress?) {
        partition.findSource()
        // Clients ignore metadata with a lower epoch than they have seen on the source.
        let epochMin = epochMin(hasBegun: progress != nil)
        guard log.leaderEpoch >= epochMin else {
            copier.reset()
            if forwarder.isIdle { campaign(forEpoch: epochMin + Self.epochStep) }
            return
        }
        if progress?.stop == nil { copier.advance() }
        guard let progress else {
            // No leader has drained, so writes need not wait for the first records.
            forwarder.isOpen = order.step == .copy
            return
        }
        let phase: MirrorProgress.Phase = order.step == .drain ? .draining : .copying
        guard progress.phase == phase, progress.version == order.version else {
            return enter(phase)
        }
        forwarder.isOpen = phase == .copying
        if forwarder.isIdle, partition.now >= forwarder.settlesAt, let end = partition.sourceEnd, log.nextOffset >= end {
            partition.directWrites.expectNothing()
        }
        if let offset = progress.divergedAt, progress.savedFile == nil {
            divergent = divergent ?? DivergentRecords(partition, from: offset)
            divergent?.advance(progress)
        }
        guard phase == .draining, forwarder.isIdle else { return }
        if partition.now < forwarder.settlesAt { partition.wake(at: forwarder.settlesAt) } else { findSourceEnd() }
    }

    private func epochMin(hasBegun: Bool) -> Int32 {
        max(order.epochMin, partition.sourceEpochMax + 1, hasBegun ? (log.epochs.latest ?? -1) + 1 : 0)
    }

    private func campaign(forEpoch epoch: Int32) {
        if log.campaign(forEpoch: epoch) { nextEpoch = epoch } else { partition.wakeAfterPause() }
    }

    /// Asks once for each order and attempt.
    private func findSourceEnd() {
        let version = order.version
        let attempt = partition.attempt
        guard partition.source != nil, endQuery?.version != version || endQuery?.attempt != attempt else { return }
        endQuery = (version, attempt, nil)
        partition.query(.end) { [weak self] found in
            guard let self, endQuery?.version == version else { return }
            partition.noteSourceEnd(found.endOffset)
            endQuery?.end = partition.sourceEnd
            if !log.isMirror { partition.succeed() }
        }
    }

    private func cutOff(_ progress: MirrorProgress?) {
        copier.reset()
        forwarder.abandon()
        guard log.nextOffset == log.endOffset else { return }
        var next = MirrorProgress(.cutOff, version: order.version)
        next.promotionOffset = log.endOffset
        next.aborted = log.openTransactions
        next.begunAt = partition.wallTime
        next.completeAt = progress.map { max($0.begunAt, copier.completeAt) } ?? partition.wallTime
        next.sourceEnd = partition.sourceEnd ?? progress?.sourceEnd ?? -1
        next.isForced = order.step == .forcePromotion || progress?.phase == .copying
        next.epochMin = epochMin(hasBegun: progress != nil)
        // The new epoch also makes running consumers check their positions, which may be past the promotion offset. Likewise, the
        // leaders of share groups begin again from their lowered starts.
        if next.isForced || log.hasOffsetPastEnd { next.epochMin = max(next.epochMin, log.leaderEpoch) + Self.forcedEpochStep }
        partition.save(next)
    }

    private func promote(_ progress: MirrorProgress) {
        guard log.leaderEpoch >= progress.epochMin else { return campaign(forEpoch: progress.epochMin) }
        guard !partition.isLogging, log.nextOffset == log.endOffset else { return }
        do throws(StorageError) {
            for open in log.openTransactions { try log.abort(open) }
        } catch {
            partition.note("the open transactions cannot be aborted: \(error.cause)")
            return partition.wakeAfterPause()
        }
        var next = progress
        next.phase = .promoted
        partition.succeed()
        partition.save(next)
    }

    private func careForSource(_ progress: MirrorProgress) {
        // A partition that was added after the promotion has no source.
        guard order.aftercare != .nothing, progress.sourceEnd >= 0 || progress.isForced else { return partition.succeed() }
        partition.findSource()
        guard order.aftercare == .writeBack else { return findSourceEnd() }
        writeBack = writeBack ?? WriteBack(partition)
        writeBack?.advance(progress)
    }

    /// The periodic work.
    func runRound(refreshesSource: Bool) {
        if refreshesSource { partition.refreshSource() }
        if !log.isMirror, endQuery?.end != nil { endQuery = nil }
        writeBack?.recheck()
        advance()
        checkSourceEnd()
        if log.isMirror, copier.isFollowing { positions.check() }
        saveLag()
    }

    /// An unclean election may lose records that are not copied yet. Unlike a fetch, ListOffsets never falls after a clean one (KIP-207).
    private func checkSourceEnd() {
        guard log.isMirror, copier.isFollowing, partition.isSourceEndInDoubt else { return }
        partition.query(.end) { [weak self] found in
            guard let self else { return }
            partition.noteSourceEnd(found.endOffset)
            guard partition.isSourceEndInDoubt, let known = partition.sourceEnd else { return }
            let loss = "the source has lost offsets \(found.endOffset) to \(known - 1) before they were copied"
            partition.report(.error, "\(loss): reset any group that is past offset \(found.endOffset), or it will skip new records")
            // A drain must still wait for the writes that this leader has acknowledged.
            partition.replaceSourceEnd(with: max(found.endOffset, forwarder.forwardedEnd))
            copier.forgetSamples()
            endQuery = nil
        }
    }

    /// The next leader may never reach the source. It needs the lag to estimate a loss, and to know whether tombstones may be missing.
    private func saveLag() {
        let age = partition.now - lagSavedAt
        let pacing = partition.host.pacing
        guard let end = partition.sourceEnd, var progress = log.progress, progress.isCopying, progress.stop == nil else { return }
        let completeAt = copier.completeAt
        let hasNewLag = end > max(log.endOffset, progress.sourceEnd) && (age >= pacing.roundInterval * 5 || !copier.isFollowing)
        // An idle partition logs rarely, so that its Raft group can sleep.
        let period = max(pacing.metadataInterval.milliseconds, min(3_600_000, (log.tombstoneMilliseconds ?? .max) / 4))
        let isOutdated = completeAt - progress.completeAt >= (end > progress.sourceEnd ? pacing.metadataInterval.milliseconds : period)
        let hasFinishedFirstCopy =
            log.tombstoneMilliseconds != nil && progress.completeAt <= progress.begunAt && completeAt > progress.begunAt
        guard hasNewLag || isOutdated || hasFinishedFirstCopy else { return }
        progress.sourceEnd = end
        progress.completeAt = completeAt
        lagSavedAt = partition.now
        partition.save(progress)
    }

    // MARK: - The report

    private func phase(_ progress: MirrorProgress?) -> MirroredPartitionReport.Phase {
        if progress?.phase == .yielding { return log.nextOffset == log.endOffset && log.openTransactions.isEmpty ? .drained : .draining }
        guard log.isMirror else { return order.step == .copy || order.step == .drain ? .starting : .promoted }
        if progress?.phase == .cutOff { return .promoting }
        if partition.isRecreated || progress?.stop != nil { return .stopped }
        guard let progress else { return .starting }
        // It is not known yet whether the source has the partition's own records.
        if progress.isDemoted, progress.firstOffset == log.endOffset, !copier.isFollowing { return .starting }
        // Until it has caught up once, any compaction gap may hide a tombstone.
        if progress.isDemoted, progress.phase == .copying, progress.completeAt == 0, log.tombstoneMilliseconds != nil { return .starting }
        guard progress.phase == .draining else { return .copying }
        guard let endQuery, endQuery.version == progress.version, let end = endQuery.end, copier.isFollowing else { return .draining }
        return log.endOffset >= end && log.openTransactions.isEmpty ? .drained : .draining
    }

    var report: MirroredPartitionReport {
        var report = MirroredPartitionReport(
            link: order.link, topic: partition.key.topic, partition: partition.key.index, group: log.group, leaderEpoch: log.leaderEpoch)
        // After a demotion, the progress is at first that of the earlier link.
        let progress = log.progress.flatMap { log.isMirror && !$0.isCopying && $0.phase != .cutOff ? nil : $0 }
        report.phase = phase(progress)
        report.version = progress?.version ?? 0
        report.startOffset = log.startOffset
        report.endOffset = log.endOffset
        report.sourceEndOffset = partition.sourceEnd ?? progress?.sourceEnd ?? -1
        report.copiedBytes = copier.copiedBytes
        report.forwardedRecords = forwarder.forwardedRecords
        if let (text, since) = partition.trouble ?? (log.isMirror ? forwarder.denial ?? deletions.denial : nil) {
            report.trouble = text
            report.troubleAge = partition.now - since
        }
        if order.version < report.version { report.trouble = "the leader's metadata is older than its log" }
        if let stop = progress?.stop { report.trouble = stop + (divergent?.failure.map { ", and \($0)" } ?? "") }
        if let progress, progress.phase == .cutOff || progress.phase == .promoted {
            describePromotion(progress, in: &report)
        } else if log.isMirror {
            describeCopy(progress, in: &report)
        }
        let producers = log.producerStates.census(below: WriteBack.producerIDMin)
        if let id = producers.highestID { report.highestProducerID = max(report.highestProducerID, id) }
        report.openTransactions += producers.open
        report.transactionalProducers += producers.transactional
        return report
    }

    private func describeCopy(_ progress: MirrorProgress?, in report: inout MirroredPartitionReport) {
        for (id, seenAt) in partition.directWrites.recent { report.directProducers[id] = partition.now - seenAt }
        if let last = log.lastCommits.last {
            let id = last.producerID
            let markerAge = Duration.milliseconds(partition.wallTime - min(max(0, last.timestamp), partition.wallTime))
            report.directProducers[id] = partition.directWrites.age(ofTransactional: id, markerAge: markerAge, at: partition.now)
            report.lastCommits = [last]
        }
        report.lag = max(0, report.sourceEndOffset - (progress == nil ? copier.fetchOffset : log.endOffset))
        guard let progress else { return }
        report.divergedAt = progress.divergedAt
        report.savedFile = progress.savedFile
        guard report.lag > 0 || !copier.isFollowing && report.trouble != nil else { return }
        report.lagTime = .milliseconds(max(0, partition.wallTime - max(progress.begunAt, copier.completeAt)))
    }

    private func describePromotion(_ progress: MirrorProgress, in report: inout MirroredPartitionReport) {
        report.promotionOffset = progress.promotionOffset
        report.aborted = progress.aborted
        report.lastCommits = log.lastCommits
        if progress.isForced {
            report.lag = max(0, progress.sourceEnd - progress.promotionOffset)
            report.lagTime = .milliseconds(max(0, progress.begunAt - progress.completeAt))
        }
        if order.aftercare == .writeBack {
            report.writtenBackOffset = progress.divergedAt ?? writeBack?.writtenEnd ?? progress.promotionOffset
        } else if order.aftercare == .watch, !progress.hasWrittenBack {
            report.lateRecords = max(0, report.sourceEndOffset - progress.promotionOffset)
        }
    }
}
