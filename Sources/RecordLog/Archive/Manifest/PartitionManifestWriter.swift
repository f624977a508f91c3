import Algorithms
package import Environment
import NIOCore

/// Brings a partition's manifest in the store up to date. It keeps no state: it reads the stored head, and reuses the pages that still fit.
package struct PartitionManifestWriter: Sendable {
    /// The files of the manifest after a write.
    package struct Outcome: Sendable {
        /// The names of the head's copies and of its pages.
        package var files: Set<String>
        /// The pages that the previous version used, and this one does not.
        package var replaced: [String]
    }

    private let place: ArchivePlace
    private let ownerEpoch: UInt32
    private let pageObjects: Int

    /// - Parameter pageObjects: the most objects in a page, and in the head.
    package init(_ place: ArchivePlace, ownerEpoch: UInt32, pageObjects: Int) {
        (self.place, self.ownerEpoch, self.pageObjects) = (place, ownerEpoch, max(1, pageObjects))
    }

    private var name: String { PartitionManifest.name(of: place, ownerEpoch: ownerEpoch) }

    /// Writes the manifest, unless the store already has the same. Blocks.
    /// - Parameters:
    ///   - sequence: orders the manifests of one leader. The index of the last applied entry serves.
    ///   - fences: write even an unchanged manifest if an earlier leader wrote it, so that this leader's late requests lose against it.
    ///   - checksPages: read the pages that are reused, and write those again that are lost.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    @discardableResult
    package func write(
        _ manifest: PartitionManifest, sequence: Int64, fences: Bool = false, checksPages: Bool = false, to store: any ObjectStore
    ) throws -> Outcome {
        let stamp = ManifestFile.Stamp(rank: Int64(manifest.leaderEpoch), sequence: sequence)
        var copies = try ManifestCopies(name, as: .partition, in: store)
        try copies.requireNoLaterWriter(than: stamp)
        let stored = copies.newest.flatMap { ManifestHead(decoding: $0.body) }
        var head = ManifestHead(startOffset: manifest.startOffset, writtenAt: stored?.writtenAt ?? manifest.writtenAt)
        var rest = manifest.segments[...]
        var hasWrittenPages = false
        func addPages(upTo end: Int) throws {
            for objects in rest[..<end].chunks(ofCount: pageObjects) {
                head.pages.append(try writePage(objects, manifest.leaderEpoch, to: store))
                hasWrittenPages = true
            }
            rest = rest[end...]
        }
        for page in stored?.pages ?? [] {
            let first = rest.partitioningIndex { $0.baseOffset >= page.baseOffset }
            let objects = rest[first...].prefix(page.count)
            guard objects.count == page.count, objects.first?.baseOffset == page.baseOffset,
                ManifestPage.checksum(of: ManifestPage.encode(objects)) == page.checksum
            else { continue }
            if checksPages, try page.read(under: name, in: store) == nil { continue }
            try addPages(upTo: first)
            head.pages.append(page)
            rest = rest[objects.endIndex...]
        }
        try addPages(upTo: rest.endIndex - rest.count % pageObjects)
        head.tail = Array(rest)
        if head != stored || !copies.isWhole || fences && copies.newest?.stamp.rank != stamp.rank {
            head.writtenAt = manifest.writtenAt
            // Writing the pages took time, in which another leader may have begun.
            if hasWrittenPages { copies = try ManifestCopies(name, as: .partition, in: store) }
            try copies.replace(with: head.encoded, stamp: stamp, in: store)
        }
        let files = Set(ManifestCopies.names(of: name) + head.pages.map { $0.name(under: name) })
        return Outcome(files: files, replaced: (stored?.pages ?? []).map { $0.name(under: name) }.filter { !files.contains($0) })
    }

    private func writePage(_ objects: ArraySlice<ArchivedSegment>, _ leaderEpoch: Int32, to store: any ObjectStore) throws -> ManifestPage {
        let body = ManifestPage.encode(objects)
        let page = ManifestPage(
            baseOffset: objects[objects.startIndex].baseOffset, count: objects.count, leaderEpoch: leaderEpoch,
            checksum: ManifestPage.checksum(of: body))
        try store.replace(page.name(under: name), ManifestFile(.page, body).encoded)
        return page
    }

    /// Whether a file under the partition's manifest prefix comes from an earlier owner, or is a page of this leader or an earlier one.
    /// Such a file can be deleted unless the current manifest uses it.
    package func isOutdated(_ file: String, forLeader leaderEpoch: Int32) -> Bool {
        let prefix = PartitionManifest.prefix(of: place)
        guard file.hasPrefix(prefix) else { return false }
        let parts = file.dropFirst(prefix.count).split { $0 == "-" || $0 == "." }
        guard parts.count >= 2, let owner = UInt32(parts[0]) else { return false }
        return owner < ownerEpoch || owner == ownerEpoch && Int32(parts[1]).map { $0 <= leaderEpoch } ?? false
    }
}
