import Algorithms
import NIOCore

/// Sums up the older segments of a log in pages, so that recurring work looks only at the segments that are in use.
struct SegmentPages {
    /// Consecutive sealed segments.
    struct Page {
        let count: Int
        let endOffset: Int64
        let size: Int64
        let maxTimestamp: Int64
        /// See ``PartitionLog/untimedEnd``.
        let untimedEnd: Int64?
        /// The segments' entries in the manifest.
        let stored: CheckpointPage

        /// - Parameter segments: not empty.
        fileprivate init(_ segments: ArraySlice<Segment>, hasHoles: Bool) {
            count = segments.count
            endOffset = segments[segments.endIndex - 1].endOffset
            size = segments.reduce(0) { $0 + $1.size }
            maxTimestamp = segments.reduce(-1) { max($0, $1.maxTimestamp) }
            untimedEnd = segments.last { $0.maxTimestamp < 0 }?.endOffset
            var bytes = ByteBuffer()
            for segment in segments { Manifest.SegmentEntry(segment).encode(into: &bytes, hasHoles: hasHoles) }
            stored = CheckpointPage(bytes)
        }
    }

    /// They begin with the log's first segment, and never include the active one.
    fileprivate(set) var pages: [Page] = []
    /// The segments in the pages.
    fileprivate(set) var count = 0
    fileprivate(set) var size: Int64 = 0
    /// The segments in the pages that may be dirty or damaged, or hold a file or an index. The one that was woken last comes last.
    fileprivate var awake: [Segment] = []
    /// Selects the format of the entries.
    fileprivate var hasHoles = false

    fileprivate mutating func replace(_ numbers: Range<Int>, with new: [Page]) {
        count += new.reduce(0) { $0 + $1.count } - pages[numbers].reduce(0) { $0 + $1.count }
        size += new.reduce(0) { $0 + $1.size } - pages[numbers].reduce(0) { $0 + $1.size }
        pages.replaceSubrange(numbers, with: new)
    }
}

extension PartitionLog {
    /// The segments after the last page.
    var recentSegments: ArraySlice<Segment> { segments[segmentPages.count...] }

    /// All other segments are durable and intact, and hold neither a file nor an index.
    var awakeSegments: Chain2Sequence<[Segment], ArraySlice<Segment>> { chain(segmentPages.awake, recentSegments) }

    /// Call it when a segment gets a file, an index or damage.
    func wake(_ segment: Segment) {
        guard !segment.isAwake, let last = segmentPages.pages.last, segment.endOffset <= last.endOffset else { return }
        segment.isAwake = true
        segmentPages.awake.append(segment)
    }

    /// Releases the segments in pages that no checkpoint or repair needs, except those that were woken last.
    func settleSegments() {
        for segment in segmentPages.awake.dropLast(Segment.sealedFilesOpenMax) where !segment.isDirty && segment.damage.isEmpty {
            guard segment.index == nil || !segment.wantsIndexFile(isActive: false) else { continue }
            guard !segment.hasUnusedSpace(isActive: false) else { continue }
            segment.release()
            segment.isAwake = false
        }
        segmentPages.awake.removeAll { !$0.isAwake }
    }

    /// Puts sealed segments into pages, for as long as they fill one.
    func fillSegmentPages() {
        if segmentPages.hasHoles != hasHoles { forgetSegmentPages() }
        let entries = max(1, configuration.limits.checkpointPageEntries)
        while recentSegments.count > entries {
            let part = recentSegments.prefix(entries)
            let end = segmentPages.pages.count
            segmentPages.replace(end..<end, with: [SegmentPages.Page(part, hasHoles: hasHoles)])
            for segment in part where segment.isDirty || segment.file != nil || segment.index != nil || !segment.damage.isEmpty {
                wake(segment)
            }
        }
    }

    func forgetSegmentPages() {
        for segment in segmentPages.awake { segment.isAwake = false }
        segmentPages = SegmentPages()
        segmentPages.hasHoles = hasHoles
    }

    /// Replaces or removes segments, and rewrites only the pages that had them.
    /// - Parameter place: not empty.
    func replaceSegments(_ place: Range<Int>, with new: [Segment]) {
        let pages = segmentPages.pages
        let offsets = segments[place.lowerBound].baseOffset..<segments[place.upperBound - 1].endOffset
        for segment in segments[place] { segment.isAwake = false }
        let first = pages.partitioningIndex { $0.endOffset > offsets.lowerBound }
        let last = pages.partitioningIndex { $0.endOffset >= offsets.upperBound }
        let start = first == 0 ? 0 : segments.partitioningIndex { $0.endOffset > pages[first - 1].endOffset }
        let recentStart = segmentPages.count
        segments.replaceSubrange(place, with: new)
        if last < pages.count {
            let end = start + pages[first...last].reduce(0) { $0 + $1.count } + new.count - place.count
            let parts = segments[start..<end].chunks(ofCount: max(1, configuration.limits.checkpointPageEntries))
            segmentPages.replace(first..<last + 1, with: parts.map { SegmentPages.Page($0, hasHoles: segmentPages.hasHoles) })
        } else if place.lowerBound < recentStart {
            segmentPages.replace(first..<pages.count, with: [])
        }
        // Compaction may have removed all later segments, and the last one takes appends.
        let end = segmentPages.pages.count
        if end > 0, recentSegments.isEmpty { segmentPages.replace(end - 1..<end, with: []) }
        let pagedEnd = segmentPages.pages.last?.endOffset ?? 0
        for segment in segmentPages.awake where segment.endOffset > pagedEnd { segment.isAwake = false }
        segmentPages.awake.removeAll { !$0.isAwake }
        for segment in new { wake(segment) }
    }
}
