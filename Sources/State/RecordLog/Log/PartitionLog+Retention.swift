package import Environment

extension PartitionLog {
    /// Advances the log start offset, after retention or DeleteRecords. The offset is clamped to ``endOffset``, and never moves back.
    ///
    /// Segments that are entirely below it leave the log at once, including the active one. The next checkpoint removes their files. A
    /// ``SegmentRegion`` of such a segment stays readable.
    /// - Parameter epochStart: the first offset whose leader epoch must be kept, if older records are in the archive.
    package func advanceLogStart(to offset: Int64, epochStart: Int64? = nil) {
        let offset = min(offset, endOffset)
        guard offset > startOffset else { return }
        startOffset = offset
        drop { $0.endOffset <= offset }
        epochs.removeBelow(min(offset, epochStart ?? offset))
        marks.removeBelow(offset)
        cursors.removeBelow(offset)
    }

    /// Empties the log and restarts it at `offset`. Used before installing a snapshot that starts past this log's end.
    ///
    /// - Precondition: `offset` is not below ``endOffset``.
    package func restart(at offset: Int64) {
        invariant(offset >= endOffset, "committed records must not be truncated")
        drop { _ in true }
        startOffset = offset
        endOffset = offset
        epochs = EpochTable()
        marks.removeAll()
        tail = TailCache()
        cursors = ReadCursors()
    }

    /// Adopts the leader's epoch table when a snapshot is installed. The snapshot's batches contain no newer epoch.
    /// - Parameter epochStart: see ``advanceLogStart(to:epochStart:)``.
    package func adoptEpochs(_ table: EpochTable, from epochStart: Int64? = nil) {
        epochs = table
        epochs.removeBelow(min(startOffset, epochStart ?? startOffset))
    }

    /// The retention limits, and a fallback time for segments without timestamps.
    package struct Retention {
        /// nil for no limit.
        package var time: Duration?
        /// nil for no limit.
        package var bytes: Int64?
        /// A segment that ends past this offset does not expire by time, regardless of its timestamps.
        package var oldBelow: Int64
        /// A segment that ends past this offset is always retained.
        package var endMax = Int64.max
        package var corrections = ClockCorrections()
        /// When the records below an offset had been appended, or nil if unknown. Used for segments without timestamps.
        package var arrival: (_ endOffset: Int64) -> Int64?

        package init(time: Duration?, bytes: Int64?, oldBelow: Int64 = .max, arrival: @escaping (Int64) -> Int64? = { _ in nil }) {
            self.time = time
            self.bytes = bytes
            self.oldBelow = oldBelow
            self.arrival = arrival
        }

        /// Retention's verdict on a segment. It goes through the segments from the oldest on.
        package enum Verdict {
            /// The segment and all before it are deleted.
            case deleted
            /// The segment and all after it stay.
            case kept
            /// The segment has expired unless a clock that was behind stamped it. It goes when a later segment does, at the latest.
            /// Otherwise a machine that starts in 1970 every week would renew it for ever.
            case inDoubt
        }

        /// Judges a segment by the retention time.
        /// - Parameter newest: its largest timestamp; -1 for none.
        package func judge(newest: Int64, endOffset: Int64, at now: WallTime) -> Verdict {
            guard let time, endOffset <= oldBelow, let newest = newest >= 0 ? newest : arrival(endOffset) else { return .kept }
            let (oldest, overflow) = now.milliseconds.subtractingReportingOverflow(time.milliseconds)
            guard !overflow, newest < oldest else { return .kept }
            return corrections.actualTime(of: newest) < oldest ? .deleted : .inDoubt
        }
    }

    /// The log start offset that `retention.ms` and `retention.bytes` call for now. The caller logs it, and then applies it with
    /// ``advanceLogStart(to:)``. As in Kafka, whole segments are deleted, oldest first, including the active one.
    ///
    /// - Returns: nil if there is nothing to delete.
    package func retentionCandidate(at now: WallTime, _ retention: Retention) -> Int64? {
        var start = startOffset
        var excess = retention.bytes.map { byteCount - max(0, $0) } ?? 0
        for segment in segments {
            let isExcess = retention.bytes != nil && excess >= segment.size
            let verdict = isExcess ? .deleted : retention.judge(newest: segment.maxTimestamp, endOffset: segment.endOffset, at: now)
            guard verdict != .kept, segment.endOffset <= retention.endMax else { break }
            excess -= segment.size
            if verdict == .deleted { start = segment.endOffset }
        }
        return start > startOffset ? start : nil
    }

    /// The end offset of the last segment without any timestamp; nil if there is no such segment.
    package var untimedEnd: Int64? { segments.last { $0.maxTimestamp < 0 }?.endOffset }

    /// Rolls an active segment without timestamps if it is older than `segment.ms`. Other segments roll by their timestamps.
    /// - Parameter arrival: see ``Retention/arrival``.
    package func closeUntimed(at time: Int64, arrival: (Int64) -> Int64?) {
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
