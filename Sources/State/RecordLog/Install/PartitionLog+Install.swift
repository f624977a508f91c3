import Environment

extension PartitionLog {
    /// Prepares to install a snapshot. The records that this log lacks come from `stage`, a log of the same partition in a separate
    /// directory. Nothing may be appended to either log until the job has run.
    ///
    /// - Precondition: neither log has a checkpoint in progress. `stage` begins at this log's end (see ``advanceStage(_:)``) or at the
    ///   snapshot's start, whichever is later, and ends at the snapshot's end. With ``LogSnapshot/replacesRecords``, `stage` begins at the
    ///   snapshot's start, and no compaction is running.
    /// - Throws: only if the directory of an empty partition cannot be created, or a segment cannot be opened or written.
    package func beginInstall(_ snapshot: LogSnapshot, of stage: PartitionLog) throws(RecordLogError) -> InstallJob {
        invariant(!checkpointInFlight && !stage.checkpointInFlight, "a snapshot must not be installed while a checkpoint runs")
        invariant(!snapshot.replacesRecords || !isCleaning, "segments are not replaced while they are compacted")
        let keptEnd = snapshot.replacesRecords ? 0 : endOffset
        invariant(stage.segments.first.map { $0.baseOffset >= keptEnd } ?? true, "a staged segment must not overlap an existing segment")
        invariant(stage.coveredFrom.map { $0 <= max(keptEnd, snapshot.startOffset) } ?? true, "staged records must leave no gap")
        invariant(
            snapshot.endOffset >= endOffset && snapshot.startOffset >= startOffset,
            "a snapshot must not move the log start offset or the log end offset backwards")
        if !hasDirectory {
            try onDisk { () throws(DiskError) in try disk.createDirectory(directory) }
            hasDirectory = true
        }
        hasMirroredManifest = false
        var job = InstallJob(
            disk: disk, directory: directory, stage: stage.directory, isFirst: !isDirectoryDurable)
        let kept = segments.filter { !snapshot.drops($0) }
        for segment in kept where segment.isDirty { job.files.append(try DirtySegment(segment, of: self)) }
        for segment in stage.segments where segment.isDirty { job.files.append(try DirtySegment(segment, of: stage)) }
        job.moves = stage.segments.map(\.id)
        job.obsolete = obsolete + segments.filter(snapshot.drops).map(\.id)
        if snapshot.replacesRecords { job.generation = job.obsolete.map { $0.generation + 1 }.max() ?? 0 }
        var staged = stage.segments.map(Manifest.SegmentEntry.init)
        for place in staged.indices { staged[place].id.generation = job.generation }
        var epochs = snapshot.epochs
        epochs.removeBelow(snapshot.epochStart)
        job.manifest =
            Manifest(
                applied: snapshot.applied, startOffset: snapshot.startOffset, endOffset: snapshot.endOffset,
                segments: kept.map(Manifest.SegmentEntry.init) + staged, epochs: epochs, marks: marks(after: snapshot),
                ownerState: Array(snapshot.ownerState.readableBytesView), cleanedUpTo: cleanedUpTo,
                hasHoles: hasHoles || stage.hasHoles || snapshot.replacesRecords
            ).encoded()
        return job
    }

    /// Adopts the state of the installed snapshot. `stage` must not be used afterwards.
    package func finishInstall(_ result: InstallResult, _ snapshot: LogSnapshot, of stage: PartitionLog) {
        invariant(result.isDurable, "an installed snapshot must be durable")
        let gone = segments.filter(snapshot.drops).map(\.id)
        forgetSegmentPages()
        stage.forgetSegmentPages()
        segments.removeAll(where: snapshot.drops)
        segments.last?.preserveInheritedBytes()
        for segment in stage.segments {
            // The file is reopened under its new name when needed.
            segment.id.generation = result.generation
            segment.file = nil
            segment.mayHaveIndexFile = false
            segment.indexFileCovers = 0
        }
        marks = marks(after: snapshot)
        segments += stage.segments
        stage.segments = []
        hasHoles = hasHoles || stage.hasHoles || snapshot.replacesRecords
        for segment in segments { segment.durableSize = segment.size }
        startOffset = snapshot.startOffset
        endOffset = snapshot.endOffset
        epochs = snapshot.epochs
        epochs.removeBelow(snapshot.epochStart)
        obsolete += gone
        obsolete.removeAll(where: Set(result.removed).contains)
        reservations?.next = nil
        tail = TailCache()
        cursors = ReadCursors()
        isDirectoryDurable = true
        hasManifest = true
        checkpointed = snapshot.applied
    }

    /// Drops the staged segments whose records this log has received since staging began.
    /// - Returns: false if `stage` is unusable, because one of its remaining segments begins before this log's end.
    package func advanceStage(_ stage: PartitionLog) -> Bool {
        stage.advanceLogStart(to: endOffset)
        return stage.segments.first.map { $0.baseOffset >= endOffset } ?? true
    }

    /// The offset from which a staged log has every existing record; nil if it is empty.
    package var coveredFrom: Int64? { segments.first.map { hasHoles ? startOffset : $0.baseOffset } }

    /// Starts a staged log at `offset`. Its first record may come later, because the source log is compacted.
    package func beginWithHoles(at offset: Int64) {
        hasHoles = true
        if segments.isEmpty { restart(at: max(offset, endOffset)) }
    }

    /// Advances the log end offset over a gap without records.
    package func noteHole(upTo offset: Int64) {
        hasHoles = true
        endOffset = max(endOffset, offset)
    }

    private func marks(after snapshot: LogSnapshot) -> AppliedMarks {
        var marks = marks
        marks.note(AppliedMarks.Mark(endOffset: snapshot.endOffset, applied: snapshot.applied), bytes: 0)
        marks.removeBelow(snapshot.startOffset)
        return marks
    }
}

extension LogSnapshot {
    /// Whether installing the snapshot removes a segment of the log.
    fileprivate func drops(_ segment: Segment) -> Bool { replacesRecords || segment.endOffset <= startOffset }
}

extension Manifest.SegmentEntry {
    init(_ segment: Segment) {
        self.init(
            id: segment.id, endOffset: segment.endOffset, size: segment.size, firstTimestamp: segment.firstTimestamp,
            maxTimestamp: segment.maxTimestamp, maxTimestampOffset: segment.maxTimestampOffset)
    }
}
