public import Environment
import KafkaRecords
import NIOCore
public import Raft
import RecordLog
public import Replication

extension Partition: StateMachine {
    public var isDamaged: Bool { log.isDamaged }

    public func replay(_ entries: [LogEntry], at now: Instant) -> Int {
        recentAppends.note(log.endOffset, at: now)
        var batches = Batches()
        var noted = 0
        for (position, entry) in entries.enumerated() {
            guard entry.kind == .normal else {
                // A leader's first entry: every replica notes its epoch at the same offset.
                guard entry.kind == .empty else { continue }
                guard flush(&batches, upTo: position, &noted) else { return noted }
                log.beginEpoch(entry.term.leaderEpoch)
                // Done, whatever becomes of the batches behind it.
                if mutant != .epochEntryNotCounted { noted = position + 1 }
                continue
            }
            guard let content = PartitionEntry(decoding: entry.payload) else {
                environment.crash(
                    "partition's Raft group \(group): entry \(entry.index) is of a kind that this version of Martlet does not know; upgrade this node"
                )
                return noted
            }
            switch content {
            case .batch(let bytes): batches.append(bytes, entry)
            case .endTransaction(let serial, let marker): batches.append(marker, entry, outcome: serial)
            case .advanceLogStart, .expireProducers, .noteArrival, .noteCleaned, .noteArchived, .advanceLocalStart, .notePublished,
                .replaceArchived, .noteArchiveCleaned, .leaveArchive, .evictProducers, .rollSegment, .indexAborted:
                guard flush(&batches, upTo: position, &noted) else { return noted }
                replay(content, entry)
                noted = position + 1
            case .restore(let partition):
                guard flush(&batches, upTo: position, &noted), restore(partition, entry) else { return noted }
                noted = position + 1
            }
        }
        guard flush(&batches, upTo: entries.count, &noted) else { return noted }
        waiters.wake(below: highWatermark, stable: lastStableOffset)
        if leadership?.rolls.isDue(for: log) == true, replica.featureLevel >= FeatureLevel.sharedRolls, !replica.members.isEmpty {
            proposeQuietly(.rollSegment)
        }
        if leadership != nil { abortIndexes.proposeIfDue() }
        return noted
    }

    /// Batches on their way into the log.
    private struct Batches {
        var inLog: [LogBatch] = []
        /// Of each, read once; and of markers the serial number of the outcome.
        var headers: [(header: RecordBatchHeader, outcome: UInt64?)] = []

        mutating func append(_ bytes: ByteBuffer, _ entry: LogEntry, outcome: UInt64? = nil) {
            do throws(RecordsError) {
                let header = try RecordBatchHeader(parsing: bytes)
                headers.append((header, outcome))
                inLog.append(
                    LogBatch(
                        bytes: bytes, baseOffset: header.baseOffset, lastOffset: header.lastOffset, maxTimestamp: header.maxTimestamp,
                        leaderEpoch: header.partitionLeaderEpoch, applied: AppliedPosition(entry.position)))
            } catch {
                violated("an entry that starts with a zero byte must be a complete batch, validated when it was proposed: \(error)")
            }
        }
    }

    /// - Returns: false: the disk is full, and nothing has changed that would not be the same the next time.
    private func restore(_ bytes: ByteBuffer, _ entry: LogEntry) -> Bool {
        guard let restored = RestoredPartition(decoding: bytes) else {
            environment.crash(
                "partition's Raft group \(group): entry \(entry.index) is a restore in a format that this version of Martlet does not know; upgrade this node"
            )
            return false
        }
        // Two leaders may have meant to.
        if !image.archive.isRestored, log.endOffset <= restored.snapshot.endOffset {
            log.restart(at: restored.snapshot.endOffset)
            log.adoptEpochs(restored.snapshot.epochs, from: restored.snapshot.image.logStart(onNodes: restored.snapshot.startOffset))
            var markers = restored.markers
            var batches = Batches()
            do throws(RecordsError) {
                while markers.readableBytes > 0 {
                    let marker = try RecordBatch(parsing: markers)
                    batches.append(marker.bytes, entry)
                    markers.moveReaderIndex(forwardBy: marker.header.sizeInBytes)
                }
            } catch {
                violated("an entry must hold the valid transaction markers that its leader created: \(error)")
            }
            do throws(RecordLogError) {
                try log.append(batches.inLog)
            } catch {
                if !error.isDiskFull { environment.crash("partition's Raft group \(group): \(error)") }
                return false
            }
            image = restored.snapshot.image
        }
        answerCommand(entry)
        return true
    }

    /// Appends the batches collected so far. False: the disk is full, and `noted` entries are applied.
    private func flush(_ batches: inout Batches, upTo position: Int, _ noted: inout Int) -> Bool {
        if !batches.inLog.isEmpty {
            do throws(RecordLogError) {
                try log.append(batches.inLog)
            } catch {
                guard error.isDiskFull else {
                    environment.crash("partition's Raft group \(group): \(error)")
                    return false
                }
                return false
            }
            for ((header, outcome), batch) in zip(batches.headers, batches.inLog) {
                if let outcome { finishMarker(batch.bytes, header, serial: outcome) } else { noteProducer(header) }
                if header.isIdempotent { settleProducer(header.producerID) }
                answer(LogIndex(batch.applied.index), header.baseOffset)
            }
            batches = Batches()
        }
        noted = position
        return true
    }

    private func noteProducer(_ header: RecordBatchHeader) {
        guard header.isIdempotent, mutant != .dedupTableForgotten else { return }
        image.note(
            ProducerState.Batch(
                firstSequence: header.baseSequence, lastSequence: header.lastSequence, firstOffset: header.baseOffset,
                lastOffset: header.lastOffset, timestamp: header.maxTimestamp), producer: header.producerID, epoch: header.producerEpoch,
            isTransactional: header.isTransactional)
    }

    /// When nothing of the producer is in flight any more, its pending state need not be kept beside the committed one. That may know less: the
    /// producer was forgotten in between.
    private func settleProducer(_ id: Int64) {
        let known = image.producers[id]
        guard let pending = leadership?.producers[id], pending.batches.last == known?.batches.last,
            pending.outcomes == known?.outcomes ?? 0, pending.transactionStart == known?.transactionStart
        else { return }
        leadership?.producers[id] = nil
    }

    private func answer(_ index: LogIndex, _ baseOffset: Int64) {
        guard let first = leadership?.inFlight.first, first.index == index else { return }
        leadership?.inFlight.removeFirst()
        let outcome = AppendOutcome(baseOffset: baseOffset, logStart: logStart)
        for done in first.done { done(.success(outcome)) }
    }

    private func replay(_ command: PartitionEntry, _ entry: LogEntry) {
        switch command {
        case .batch, .endTransaction, .restore: violated("batches must be appended together, not entry by entry")
        case .advanceLogStart(let offset): advanceLogStart(to: min(offset, highWatermark))
        case .expireProducers(let before):
            image.expire(before: before)
        case .evictProducers(let offset): image.evictProducers(below: offset)
        case .rollSegment: log.closeLastSegment(ifStartingBelow: .max)
        case .indexAborted: abortIndexes.replay()
        case .noteCleaned(let offset):
            if image.cleanedUpTo < min(offset, image.transactions.indexedBelow) { snapshotOnlyThrough = entry.index }
            image.cleanedUpTo = max(image.cleanedUpTo, offset)
            if image.transactions.aborted.first.map({ $0.lastOffset < image.cleanedUpTo }) ?? false { snapshotOnlyThrough = entry.index }
            image.transactions.forgetAborted(below: image.cleanedUpTo)
            image.featureLevel = max(image.featureLevel, FeatureLevel.compaction)
        case .noteArchived(let segment, let aborted):
            // Compaction may have removed the marker too. A consumer would then skip the producer's later records.
            image.transactions.keep(aborted.filter { $0.markerOffset >= image.cleanedUpTo })
            image.archive.append(segment, logStart: logStart)
            image.featureLevel = max(image.featureLevel, segment.featureLevel)
        case .replaceArchived(let segment):
            image.archive.replace(by: segment)
            image.featureLevel = max(image.featureLevel, FeatureLevel.compactedArchive)
        case .noteArchiveCleaned(let offset):
            image.archive.noteCleaned(upTo: offset)
            image.featureLevel = max(image.featureLevel, FeatureLevel.compactedArchive)
        case .leaveArchive:
            image.archive.removeAll()
            advanceLogStart(to: log.startOffset)
            (archiving.mustTidy, archiving.compaction) = (leadership != nil, ArchiveCompaction())
        case .advanceLocalStart(let offset):
            let end = mutant == .unarchivedDropped ? offset : image.archive.endOffset ?? log.startOffset
            log.advanceLogStart(to: min(offset, end), epochStart: logStart)
        case .notePublished(let offset):
            image.publishedTo = max(image.publishedTo, offset)
            image.featureLevel = max(image.featureLevel, FeatureLevel.archive)
        case .noteArrival(let time):
            image.arrivals.note(time, at: log.endOffset)
            log.closeUntimed(at: time, arrival: image.arrivals.time(below:))
        }
        answerCommand(entry)
    }

    private func advanceLogStart(to offset: Int64) {
        if image.archive.removeBelow(offset) { archiving.mustTidy = leadership != nil }
        log.advanceLogStart(to: offset)
        log.forgetEpochs(below: logStart)
        image.arrivals.removeBelow(logStart)
        image.transactions.forgetAborted(below: logStart)
        waiters.wakeAll()
    }

    private func answerCommand(_ entry: LogEntry) {
        guard let first = leadership?.commands.first, first.index == entry.index else { return }
        leadership?.commands.removeFirst()
        first.done(.success(logStart))
    }

    public func roleChanged(_ role: GroupRole, at now: Instant) {
        dropLeadership(.outcomeUnknown)
        caretakerTerm = nil
        archiving = Archiving()
        leaderlessSince = role == .follower(leader: nil) ? now : nil
        switch role {
        case .leader(let term):
            // Each leader begins with an entry of its own, before which it takes no records.
            let hadLeader = mutant == .emptyPartitionAcceptsAnySequence ? log.endOffset > 0 : replica.applied > LogIndex(1)
            let mayFollowAnother = hadLeader && replica.configuration.voters.count > 1
            leadership = PartitionLeadership(
                term: term, tookOver: mayFollowAnother ? now : nil, nextOffset: log.endOffset, logStart: logStart, at: now)
            archiving.mustTidy = hasArchive
        case .caretaker(let term): caretakerTerm = term
        case .follower: break
        }
        waiters.wakeAll()
    }

    func dropLeadership(_ error: StorageError) {
        guard let lost = leadership else { return }
        leadership = nil
        for batch in lost.inFlight { for done in batch.done { done(.failure(error)) } }
        for command in lost.commands { command.done(.failure(error)) }
    }

    public func remove(at now: Instant) {
        isRemoved = true
        log.stopCleaning()
        dropLeadership(.outcomeUnknown)
        waiters.wakeAll()
    }

    public func removeFiles(then: @escaping @Sendable () -> Void) {
        if mutant == .deletedFilesKept { return then() }
        let (directory, environment) = (directory, environment)
        guard log.isCleaning else { return Self.removeFiles(directory, environment, then: then) }
        // It has been told to end, and makes no more files then.
        environment.cleaningLane.run { Self.removeFiles(directory, environment, then: then) }
    }

    /// Removes, in the background, what a partition that is no more has left in its directory.
    /// - Parameter then: called on the lane when they are gone, or cannot be removed.
    public static func removeFiles(_ directory: String, _ environment: any NodeEnvironment, then: @escaping @Sendable () -> Void = {}) {
        environment.backgroundLane.run {
            do throws(RecordLogError) {
                try PartitionLog.remove(environment.disk, directory: stageDirectory(of: directory))
                try PartitionLog.remove(environment.disk, directory: directory)
            } catch {
                environment.log(.error, "cannot remove the directory \(directory) of a deleted partition: \(error)")
            }
            then()
        }
    }
}
