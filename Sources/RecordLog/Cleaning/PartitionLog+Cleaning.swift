import Environment

// Of each key only the newest record stays (log compaction). Offsets stay as they are, with holes between them.

extension PartitionLog {
    /// How much there is to clean.
    public struct Dirt: Hashable, Sendable {
        /// Bytes of what was cleaned before.
        public var cleanBytes: Int64 = 0
        /// Bytes of what was not, and can be now.
        public var dirtyBytes: Int64 = 0
        /// The oldest time in what was not cleaned, in milliseconds since the epoch; -1 for none.
        public var since: Int64 = -1
        /// Behind what can be cleaned now.
        public var end: Int64 = 0

        public init() {}

        /// How much of it all is dirty, of one.
        public var ratio: Double { dirtyBytes == 0 ? 0 : Double(dirtyBytes) / Double(cleanBytes + dirtyBytes) }
    }

    /// Looks at what could be cleaned now: whole segments, never the last one.
    ///
    /// - Parameters:
    ///   - youngest: no segment with a record of this time or later, in milliseconds since the epoch.
    ///   - stable: no segment with a record at this offset or beyond.
    ///   - arrival: see ``Retention/arrival``.
    public func dirt(youngest: Int64, stable: Int64 = .max, arrival: (_ endOffset: Int64) -> Int64?) -> Dirt {
        var dirt = Dirt()
        for segment in segments.dropLast() {
            if segment.endOffset <= cleanedUpTo {
                dirt.cleanBytes += segment.size
            } else {
                let newest = segment.maxTimestamp >= 0 ? segment.maxTimestamp : arrival(segment.endOffset) ?? -1
                guard newest < youngest, segment.endOffset <= stable else { break }
                dirt.dirtyBytes += segment.size
                if dirt.since < 0 { dirt.since = segment.firstTimestamp }
            }
            dirt.end = segment.endOffset
        }
        return dirt
    }

    /// Bytes of segments with records that were never cleaned.
    public var dirtyByteCount: Int64 { segments.reduce(0) { $0 + ($1.endOffset > cleanedUpTo ? $1.size : 0) } }

    public var isCleaning: Bool { cleaning != nil }

    /// Captures what is to be cleaned. The log goes on while that is done.
    ///
    /// - Parameter end: see ``Dirt/end``.
    /// - Returns: nil if there is nothing, or another cleaning is under way.
    public func beginCleaning(upTo end: Int64, _ rules: CleaningRules) -> CleaningJob? {
        let sealed = segments.dropLast().prefix { $0.endOffset <= end }
        guard cleaning == nil, !sealed.isEmpty else { return nil }
        let stop = CleaningStop()
        cleaning = stop
        return CleaningJob(
            disk: disk, directory: directory, segments: sealed.map { SegmentReader($0, of: self) }, cleanedUpTo: cleanedUpTo, rules: rules,
            stop: stop, mutant: configuration.mutant)
    }

    /// Has a cleaning that is under way end soon.
    public func stopCleaning() { cleaning?.set() }

    /// Puts what was cleaned in place. It is in force with the next checkpoint, which also removes the old files.
    ///
    /// - Returns: by how many bytes the log became smaller.
    @discardableResult
    public func finishCleaning(_ result: CleaningResult) -> Int64 {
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
        // The first of them may have been deleted meanwhile: what came of those lies below the log's start.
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
            segment.file = group.file
            segment.mayHaveIndexFile = false
            next = [segment]
        }
        segments.replaceSubrange(place, with: next)
        if let segment = next.first { releaseAllBut(segment) }
        // Who reads from memory would get what is gone.
        tail.removeBelow(end)
        cursors = ReadCursors()
    }
}
