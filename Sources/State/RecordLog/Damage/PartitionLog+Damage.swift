import Algorithms
import Environment

extension PartitionLog {
    /// The known damage, oldest segment first. Within a segment the most recently found comes last.
    package var damage: [SegmentDamage] { isDamaged ? segments.flatMap(\.damage) : [] }

    /// The most recently found damage of each damaged segment.
    package var newestDamage: [SegmentDamage] { isDamaged ? segments.compactMap(\.damage.last) : [] }

    package var isDamaged: Bool { awakeSegments.contains { !$0.damage.isEmpty } }

    /// Records the damage that an error reveals.
    /// - Returns: false if the error says nothing about a current segment of this log.
    @discardableResult
    package func noteDamage(_ error: RecordLogError) -> Bool {
        guard let file = error.damagedFile, let segment = segments.first(where: { path(SegmentFiles.log($0.id)) == file }) else {
            return false
        }
        noteDamage(error, in: segment)
        return true
    }

    /// The offsets without a healthy copy in the segment that an error names, if any.
    package func lostRecords(causing error: RecordLogError) -> Range<Int64>? {
        segments.first { path(SegmentFiles.log($0.id)) == error.damagedFile }?.damage.first(where: \.hasNoHealthyCopy)?.offsets
    }

    /// Whether an error names a current segment that is known to be damaged.
    package func isStillDamaged(by error: RecordLogError) -> Bool {
        segments.contains { !$0.damage.isEmpty && path(SegmentFiles.log($0.id)) == error.damagedFile }
    }

    func noteDamage(_ error: RecordLogError, in segment: Segment) {
        var offsets = segment.baseOffset..<segment.endOffset
        if case .corrupt(_, let position, let offset, _) = error, offsets.contains(offset) {
            let next = segment.index?.entries.lazy.filter { Int64($0.position) > position }
                .map { segment.baseOffset + Int64($0.relativeOffset) }.first { $0 > offset }
            offsets = offset..<(next ?? segment.endOffset)
        }
        // A repair needs a segment that no longer grows.
        segment.isClosed = true
        wake(segment)
        var found = SegmentDamage(segment: segment.id, offsets: offsets, cause: error.description)
        let known = segment.damage.firstIndex { $0.offsets.lowerBound == offsets.lowerBound }
        if let known { found = segment.damage.remove(at: known) }
        segment.damage = segment.damage.suffix(SegmentDamage.countMax - 1) + [found]
        if known == nil { damageFound?(found) }
    }

    /// The partition's directory has disappeared, and all files with it. The next append or checkpoint creates it again.
    func noteDirectoryLost() {
        noteManifestLost()
        for segment in segments {
            noteDamage(.segmentMissing(file: path(SegmentFiles.log(segment.id)), offset: segment.baseOffset), in: segment)
        }
    }

    /// Records whether the search for another copy of damaged records has finally failed.
    package func note(_ damage: SegmentDamage, hasNoHealthyCopy: Bool) {
        guard let segment = segment(damage.segment), let place = segment.damage.firstIndex(where: { $0.offsets == damage.offsets })
        else { return }
        segment.damage[place].hasNoHealthyCopy = hasNoHealthyCopy
    }

    /// Prepares a second check of known damage: a read error may be transient, and an operator may restore the file.
    /// - Returns: nil if the segment is gone, or if its delayed batches cannot be written now.
    package func recheck(_ damage: SegmentDamage) -> DamageRecheck? {
        guard let segment = segment(damage.segment) else { return nil }
        // The check must find all bytes in the file, because ``forget(_:)`` then trusts the file that has the name.
        do throws(RecordLogError) {
            if segment === segments.last { try DelayedWrites(self).write() }
        } catch {
            return nil
        }
        return DamageRecheck(reader: SegmentReader(segment, of: self).reopened, offsets: damage.offsets)
    }

    /// Forgets damage after a recheck has found the records intact.
    package func forget(_ damage: SegmentDamage) {
        guard let segment = segment(damage.segment) else { return }
        segment.damage.removeAll { $0.offsets == damage.offsets }
        // The name may belong to a new file. Unsynced bytes are synced through either descriptor, because the recheck found them there.
        segment.file = nil
    }
}

/// Verifies a range of offsets that was found damaged before. Run on a worker thread.
package struct DamageRecheck: Sendable {
    let reader: SegmentReader
    let offsets: Range<Int64>

    /// Blocks.
    /// - Throws: if the damage is still there.
    package func run() throws(RecordLogError) {
        var reader = reader
        let file = try reader.openCompleteFile()
        let segment = reader
        let offset = offsets.lowerBound
        let first = try reader.searching { index, file throws(RecordLogError) in try segment.batch(at: offset, index, file) }
        guard let first else { return }
        var verifier = BatchVerifier(file, of: reader, from: first.position, offset: first.leastOffset)
        while verifier.offset < offsets.upperBound, try verifier.next() {}
    }
}
