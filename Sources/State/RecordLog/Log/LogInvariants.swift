package import Environment

/// What holds for a partition's log between any two calls, even if its files are damaged.
package enum LogInvariants {
    package static func check(_ log: PartitionLog, _ audit: inout InvariantAudit) {
        audit.check(0 <= log.startOffset && log.startOffset <= log.endOffset, "the log start offset must not be past the log end offset")
        var end: Int64 = 0
        for segment in log.segments {
            audit.check(end <= segment.baseOffset && segment.baseOffset <= segment.endOffset, "segments must ascend without overlap")
            audit.check(segment.durableSize <= segment.size, "a segment cannot have more durable bytes than bytes")
            audit.check(!log.obsolete.contains(segment.id), "a segment of the log must not be listed for deletion")
            audit.check(
                log.reservations?[segment.id].overlaps(below: segment.size) != true, "no write may be planned over committed batches")
            end = segment.endOffset
        }
        checkPages(of: log, &audit)
        if log.tail.delayedByteCount > 0 {
            let last = log.segments.last
            let unsynced = last.map { $0.size - $0.durableSize } ?? 0
            audit.check(log.tail.delayedByteCount <= unsynced, "no checkpoint may cover bytes that are in no file")
            audit.check(last.map { $0.size <= $0.allocatedSize } == true, "delayed bytes must have their space on the disk")
        }
        audit.check(end <= log.endOffset, "no segment may end past the log end offset")
        audit.check(EpochTable(log.epochs.entries) != nil, "leader epochs and their start offsets must ascend")
    }

    private static func checkPages(of log: PartitionLog, _ audit: inout InvariantAudit) {
        var rest = log.segments[...]
        for page in log.segmentPages.pages {
            let part = rest.prefix(page.count)
            rest = rest.dropFirst(page.count)
            audit.check(
                !rest.isEmpty && part.last?.endOffset == page.endOffset && part.reduce(0) { $0 + $1.size } == page.size,
                "a page must sum up its segments, and must not have the active one")
            audit.check(
                part.allSatisfy { $0.isAwake || !$0.isDirty && $0.damage.isEmpty && $0.file == nil && $0.index == nil },
                "a segment that needs attention must be awake")
        }
        audit.check(rest.startIndex == log.segmentPages.count, "the pages must count their segments")
    }
}
