package import Environment
package import NIOCore
package import Raft
import RecordLog
package import Replication

extension Partition: StateMachine {
    package var isDamaged: Bool { state.log.isDamaged }

    package func planWrite(of entries: [LogEntry]) -> PlannedWrite? { EntryPlacer(partition: state).plan(entries) }

    // MARK: - Replay

    package func replay(_ entries: [LogEntry], at now: Instant) -> Int {
        // A fetch that follows a producer's response must find the record, and another core may send that response before this returns.
        state.waiters.wakeWatchers()
        // The callbacks of the entries may start new watches.
        defer { state.waiters.wakeWatchers() }
        state.recentAppends.note(state.log.endOffset, at: now)
        var batches = CommittedBatches()
        var applied = 0
        for (position, entry) in entries.enumerated() {
            guard entry.kind == .normal else {
                // A leader's first entry: every replica begins the epoch at the same offset.
                guard entry.kind == .empty else { continue }
                guard flush(&batches, upTo: position, &applied) else { return applied }
                if !state.rules.hasSourceEpochs { state.log.beginEpoch(entry.term.leaderEpoch) }
                // The entry counts as applied even if the batches after it find the disk full.
                applied = position + 1
                continue
            }
            do throws(InvalidEntry) {
                guard let command = try collect(entry, in: &batches) else { continue }
                guard flush(&batches, upTo: position, &applied), replayCommand(command, of: entry) else { return applied }
                state.completeCommand(at: entry.index)
                applied = position + 1
            } catch {
                if flush(&batches, upTo: position, &applied) { replica.halt(at: entry.index, because: error.reason) }
                return applied
            }
        }
        guard flush(&batches, upTo: entries.count, &applied) else { return applied }
        state.waiters.wake(below: state.highWatermark, stable: state.lastStableOffset)
        if let leadership = state.leadership {
            leadership.source?.entriesApplied()
            retention.proposeRollIfDue()
            if AbortIndexer.isDue(in: state) { abortIndexer.proposeIndexing() }
        }
        return applied
    }

    /// Adds the entry's batch to those that are appended together.
    /// - Returns: the entry's command, if it has no batch.
    private func collect(_ entry: LogEntry, in batches: inout CommittedBatches) throws(InvalidEntry) -> PartitionEntry? {
        let end = state.log.endOffset
        switch PartitionEntry(decoding: entry.payload, sections: state.sections) {
        case nil: throw InvalidEntry(reason: "it is damaged, or a newer Martlet wrote it")
        case .batch(let bytes): try batches.append(bytes, of: entry, logEnd: end)
        case .openingBatch(let opening): try batches.append(opening.batch, of: entry, logEnd: end, transaction: opening.number)
        case .marker(let marker): try batches.append(marker.batch, of: entry, logEnd: end, transaction: marker.serial)
        case let command: return command
        }
        return nil
    }

    /// The entry may have had a batch, whose offsets are now a gap.
    package func noteSkippedEntry() {
        state.log.noteHole(upTo: state.log.endOffset)
        WritePlanner(state.log).preserveInheritedBytes()
    }

    /// Applies the batches collected so far.
    /// - Returns: false if the disk is full. Only the first `applied` entries are applied then.
    private func flush(_ batches: inout CommittedBatches, upTo position: Int, _ applied: inout Int) -> Bool {
        if !batches.isEmpty {
            guard appender.apply(batches) else { return false }
            batches = CommittedBatches()
        }
        applied = position
        return true
    }

    /// Passes an entry to the part that owns it.
    /// - Returns: false if the disk is full, or if the part has halted the replica.
    private func replayCommand(_ content: PartitionEntry, of entry: LogEntry) -> Bool {
        switch content {
        case .batch, .openingBatch, .marker: violated("batches must be appended together, not entry by entry")
        case .producers(let command): producers.replay(command)
        case .abortIndex:
            let starts = state.image.transactions.aborted.lazy.map { $0.firstOffset...$0.firstOffset }
            guard state.loadPages(for: starts, of: entry) else { return false }
            AbortIndexer.replayIndexing(in: state)
        case .retention(let command):
            if case .advanceLogStart(let offset) = command, !state.loadPages(for: [offset...offset], of: entry) { return false }
            retention.replay(command)
        case .compaction(let command): if command.replay(in: state) { snapshotOnlyThrough = entry.index }
        case .feature(let content): return content.command.replay(entry, in: state)
        }
        return true
    }

    // MARK: - Role and members

    package func roleChanged(_ role: GroupRole, at now: Instant) {
        guard !state.isRemoved else { return }
        state.changeRole(to: .follower(leaderlessSince: nil))
        roleAttachment = nil
        switch role {
        case .leader(let term):
            // Clients may know this leader epoch from before a restore, so no record may get it again.
            if term <= lostTermMax, replica.renewLeadership(after: lostTermMax) { break }
            state.changeRole(to: .leader(beginLeadership(in: term, at: now)))
            state.logArchive?.leadershipBegan(in: self)
        case .readOnly(let term): state.changeRole(to: .readOnly(lastTerm: term))
        case .follower(let leader): state.changeRole(to: .follower(leaderlessSince: leader == nil ? now : nil))
        }
        state.waiters.wakeAll()
        announceRole()
    }

    private func beginLeadership(in term: Term, at now: Instant) -> PartitionLeadership {
        // Each leader logs an empty entry before it accepts records, so the first leader has applied exactly one.
        let hadLeader = replica.applied > LogIndex(1)
        let hasPredecessor = hadLeader && replica.configuration.voters.count + replica.configuration.learners.count > 1
        return PartitionLeadership(term: term, tookOver: hasPredecessor ? now : nil, nextOffset: state.log.endOffset, at: now)
    }

    package func noticeOfUncleanElection() -> ByteBuffer? {
        state.sections.compactMap { $0.noticeOfUncleanElection(in: state) }.first?.frame.encoded
    }

    package func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry] {
        let consecutive = entries.prefix(consecutiveAfter: applied)
        func hasSource(after entry: LogEntry) -> Bool? {
            guard entry.kind == .normal, case .feature(let feature) = PartitionEntry(decoding: entry.payload, sections: state.sections)
            else { return nil }
            return feature.command.hasSource
        }
        let atGap = consecutive.compactMap(hasSource).last ?? state.rules.hasSource
        let later = entries[consecutive.count...].compactMap(hasSource)
        // A mirror copies the lost records again, and the later ones with them, unless it has been promoted since.
        if atGap, !later.contains(false) { return consecutive }
        let bridged = PartitionGapBridge.bridge(
            entries, after: applied, producers: state.image.producers, logEnd: state.log.endOffset, mayAppend: !(later.last ?? atGap))
        for offsets in bridged.lost {
            state.environment.log(.warning, "\(state.name): no journal has offsets \(offsets.lowerBound) to \(offsets.upperBound - 1)")
        }
        return bridged.entries
    }

    package func prepareToAdd(_ members: [VoterID]) -> Bool { compactionAgreement.prepareToAdd(members) }

    package func remove(at now: Instant) {
        state.log.stopCleaning()
        state.changeRole(to: .removed)
        state.waiters.wakeAll()
        announceRole()
    }

    private func announceRole() {
        for type in state.sections where state.usedSection(type)?.followsRole(settings: state.settings) == true {
            state.observer?.roleChanged[type.slot]?(group)
        }
    }

    package func removeFiles(then: @escaping @Sendable () -> Void) {
        let directory = state.directory
        let environment = state.environment
        guard state.log.isCleaning else { return Self.removeFiles(directory, environment, then: then) }
        // Wait for the compaction to stop, because it may still create files.
        environment.cleaningLane.run { Self.removeFiles(directory, environment, then: then) }
    }

    // MARK: - Checkpoints and snapshots

    package func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? { snapshotter.beginCheckpoint(mark) }

    package func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome) {
        guard let result = outcome.detail as? CheckpointResult else {
            return invariant(!outcome.isDurable, "only a checkpoint that could not start may lack the log's result")
        }
        state.log.finishCheckpoint(result)
        if !outcome.isDurable, outcome.failure?.isShortage == false, state.image.features.hasPages, !state.isRemoved {
            state.logArchive?.restoreLostPages(of: state)
        }
        EntryPlacer(partition: state).trim()
        compactionAgreement.proposeCleanedOffset()
        // An idle partition keeps no file open.
        if outcome.isDurable, state.log.uncheckpointedBytes == 0 { state.log.releaseIdle() }
    }

    package func snapshot(at mark: SnapshotMark) -> ByteBuffer { snapshotter.encodeHead() }

    package func captureSnapshot() -> (@Sendable () -> ByteBuffer)? { snapshotter.captureHead() }

    package func noteDamagedCheckpoint() { state.tableFile?.noteDamage() }

    package func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords {
        snapshotter.records(in: range, bytesMax: bytesMax)
    }

    package func endOffset(ofSnapshotPiece piece: ByteBuffer) -> Int64? { PartitionSnapshotter.endOffset(of: piece) }

    package func receiveSnapshot(_ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?) -> (any SnapshotIntake)? {
        snapshotter.beginIntake(mark, PartitionSnapshot(decoding: head, sections: state.sections), after: previous as? PartitionIntake)
    }

    package func decodeSnapshot(_ mark: SnapshotMark, _ head: ByteBuffer, done: @escaping (IntakeStart) -> Void) {
        snapshotter.decodeHead(head) { [self] snapshot in
            done(IntakeStart { self.snapshotter.beginIntake(mark, snapshot, after: $0 as? PartitionIntake) })
        }
    }

    package func resumeSnapshot() -> (any SnapshotIntake)? { snapshotter.resumeIntake() }
}
