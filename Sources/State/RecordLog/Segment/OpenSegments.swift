package import Environment

/// Bounds the segment files that the logs of one core keep open. Confined to that core.
///
/// It only drops a segment's own reference to its file. A reader or a checkpoint that holds the file keeps it open until it is done, even
/// if the file is renamed or deleted meanwhile. Segments take their turn in a ring, and one that was written since its last turn stays.
package final class OpenSegments {
    private struct Slot {
        weak var segment: Segment?
    }

    /// Bounds the files that reads hold besides.
    package let readers: ReaderFiles
    private let filesMax: Int
    private let descriptorsMax: Int
    private var ring: [Slot] = []
    /// The slot whose turn is next.
    private var hand = 0

    /// - Parameter cores: how many cores share the limits.
    package init(_ limits: RecordLogLimits, sharedBy cores: Int) {
        filesMax = max(1, limits.openFilesMax / cores)
        descriptorsMax = limits.descriptorsMax
        readers = ReaderFiles(descriptors: limits.descriptorsMax / cores)
    }

    /// Closes some files, because another could not be opened.
    package func makeRoom() { yieldDescriptors(sparing: nil) }

    /// Adds a segment that has just got its file, and closes other files to make room for it.
    func add(_ segment: Segment) {
        // The kernel assigns the lowest free descriptor, so its number shows how many are in use.
        if let number = segment.file?.descriptor, number >= descriptorsMax { yieldDescriptors(sparing: segment) }
        guard !segment.isInRing else { return }
        segment.isInRing = true
        guard ring.count >= filesMax else { return ring.append(Slot(segment: segment)) }
        while let other = ring[hand].segment, other.file != nil, other.wasWritten {
            other.wasWritten = false
            advance()
        }
        ring[hand].segment?.evict()
        ring[hand].segment?.isInRing = false
        ring[hand].segment = segment
        advance()
    }

    /// Closes two files for the one that was opened, so that the files recede when connections have taken the other descriptors.
    private func yieldDescriptors(sparing spared: Segment?) {
        var closed = 0
        for _ in ring.indices {
            if let other = ring[hand].segment, other !== spared, other.file != nil {
                other.evict()
                closed += 1
            }
            advance()
            if closed == 2 { return }
        }
    }

    private func advance() { hand = (hand + 1) % ring.count }
}
