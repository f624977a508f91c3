import Algorithms
package import Environment
import NIOCore

/// Divides a partition's objects into the stored pages that still fit, and the runs of objects between them.
struct ManifestLayout: Sendable {
    /// Each page with the objects before it that are in no page.
    private(set) var parts: [(before: [ArchivedSegment], page: ManifestPage)] = []
    /// The objects after the last page.
    private(set) var rest: [ArchivedSegment] = []
    /// The offset after the last object; 0 if there is none.
    let endOffset: Int64

    /// - Parameter isUnchanged: gets a page, and as many objects as it has from its first offset on.
    init(
        _ segments: [ArchivedSegment], reusing pages: [ManifestPage], where isUnchanged: (ManifestPage, ArraySlice<ArchivedSegment>) -> Bool
    ) {
        endOffset = segments.last?.endOffset ?? 0
        var left = segments[...]
        for page in pages {
            let first = left.partitioningIndex { $0.baseOffset >= page.baseOffset }
            let objects = left[first...].prefix(page.count)
            guard objects.count == page.count, objects.first?.baseOffset == page.baseOffset, isUnchanged(page, objects) else { continue }
            parts.append((Array(left[..<first]), page))
            left = left[objects.endIndex...]
        }
        rest = Array(left)
    }

    /// Reuses the pages of a head that were neither cut nor rewritten since, and looks at no object within them.
    init(_ objects: ObjectList, reusingPagesOf head: ManifestHead, end: Int64, rewritten: [Range<Int64>]) throws {
        endOffset = objects.last?.endOffset ?? 0
        var next = objects.baseOffset ?? .max
        let ends = head.pages.dropFirst().map(\.baseOffset) + [head.tail.first?.baseOffset ?? end]
        for (page, end) in zip(head.pages, ends) where page.baseOffset >= next && end <= endOffset {
            guard !rewritten.contains(where: { $0.lowerBound < end && page.baseOffset < $0.upperBound }) else { continue }
            parts.append((next < page.baseOffset ? try objects.objects(from: next, upTo: page.baseOffset) : [], page))
            next = end
        }
        rest = try objects.objects(from: next)
    }

    var reusedPages: [ManifestPage] { parts.map(\.page) }

    static func hasChecksum(_ page: ManifestPage, _ objects: ArraySlice<ArchivedSegment>) -> Bool {
        ManifestPage.checksum(of: ManifestPage.encode(objects)) == page.checksum
    }
}

/// Brings a partition's manifest in the store up to date, and reuses the pages that still fit.
///
/// A leader's first write compares every page with its objects. Later ones take a ``Change``, and handle only the pages that it affects.
package struct PartitionManifestWriter: Sendable {
    /// The manifest after a write.
    package struct Outcome: Sendable {
        fileprivate let name: String
        fileprivate let head: ManifestHead
        fileprivate let stamp: ManifestFile.Stamp
        /// The offset after the last object.
        fileprivate let end: Int64
        /// The pages that the previous version used, and this one does not.
        package let replaced: [String]
        /// What an object of a lower leader epoch has replaced has been kept for long enough.
        package let agedEpoch: Int32

        /// The names of the head's copies and of its pages.
        package var files: Set<String> { Set(ManifestCopies.names(of: name) + head.pages.map { $0.name(under: name) }) }
        package var ages: ObjectAges { head.ages }

        /// Whether ``files`` has a name, without building all of them.
        package func uses(_ file: String) -> Bool {
            if ManifestCopies.names(of: name).contains(file) { return true }
            guard let base = file.split(separator: "-").dropLast().last.flatMap({ Int64($0) }) else { return false }
            return head.pages[head.pages.partitioningIndex { $0.baseOffset >= base }...].first?.name(under: name) == file
        }

        /// What has changed since this write. It looks at no object within an unchanged page, and does not retain the list.
        /// - Parameters:
        ///   - manifest: its own objects are ignored.
        ///   - rewritten: the offsets of the objects that have replaced others since.
        package func change(to objects: ObjectList, of manifest: PartitionManifest, rewritten: [Range<Int64>]) throws -> Change {
            let layout = try ManifestLayout(objects, reusingPagesOf: head, end: end, rewritten: rewritten)
            return Change(base: self, manifest: manifest, layout: layout)
        }
    }

    package struct Change: Sendable {
        fileprivate let base: Outcome
        fileprivate let manifest: PartitionManifest
        let layout: ManifestLayout
    }

    private let place: ArchivePlace
    private let ownerEpoch: UInt32
    private let pageObjects: Int
    private let restoredEpoch: Int32?
    private let keepReplaced: Duration
    private let corrections: ClockCorrections

    /// - Parameters:
    ///   - pageObjects: the most objects in a page, and in the head.
    ///   - restoredEpoch: for a restored topic, a leader epoch below all of its own, and not below any of its origin.
    package init(
        _ place: ArchivePlace, ownerEpoch: UInt32, pageObjects: Int, restoredEpoch: Int32? = nil,
        keepReplaced: Duration = ArchiveLimits().keepReplaced, corrections: ClockCorrections = ClockCorrections()
    ) {
        self.place = place
        self.ownerEpoch = ownerEpoch
        self.pageObjects = max(1, pageObjects)
        self.restoredEpoch = restoredEpoch
        self.keepReplaced = keepReplaced
        self.corrections = corrections
    }

    private var name: String { PartitionManifest.name(of: place, ownerEpoch: ownerEpoch) }

    /// Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func read(from store: any ObjectStore) throws -> StoredManifest {
        try StoredManifest(name, restoredEpoch: restoredEpoch, in: store)
    }

    /// Writes the manifest, unless the store already has the same. Blocks.
    /// - Parameters:
    ///   - stored: the result of ``read(from:)``, if the caller has just got it.
    ///   - sequence: orders the manifests of one leader. The index of the last applied entry serves.
    ///   - fences: write even an unchanged manifest if an earlier leader wrote it, so that this leader's late requests lose against it.
    ///   - checksPages: read the pages that are reused, and write those again that are lost.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    @discardableResult
    package func write(
        _ manifest: PartitionManifest, over stored: StoredManifest? = nil, sequence: Int64, fences: Bool = false, checksPages: Bool = false,
        to store: any ObjectStore
    ) throws -> Outcome {
        let stored = try stored ?? read(from: store)
        let name = name
        var pages = stored.head?.pages ?? []
        if checksPages {
            pages = try store.mapConcurrently(pages) { (page: ManifestPage) throws -> ManifestPage? in
                try page.read(under: name, in: store) == nil ? nil : page
            }.compactMap { $0 }
        }
        let layout = ManifestLayout(manifest.segments, reusing: pages, where: ManifestLayout.hasChecksum)
        return try write(layout, of: manifest, over: stored, sequence: sequence, fences: fences, to: store)
    }

    /// Writes what has changed since the last write. Blocks.
    /// - Returns: nil if the store no longer has the result of that write. Nothing is written then.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func write(_ change: Change, sequence: Int64, fences: Bool = false, to store: any ObjectStore) throws -> Outcome? {
        let stored = try read(from: store)
        guard stored.stamp == change.base.stamp, stored.head == change.base.head else { return nil }
        return try write(change.layout, of: change.manifest, over: stored, sequence: sequence, fences: fences, to: store)
    }

    private func write(
        _ layout: ManifestLayout, of manifest: PartitionManifest, over stored: StoredManifest, sequence: Int64, fences: Bool,
        to store: any ObjectStore
    ) throws -> Outcome {
        let epoch = manifest.leaderEpoch
        let now = manifest.writtenAt
        var stamp = ManifestFile.Stamp(rank: Int64(epoch), sequence: sequence)
        var copies = stored.copies
        try copies.requireNoLaterWriter(than: stamp)
        let carried = stored.isOwn ? stored.head?.ages : nil
        var ages = try carried ?? ObjectAges(inheritedEpoch: inheritedEpoch(in: store), leaderEpoch: epoch, at: now)
        let agedEpoch = ages.advance(by: keepReplaced, leaderEpoch: epoch, at: now, corrections)
        var head = ManifestHead(startOffset: manifest.startOffset, writtenAt: stored.head?.writtenAt ?? now, ages: ages)
        func addPages(of objects: ArraySlice<ArchivedSegment>) throws {
            for part in objects.chunks(ofCount: pageObjects) { head.pages.append(try writePage(part, epoch, to: store)) }
        }
        for (before, page) in layout.parts {
            try addPages(of: before[...])
            head.pages.append(page)
        }
        head.tail = Array(layout.rest.suffix(layout.rest.count % pageObjects))
        try addPages(of: layout.rest.dropLast(head.tail.count))
        if let kept = stored.stamp, head == stored.head, copies.isWhole, !fences || kept.rank == stamp.rank {
            stamp = kept
        } else {
            head.writtenAt = now
            // Writing the pages took time, in which another leader may have begun.
            if head.pages.count > layout.parts.count { copies = try ManifestCopies(name, as: .partition, in: store) }
            try copies.replace(with: head.encoded, stamp: stamp, in: store)
        }
        let used = Set(head.pages)
        let replaced = (stored.head?.pages ?? []).filter { !used.contains($0) }.map { $0.name(under: name) }
        return Outcome(name: name, head: head, stamp: stamp, end: layout.endOffset, replaced: replaced, agedEpoch: agedEpoch)
    }

    private func inheritedEpoch(in store: any ObjectStore) throws -> Int32 {
        do {
            return max(restoredEpoch ?? -1, try PartitionManifest.read(place, ownerEpoch: ownerEpoch - 1, in: store)?.highestEpoch ?? -1)
        } catch {
            // Any object may belong to a manifest that cannot be read.
            guard error is ArchiveObjectError else { throw error }
            return .max
        }
    }

    private func writePage(_ objects: ArraySlice<ArchivedSegment>, _ leaderEpoch: Int32, to store: any ObjectStore) throws -> ManifestPage {
        let body = ManifestPage.encode(objects)
        let page = ManifestPage(
            baseOffset: objects[objects.startIndex].baseOffset, count: objects.count, leaderEpoch: leaderEpoch,
            checksum: ManifestPage.checksum(of: body))
        try store.replace(page.name(under: name), ManifestFile(.page, body).encoded)
        return page
    }

    /// Whether a file under the partition's manifest prefix is a page of this leader or an earlier one, or comes from an earlier owner.
    /// Such a file can be deleted unless the current manifest uses it.
    package func isOutdated(_ file: String, forLeader leaderEpoch: Int32, keepsEarlierOwners: Bool) -> Bool {
        let prefix = PartitionManifest.prefix(of: place)
        guard file.hasPrefix(prefix) else { return false }
        let parts = file.dropFirst(prefix.count).split { $0 == "-" || $0 == "." }
        guard parts.count >= 2, let owner = UInt32(parts[0]) else { return false }
        if owner < ownerEpoch { return !keepsEarlierOwners }
        return owner == ownerEpoch && Int32(parts[1]).map { $0 <= leaderEpoch } ?? false
    }
}
