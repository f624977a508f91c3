package import Environment

/// The limits on segment files that the cores of a node share.
package struct SegmentFileLimits: Sendable {
    let open: SharedLimit
    let searches: SharedLimit
    let leases: FileLeases
    let descriptorsMax: Int

    package init(_ limits: RecordLogLimits, cores: Int) {
        open = SharedLimit(limits.openFilesMax, cores: cores)
        searches = SharedLimit(limits.descriptorsMax / 16, cores: cores)
        leases = FileLeases(countMax: limits.descriptorsMax / 8)
        descriptorsMax = limits.descriptorsMax
    }
}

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
    /// Counts the slots of the ring.
    private var share: SharedLimit.Share
    private let descriptorsMax: Int
    private var ring: [Slot] = []
    /// The slot whose turn is next.
    private var hand = 0
    /// The ring's size after it last dropped the slots of deleted segments.
    private var sweptCount = 0

    var slotCount: Int { ring.count }

    package init(_ limits: SegmentFileLimits) {
        share = SharedLimit.Share(of: limits.open)
        descriptorsMax = limits.descriptorsMax
        readers = ReaderFiles(limits)
    }

    /// Closes the files that this core has borrowed and another core now needs.
    package func returnBorrowed() {
        while share.mustYield, ring.count > 1 {
            vacateSlot()
            ring.swapAt(hand, ring.count - 1)
            ring.removeLast()
            hand %= ring.count
            share.used = ring.count
        }
    }

    /// Closes some files, because another could not be opened.
    package func makeRoom() { yieldDescriptors(sparing: nil) }

    /// Adds a segment that has just got its file, and closes other files to make room for it.
    func add(_ segment: Segment) {
        // The kernel assigns the lowest free descriptor, so its number shows how many are in use.
        if let number = segment.file?.descriptor, number >= descriptorsMax { yieldDescriptors(sparing: segment) }
        guard !segment.isInRing else { return }
        segment.isInRing = true
        if ring.count > 2 * sweptCount + 64 { dropEmptySlots() }
        if ring.count < max(1, share.allowance) {
            ring.append(Slot(segment: segment))
            share.used = ring.count
        } else {
            vacateSlot()
            ring[hand].segment = segment
            advance()
        }
    }

    private func dropEmptySlots() {
        ring = (ring[hand...] + ring[..<hand]).filter { $0.segment != nil }
        hand = 0
        sweptCount = ring.count
        share.used = ring.count
    }

    /// Moves the hand to a segment that has not been written recently, and closes its file.
    private func vacateSlot() {
        while let other = ring[hand].segment, other.file != nil, other.wasWritten {
            other.wasWritten = false
            advance()
        }
        ring[hand].segment?.evict()
        ring[hand].segment?.isInRing = false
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
