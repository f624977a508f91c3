import Environment

/// What a ``PartitionCopier`` knows from a successful check of the source's history until the next failure.
final class CopyRun {
    /// The partition's place in a fetch session.
    struct Membership {
        weak var fetcher: SourceFetcher?
        /// Whether this fetcher has delivered a response, so that its silence means that nothing has changed.
        var isConfirmed = false
        var behindSince: Instant?
    }

    var membership = Membership()
    /// The last batch, while it must be compared with the source's.
    var overlap: LastBatchCheck?
    /// The source's log start while it is past the cursor. It may be inside a batch.
    var startPastCursor: Int64?
    var endGap: EndGap?
    /// From the last accepted response.
    var sourceOffsets: (start: Int64, end: Int64)?
    var sourceStableEnd: Int64 = 0

    init(overlap: LastBatchCheck?) { self.overlap = overlap }

    /// Nil if the next fetch begins at the cursor.
    var fetchOffset: Int64? {
        invariant(overlap == nil || startPastCursor == nil, "a batch that the source has deleted must not be compared")
        return overlap?.fetchOffset ?? startPastCursor
    }

    var sourceEnds: (end: Int64, stableEnd: Int64)? { sourceOffsets.map { ($0.end, sourceStableEnd) } }

    /// The source's end, if the fetcher would have reported a later one.
    var confirmedEnd: Int64? { membership.isConfirmed ? sourceOffsets?.end : nil }

    func continueAtSourceStart(_ start: Int64) {
        overlap = nil
        startPastCursor = start
    }
}

/// The states of a ``PartitionCopier``. A failure in any of them leads back to the first.
enum CopyState {
    case unchecked
    /// A query or a read compares the source's history with the log.
    case checking
    case fetching(CopyRun)
    /// A query or a conversion deals with the last response.
    case interrupted(CopyRun)
    case stopped(reason: String, divergedAt: Int64?)

    var run: CopyRun? {
        switch self {
        case .fetching(let run), .interrupted(let run): run
        case .unchecked, .checking, .stopped: nil
        }
    }

    /// Waits for a query, a read or a conversion.
    mutating func wait() {
        invariant(run?.membership.fetcher == nil, "a partition that waits must have left its fetcher")
        self = run.map(Self.interrupted) ?? .checking
    }
}
