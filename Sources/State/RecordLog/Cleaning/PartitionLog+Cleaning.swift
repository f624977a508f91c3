package import Environment

// Log compaction retains only the newest record of each key. Records keep their offsets, which leaves gaps.

extension PartitionLog {
    /// How much of the log needs compaction.
    package struct Dirt: Hashable, Sendable {
        /// Bytes that are already compacted.
        package var cleanBytes: Int64 = 0
        /// Bytes that are not yet compacted, and are eligible now.
        package var dirtyBytes: Int64 = 0
        /// The first timestamp of the dirty part, in milliseconds since the epoch; -1 for none.
        package var since: Int64 = -1
        /// The end offset of the part that can be compacted now.
        package var end: Int64 = 0

        package init() {}

        /// The dirty fraction, from 0 to 1.
        package var ratio: Double { dirtyBytes == 0 ? 0 : Double(dirtyBytes) / Double(cleanBytes + dirtyBytes) }
    }

    /// Measures what can be compacted now: whole segments, except the active one.
    /// - Parameters:
    ///   - wantedUpTo: the active segment counts too if it is closed and starts below this offset.
    ///   - youngest: stop at a segment that has this timestamp or a later one, in milliseconds since the epoch.
    ///   - stable: stop at a segment that has a record at or after this offset.
    ///   - arrival: see ``Retention/arrival``.
    package func dirt(
        youngest: Int64, stable: Int64 = .max, wantedUpTo: Int64 = 0, corrections: ClockCorrections = ClockCorrections(),
        arrival: (_ endOffset: Int64) -> Int64?
    ) -> Dirt {
        var dirt = Dirt()
        for segment in segments where segment !== segments.last || segment.isClosed && segment.baseOffset < wantedUpTo {
            if segment.endOffset <= cleanedUpTo {
                dirt.cleanBytes += segment.size
            } else {
                let newest = segment.maxTimestamp >= 0 ? segment.maxTimestamp : arrival(segment.endOffset) ?? -1
                guard corrections.actualTime(of: newest) < youngest, segment.endOffset <= stable else { break }
                dirt.dirtyBytes += segment.size
                if dirt.since < 0 { dirt.since = segment.firstTimestamp }
            }
            dirt.end = segment.endOffset
        }
        return dirt
    }

    /// The size of the segments that have records which were never compacted.
    package var dirtyByteCount: Int64 { segments.reduce(0) { $0 + ($1.endOffset > cleanedUpTo ? $1.size : 0) } }

    package var isCleaning: Bool { cleaning != nil }

    /// Captures the segments to compact. The log remains usable while the job runs.
    /// - Parameter end: see ``Dirt/end``.
    /// - Returns: nil if there is nothing to compact, or another compaction is in progress.
    package func beginCleaning(upTo end: Int64, _ rules: CleaningRules) -> CleaningJob? {
        let sealed = segments.prefix { $0.endOffset <= end && ($0 !== segments.last || $0.isClosed) }
        guard cleaning == nil, !sealed.isEmpty else { return nil }
        let stop = CleaningStop()
        cleaning = stop
        return CleaningJob(
            disk: disk, directory: directory, segments: sealed.map { SegmentReader($0, of: self) }, cleanedUpTo: cleanedUpTo, rules: rules,
            stop: stop)
    }

    /// Signals a running compaction to stop.
    package func stopCleaning() { cleaning?.set() }

    /// Swaps in the compacted segments. The next checkpoint makes the change durable, and removes the old files.
    /// - Returns: the number of bytes by which the log shrank.
    @discardableResult
    package func finishCleaning(_ result: CleaningResult) -> Int64 {
        invariant(cleaning != nil, "a compaction must begin before it finishes")
        cleaning = nil
        let before = byteCount
        for group in result.groups { put(group) }
        if let error = result.missingFile { noteDamage(error) }
        if let end = result.cleanedUpTo, end > cleanedUpTo {
            cleanedUpTo = end
            hasHoles = true
        }
        return before - byteCount
    }

    private func put(_ group: CleaningResult.Group) {
        // The first sources may have been deleted meanwhile. Their records in the new segment are below the log start offset.
        let left = group.sources.drop { id in segment(id) == nil }
        guard let first = left.first.flatMap({ id in segments.firstIndex { $0.id == id } }) else {
            if let entry = group.entry { obsolete.append(entry.id) }
            return
        }
        let place = first..<first + left.count
        invariant(segments[place].map(\.id) == Array(left), "segments may be removed only from the start of a log")
        let end = segments[place.upperBound - 1].endOffset
        hasHoles = true
        obsolete += left
        var next: [Segment] = []
        if let entry = group.entry {
            let segment = Segment(entry)
            segment.index = group.index
            segment.keep(group.file, in: openSegments)
            segment.mayHaveIndexFile = false
            next = [segment]
        }
        // The job has read the delayed batches of the last segment, and has synced what remains of them.
        if place.upperBound == segments.count { tail.endDelay() }
        replaceSegments(place, with: next)
        if let segment = next.first { releaseAllBut(segment) }
        // The tail cache would still serve the removed records.
        tail.removeBelow(end)
        cursors = ReadCursors()
    }
}
