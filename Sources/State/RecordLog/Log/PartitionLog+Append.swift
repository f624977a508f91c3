import Environment
import KafkaRecords
import NIOCore

extension PartitionLog {
    /// Appends committed batches, with one write per segment. They go to the page cache, unless they can wait for a larger write
    /// (``DelayedWrites``). The next checkpoint makes them durable.
    ///
    /// Segments roll as in Kafka: when a batch would exceed `segment.bytes`, is more than `segment.ms` newer than the segment's first
    /// batch, or has an offset too far from the segment's base offset. A batch that the journal has written in its place is not
    /// written again.
    ///
    /// - Precondition: the batches' offsets ascend from ``endOffset``; gaps are allowed.
    /// - Throws: ``RecordLogError/disk(_:)``. The log is then unchanged, and the append can be retried. Bytes that were already written lie
    ///   past the log's end, and will be overwritten.
    package func append(_ batches: [LogBatch]) throws(RecordLogError) {
        if batches.isEmpty { return }
        try openLastSegment()
        let runs = try runs(of: batches)
        for run in runs where writeSteps.delayedBytesMax > 0 { run.segment.mayBePreallocated = true }
        let writes = DelayedWrites(self)
        let allocated = allocatedRange(for: batches, in: runs)
        let delayed = allocated.flatMap { writes.admits($0) ? $0 : nil }
        // An append that ends a step is written back at once, together with the bytes that have waited.
        let step = allocated.map { $0.lowerBound - Int64(writes.byteCount)..<$0.upperBound }
        if delayed == nil { try writes.write(startsWriteback: step == nil) }
        var pieces: [TailPiece] = []
        for run in runs {
            let first = pieces.count
            collect(batches[run.batches], of: run.segment, into: &pieces)
            if !run.isWritten, delayed == nil { try write(pieces[first...], of: run, writingBack: step) }
        }
        // All writes have succeeded. Nothing below can fail.
        if step != nil, delayed == nil { disk.noteDelayedWrite() }
        for run in runs { commit(batches[run.batches], to: run.segment, at: run.position) }
        for piece in pieces { tail.append(piece) }
        if let delayed { tail.delay(delayed.count, from: batches[0].baseOffset) }
        tail.trim(to: configuration.limits.tailBytesMax)
    }

    /// The place of the batches in the active segment, if the log delays writes and has got the disk space for them.
    /// - Returns: nil for the first batches of a segment, because their write creates its file.
    private func allocatedRange(for batches: [LogBatch], in runs: [Run]) -> Range<Int64>? {
        guard writeSteps.delayedBytesMax > 0, runs.count == 1, let run = runs.first, !run.isWritten, run.position > 0 else { return nil }
        let range = run.position..<batches.reduce(run.position) { $0 + Int64($1.size) }
        return DelayedWrites(self).allocate(range, in: run.segment) ? range : nil
    }

    /// If the last segment's file has disappeared, the log continues in a new segment.
    private func openLastSegment() throws(RecordLogError) {
        guard let last = segments.last, last.file == nil, !last.isClosed else { return }
        do throws(RecordLogError) {
            _ = try file(of: last)
        } catch {
            guard noteDamage(error) else { throw error }
        }
    }

    /// Consecutive batches that go to one segment.
    private struct Run {
        /// A new segment joins the log only after all writes have succeeded.
        var segment: Segment
        /// The file position of the first batch.
        var position: Int64
        var batches: Range<Int>
        /// Whether the journal has written the batches.
        var isWritten = false
    }

    /// Assigns the batches to segments.
    private func runs(of batches: [LogBatch]) throws(RecordLogError) -> [Run] {
        var runs: [Run] = []
        // Track the active segment as it will be once the preceding batches are appended.
        var segment = segments.last
        var size = segment?.size ?? 0
        var firstTimestamp = segment?.firstTimestamp ?? -1
        var newest = segment?.maxTimestamp ?? -1
        var end = endOffset
        for (number, batch) in batches.enumerated() {
            let bytes = batch.size
            invariant(batch.baseOffset >= end && batch.lastOffset >= batch.baseOffset, "the offsets of appended batches must increase")
            invariant(bytes >= BatchPrefix.byteCount, "an appended batch must have a header")
            end = batch.lastOffset + 1
            let place = segment.flatMap { reservations?[$0.id].place(of: batch.applied.index, at: size..<size + Int64(bytes)) } ?? .free
            let isFull = segment?.mustRoll(before: batch, of: bytes, at: size, firstTimestamp: firstTimestamp, configuration) ?? true
            if isFull || batch.hasAppendTime(longBefore: newest) || place == .occupied && size > 0 {
                let new = Segment(SegmentID(baseOffset: batch.baseOffset))
                new.index = SegmentIndex(interval: configuration.indexIntervalBytes)
                segment = new
                size = 0
                firstTimestamp = batch.maxTimestamp
                newest = -1
                runs.append(Run(segment: new, position: 0, batches: number..<number))
            } else if runs.last?.isWritten != (place == .written), let segment {
                runs.append(Run(segment: segment, position: size, batches: number..<number, isWritten: place == .written))
            }
            runs[runs.count - 1].batches = runs[runs.count - 1].batches.lowerBound..<number + 1
            size += Int64(bytes)
            newest = max(newest, batch.maxTimestamp)
        }
        return runs
    }

    /// Builds tail cache pieces. A batch that fills at least half of its buffer is kept as it is. Others are copied together, because a
    /// small slice would keep a large network buffer in memory.
    private func collect(_ batches: ArraySlice<LogBatch>, of segment: Segment, into pieces: inout [TailPiece]) {
        var joining = false
        for batch in batches {
            let fills = batch.rest.isEmpty && batch.bytes.readableBytes * 2 >= batch.bytes.storageCapacity
            if fills {
                pieces.append(
                    TailPiece(
                        segment: segment.baseOffset, baseOffset: batch.baseOffset, endOffset: batch.lastOffset + 1, bytes: batch.bytes))
                joining = false
                continue
            }
            if !joining || pieces[pieces.count - 1].bytes.readableBytes >= TailCache.unitedBytesMax {
                var bytes = ByteBuffer()
                bytes.reserveCapacity(batch.size)
                pieces.append(
                    TailPiece(segment: segment.baseOffset, baseOffset: batch.baseOffset, endOffset: batch.lastOffset + 1, bytes: bytes))
                joining = true
            }
            pieces[pieces.count - 1].bytes.writeImmutableBuffer(batch.bytes)
            for piece in batch.rest { pieces[pieces.count - 1].bytes.writeImmutableBuffer(piece) }
            pieces[pieces.count - 1].endOffset = batch.lastOffset + 1
        }
    }

    private func write(_ pieces: ArraySlice<TailPiece>, of run: Run, writingBack step: Range<Int64>?) throws(RecordLogError) {
        let file = run.position == 0 ? try create(run.segment) : try self.file(of: run.segment)
        // The pointers stay valid: `pieces` retains the storage, and nothing modifies it.
        let raw = pieces.map { $0.bytes.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes } }
        try withExtendedLifetime(pieces) { () throws(RecordLogError) in
            try onDisk { () throws(DiskError) in try file.write(at: run.position, raw) }
        }
        let due = step ?? writeSteps.completedSteps(by: run.position..<raw.reduce(run.position) { $0 + Int64($1.count) })
        if !due.isEmpty { file.startWriteOut(from: due.lowerBound, count: due.count) }
    }

    /// Creates the file of a new segment. Replaces a file that a failed append has left, but not one that the journal refers to.
    private func create(_ segment: Segment) throws(RecordLogError) -> any DiskFile {
        try onDisk { () throws(DiskError) in
            if hasDirectory, try !disk.exists(directory) { noteDirectoryLost() }
            if !hasDirectory { try disk.createDirectory(directory) }
            hasDirectory = true
            var file = try disk.createPromptly(path(SegmentFiles.log(segment.id)))
            if reservations?.reuses(segment.id) != true { file = try disk.ensureEmpty(file) }
            segment.inheritedSize = try file.size()
            segment.keep(file, in: openSegments)
            return file
        }
    }

    private func commit(_ batches: ArraySlice<LogBatch>, to segment: Segment, at position: Int64) {
        invariant(position == segment.size, "batches must be written at the end of their segment")
        if segment !== segments.last { segments.append(segment) }
        for batch in batches {
            let size = batch.size
            segment.commit(batch, size: size)
            epochs.begin(batch.leaderEpoch, at: batch.baseOffset)
            endOffset = batch.lastOffset + 1
            marks.note(AppliedMarks.Mark(endOffset: endOffset, applied: batch.applied), bytes: size)
        }
        if let last = batches.last { reservations?.noteAppended(to: segment, through: last.applied.index) }
    }
}

extension LogBatch {
    /// Whether a node stamped the batch after its clock had gone back. Such a batch starts a segment: the largest timestamp of the current
    /// one would hide it from retention.
    fileprivate func hasAppendTime(longBefore timestamp: Int64) -> Bool {
        guard maxTimestamp >= 0, maxTimestamp < timestamp - ClockCorrections.tolerance else { return false }
        do throws(RecordsError) { return try RecordBatchHeader(parsing: bytes).timestampType == .logAppendTime } catch { return false }
    }
}
