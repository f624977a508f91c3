import Algorithms
package import Environment
package import RecordLog

/// What the store has of a partition's manifest under the current owner epoch, before a leader replaces it.
package struct StoredManifest: Sendable {
    let copies: ManifestCopies
    /// nil if no copy is intact.
    let head: ManifestHead?
    /// Whether this topic wrote it. If not, there is none, or it belongs to the topic from which this one was restored.
    package let isOwn: Bool

    /// Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    init(_ name: String, restoredEpoch: Int32?, in store: any ObjectStore) throws {
        let copies = try ManifestCopies(name, as: .partition, in: store)
        let head = copies.newest.flatMap { ManifestHead(decoding: $0.body) }
        self.copies = copies
        self.head = head
        isOwn = head != nil && copies.newest?.stamp.rank ?? 0 > Int64(restoredEpoch ?? -1)
    }

    var stamp: ManifestFile.Stamp? { copies.newest?.stamp }

    package func isWritten(beforeEpoch epoch: Int32) -> Bool { stamp.map { $0.rank < epoch } ?? false }

    /// Whether the stored manifest has a change that the partition's log does not. Either a later leader has written it, or the partition
    /// has lost committed entries, as after the start from a backup. Blocks.
    /// - Parameters:
    ///   - own: what the leader would write, with the stamp that it would give it.
    ///   - logEnd: the partition's high watermark.
    ///   - epochs: those of the partition's log.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func isAhead(
        of own: PartitionManifest, stamp ownStamp: ManifestFile.Stamp, logEnd: Int64, epochs: EpochTable, in store: any ObjectStore
    ) throws -> Bool {
        guard isOwn, let head, let stamp else { return false }
        if stamp.rank > ownStamp.rank || stamp.sequence > ownStamp.sequence { return true }
        guard let first = own.segments.first else {
            // Disabling tiered storage empties the list, and the leader of that time may not have got to write the manifest. The log then
            // had the records before the next leader began. After an unclean recovery, later leaders have put others at their offsets.
            let last = try head.tail.last ?? head.pages.last?.read(under: copies.name, in: store)?.last
            let known = epochs.end(of: Int32(clamping: stamp.rank), logEnd: logEnd)?.endOffset ?? logEnd
            return last?.endOffset ?? 0 > max(own.startOffset, min(known, logEnd))
        }
        if first.endOffset <= head.startOffset { return true }
        let same = Set(ManifestLayout(own.segments, reusing: head.pages, where: ManifestLayout.hasChecksum).reusedPages)
        var objects = head.tail
        for page in head.pages where !same.contains(page) { objects += try page.read(under: copies.name, in: store) ?? [] }
        return !objects.allSatisfy { own.hasOrHad($0, inheritedEpoch: head.ages.inheritedEpoch) }
    }
}

extension PartitionManifest {
    /// Whether the object is in the list, or has left it by retention, a merge or a compaction.
    fileprivate func hasOrHad(_ object: ArchivedSegment, inheritedEpoch: Int32) -> Bool {
        if object.endOffset <= startOffset { return true }
        let index = segments.partitioningIndex { $0.endOffset >= object.endOffset }
        guard index < segments.count else { return false }
        let holder = segments[index]
        if holder == object { return true }
        guard holder.generation > 0, holder.baseOffset <= object.baseOffset else { return false }
        let isLarger = holder.baseOffset < object.baseOffset || holder.endOffset > object.endOffset
        return isLarger || object.epoch <= inheritedEpoch || (holder.epoch, holder.generation) > (object.epoch, object.generation)
    }
}
