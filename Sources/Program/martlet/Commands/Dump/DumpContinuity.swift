import Journal

/// Distinguishes the end of a segment from damage within it. Flushes are numbered without gaps across all segments, so invalid bytes
/// between flush n and flush n + 1 were never used.
struct DumpContinuity {
    struct Shown: Equatable {
        var line: JournalDump.Line
        /// Whether these are unused bytes after the last flush of a segment, or of the journal.
        var isEnd: Bool
    }

    private(set) var isDamaged = false
    private var lastFlush: (sequence: UInt64, file: String, end: Int64)?
    /// Invalid bytes that only the next flush can classify as damaged or unused.
    private var doubtful: JournalDump.Line?

    /// Returns the lines that can be printed now, in order.
    mutating func take(_ line: JournalDump.Line) -> [Shown] {
        var shown: [Shown] = []
        switch line.item {
        case .damaged:
            shown += settle(as: .damage)
            doubtful = line
            return shown
        case .flush(let sequence, let bytes, _, _):
            shown += settle(as: isGapUnused(before: sequence) ? .end : .damage)
            lastFlush = (sequence, line.file, line.position &+ bytes)
        default: shown += settle(as: .damage)
        }
        return shown + [Shown(line: line, isEnd: false)]
    }

    /// Returns the remaining lines at the end of the input.
    mutating func finish() -> [Shown] { settle(as: .end) }

    /// Invalid bytes within a flush are damage if it has a successor, which is written only after it was synced.
    private func isGapUnused(before sequence: UInt64) -> Bool {
        guard let doubtful, let lastFlush, lastFlush.sequence &+ 1 == sequence else { return false }
        return doubtful.file != lastFlush.file || doubtful.position >= lastFlush.end
    }

    private enum Verdict { case end, damage }

    private mutating func settle(as verdict: Verdict) -> [Shown] {
        guard let line = doubtful.take() else { return [] }
        if verdict == .damage { isDamaged = true }
        return [Shown(line: line, isEnd: verdict == .end)]
    }
}
