import Algorithms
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
        /// A deletion ends after this many pages of local segments, or of objects that it had to read. The caller must then ask again.
        package var pagesMax = Int.max
        package var corrections = ClockCorrections()
        /// When the records below an offset had been appended, or nil if unknown. Used for segments without timestamps.
        package var arrival: (_ endOffset: Int64) -> Int64?

        package init(time: Duration?, bytes: Int64?, oldBelow: Int64 = .max, arrival: @escaping (Int64) -> Int64? = { _ in nil }) {
            self.time = time
            self.bytes = bytes
            self.oldBelow = oldBelow
            self.arrival = arrival
        }

        /// What retention needs to know of a segment, or of an archived object.
        package struct Span {
            var endOffset: Int64
            var size: Int64
            /// -1 for none.
            var maxTimestamp: Int64
            /// Compaction has left no record in it, and so no timestamp.
            var isEmpty: Bool
            /// Only for a page: returns the spans that it sums up.
            var parts: (() -> [Span])?

            package init(endOffset: Int64, size: Int64, maxTimestamp: Int64, isEmpty: Bool = false) {
                self.endOffset = endOffset
                self.size = size
                self.maxTimestamp = maxTimestamp
                self.isEmpty = isEmpty
            }

            /// A page of segments or objects. Retention looks at its parts only if it may have to keep one.
            /// - Parameter maxTimestamp: -1 unless each part has a timestamp.
            package init(endOffset: Int64, size: Int64, maxTimestamp: Int64, parts: @escaping () -> [Span]) {
                self.init(endOffset: endOffset, size: size, maxTimestamp: maxTimestamp)
                self.parts = parts
            }

            fileprivate init(_ segment: Segment) {
                self.init(endOffset: segment.endOffset, size: segment.size, maxTimestamp: segment.maxTimestamp)
            }
        }

        /// Retention's verdict on a segment. It goes through the segments from the oldest on.
        private enum Verdict {
            /// The segment and all before it are deleted.
            case deleted
            /// The segment and all after it stay.
            case kept
            /// The segment has expired unless a clock that was behind stamped it. It goes when a later segment does, at the latest.
            /// Otherwise a machine that starts in 1970 every week would renew it for ever.
            case inDoubt
        }

        /// The end of the last span that is to be deleted; nil if all stay.
        /// - Parameters:
        ///   - spans: a whole log, oldest first. None is looked at after the first that stays.
        ///   - size: of all spans.
        ///   - localStart: where the segments begin.
        fileprivate func deletedEnd(of spans: some Sequence<Span>, size: Int64, localStart: Int64, at now: WallTime) -> Int64? {
            var excess = bytes.map { size - max(0, $0) } ?? 0
            var end: Int64?
            var previous = Verdict.deleted
            func visit(_ span: Span) {
                if span.endOffset > endMax {
                    previous = .kept
                } else if bytes != nil, excess >= span.size {
                    previous = .deleted
                } else if span.parts != nil {
                    previous = hasExpired(page: span, at: now) ? .deleted : .kept
                } else if !span.isEmpty || time == nil {
                    previous = judge(span, at: now)
                }
                // A span without records shares the verdict on the one before. It would otherwise block the deletion of all later ones.
                if previous == .deleted { end = span.endOffset }
                if previous != .kept { excess -= span.size }
            }
            var pages = 0
            for span in spans {
                let before = previous
                visit(span)
                if previous == .kept, let parts = span.parts {
                    previous = before
                    for part in parts() where previous != .kept { visit(part) }
                    pages += 1
                } else if span.parts != nil, span.endOffset > localStart {
                    pages += 1
                }
                if previous == .kept || previous == .deleted && pages >= pagesMax { break }
            }
            return end
        }

        /// Whether each part has expired, whichever clock has stamped it.
        private func hasExpired(page: Span, at now: WallTime) -> Bool {
            var latest = page
            latest.maxTimestamp = corrections.latestActualTime(upTo: page.maxTimestamp)
            return page.maxTimestamp >= 0 && judge(latest, at: now) == .deleted
        }

        /// Judges a span by the retention time.
        private func judge(_ span: Span, at now: WallTime) -> Verdict {
            guard let time, span.endOffset <= oldBelow, let newest = span.maxTimestamp >= 0 ? span.maxTimestamp : arrival(span.endOffset)
            else { return .kept }
            let (oldest, overflow) = now.milliseconds.subtractingReportingOverflow(time.milliseconds)
            guard !overflow, newest < oldest else { return .kept }
            return corrections.actualTime(of: newest) < oldest ? .deleted : .inDoubt
        }
    }

    /// The log start offset that `retention.ms` and `retention.bytes` call for now. The caller logs it, and then applies it with
    /// ``advanceLogStart(to:)``. As in Kafka, whole segments are deleted, oldest first, including the active one.
    ///
    /// - Parameters:
    ///   - archived: the objects that precede the local segments. They count as a part of the log.
    ///   - archivedBytes: their size.
    /// - Returns: nil if there is nothing to delete.
    package func retentionCandidate(
        at now: WallTime, _ retention: Retention, after archived: some Sequence<Retention.Span> = [], of archivedBytes: Int64 = 0
    ) -> Int64? {
        let pages = segmentPages.pages.lazy.map { page in
            Retention.Span(endOffset: page.endOffset, size: page.size, maxTimestamp: page.untimedEnd == nil ? page.maxTimestamp : -1) {
                let end = self.segments.partitioningIndex { $0.endOffset > page.endOffset }
                return self.segments[end - page.count..<end].map { Retention.Span($0) }
            }
        }
        let spans = chain(archived, chain(pages, recentSegments.lazy.map { Retention.Span($0) }))
        guard let end = retention.deletedEnd(of: spans, size: archivedBytes + byteCount, localStart: startOffset, at: now) else {
            return nil
        }
        return end > startOffset || archivedBytes > 0 ? end : nil
    }

    /// The end offset of the last segment without any timestamp; nil if there is no such segment.
    package var untimedEnd: Int64? {
        recentSegments.last { $0.maxTimestamp < 0 }?.endOffset ?? segmentPages.pages.last { $0.untimedEnd != nil }?.untimedEnd
    }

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
        replaceSegments(0..<count, with: [])
        if segments.isEmpty { tail = TailCache() }
    }
}

extension ClockCorrections {
    /// No timestamp up to this one has a later actual time.
    package func latestActualTime(upTo milliseconds: Int64) -> Int64 {
        periods.reduce(milliseconds) { $1.first <= milliseconds ? max($0, min(milliseconds, $1.last) + $1.lag) : $0 }
    }
}
