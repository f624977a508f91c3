public import Environment

extension PartitionLog {
    /// Moves the log's start, as decided elsewhere (retention, DeleteRecords) and logged. Below ``startOffset`` it does nothing; above
    /// ``endOffset`` it moves to the end.
    ///
    /// Segments that lie wholly below leave the log at once, also the last one; their files go with the next checkpoint. Readers that hold a
    /// ``SegmentRegion`` of them keep it.
    /// - Parameter epochStart: the first offset whose epoch is still of interest, if older records stand elsewhere.
    public func advanceLogStart(to offset: Int64, epochStart: Int64? = nil) {
        let offset = min(offset, endOffset)
        guard offset > startOffset else { return }
        startOffset = offset
        drop { $0.endOffset <= offset }
        epochs.removeBelow(min(offset, epochStart ?? offset))
        marks.removeBelow(offset)
        cursors.removeBelow(offset)
    }

    /// Empties the log and lets it begin at `offset`: before a snapshot is installed whose log start lies beyond this log's end.
    ///
    /// - Precondition: `offset` is not below ``endOffset``.
    public func restart(at offset: Int64) {
        invariant(offset >= endOffset, "committed records must not be truncated")
        drop { _ in true }
        startOffset = offset
        endOffset = offset
        epochs = EpochTable()
        marks.removeAll()
        tail = TailCache()
        cursors = ReadCursors()
    }

    /// Takes over the leader's epoch table when a snapshot is installed: the batches that follow bring nothing newer.
    /// - Parameter epochStart: see ``advanceLogStart(to:epochStart:)``.
    public func adoptEpochs(_ table: EpochTable, from epochStart: Int64? = nil) {
        epochs = table
        epochs.removeBelow(min(startOffset, epochStart ?? startOffset))
    }

    /// Which segments retention takes, and when those were written that do not tell it themselves.
    public struct Retention {
        /// nil for no limit.
        public var time: Duration?
        /// nil for no limit.
        public var bytes: Int64?
        /// A segment that reaches beyond this offset is not old, whatever its records say.
        public var oldBelow: Int64
        /// One that reaches beyond this offset stays in any case.
        public var endMax = Int64.max
        /// When the records below an offset had been written, for segments without any timestamp; nil if that is not known.
        public var arrival: (_ endOffset: Int64) -> Int64?

        public init(time: Duration?, bytes: Int64?, oldBelow: Int64 = .max, arrival: @escaping (Int64) -> Int64? = { _ in nil }) {
            self.time = time
            self.bytes = bytes
            self.oldBelow = oldBelow
            self.arrival = arrival
        }

        /// Whether a segment is old.
        /// - Parameter newest: its largest timestamp; -1 for none.
        public func isExpired(newest: Int64, endOffset: Int64, at now: WallTime) -> Bool {
            guard let time, endOffset <= oldBelow, let newest = newest >= 0 ? newest : arrival(endOffset) else { return false }
            let (age, overflow) = now.milliseconds.subtractingReportingOverflow(newest)
            return !overflow && age > time.milliseconds
        }
    }

    /// Where the log would start if `retention.ms` and `retention.bytes` were applied now: a decision only, to be logged and carried out by
    /// ``advanceLogStart(to:)``. Whole segments, oldest first, also the last one, as Kafka does.
    ///
    /// - Returns: nil if nothing is to go.
    public func retentionCandidate(at now: WallTime, _ retention: Retention) -> Int64? {
        var start = startOffset
        var excess = retention.bytes.map { byteCount - max(0, $0) } ?? 0
        for segment in segments {
            let isExcess = retention.bytes != nil && excess >= segment.size
            guard isExcess || retention.isExpired(newest: segment.maxTimestamp, endOffset: segment.endOffset, at: now),
                segment.endOffset <= retention.endMax
            else { break }
            excess -= segment.size
            start = segment.endOffset
        }
        return start > startOffset ? start : nil
    }

    /// Where the last segment ends that has no timestamp at all; nil if every one has.
    public var untimedEnd: Int64? { segments.last { $0.maxTimestamp < 0 }?.endOffset }

    /// Has the next batch begin a new segment if the last one has no timestamps, and is older than `segment.ms` allows: others see that by themselves.
    ///
    /// - Parameter arrival: see ``Retention/arrival``.
    public func closeUntimed(at time: Int64, arrival: (Int64) -> Int64?) {
        guard let last = segments.last, last.maxTimestamp < 0, let first = arrival(last.baseOffset + 1) else { return }
        if time - first > configuration.segmentTime.milliseconds { last.isClosed = true }
    }

    private func drop(while gone: (Segment) -> Bool) {
        let count = segments.firstIndex { !gone($0) } ?? segments.count
        guard count > 0 else { return }
        obsolete += segments[..<count].map(\.id)
        segments.removeFirst(count)
        if segments.isEmpty { tail = TailCache() }
    }
}
