package import Environment
import NIOCore

/// The cluster that may write to an archive and delete from it.
///
/// Each change of owner creates `manifest/owners/EPOCH` with the next epoch, which fails if the object exists. `manifest/owner` is a copy
/// of the latest one. A reader starts there, and tries the following epochs by name.
package struct ArchiveOwner: Hashable, Sendable {
    /// Chosen by the first owner, and kept by all later ones. It tells one archive from another, wherever they are stored.
    package var archiveID: String
    package var clusterID: String
    /// 1 for the first owner.
    package var epoch: UInt32
    package var since: WallTime

    package static let latestName = "manifest/owner"

    package static func name(ofEpoch epoch: UInt32) -> String { "manifest/owners/\(ManifestFile.digits(epoch))" }

    /// The current owner. Blocks.
    /// - Returns: nil if the archive is empty, or was written by Martlet 0.2.0.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package static func read(in store: any ObjectStore) throws -> ArchiveOwner? {
        var owner = try ManifestFile.read(latestName, as: .owner, in: store).file.flatMap { ArchiveOwner(decoding: $0.body) }
        while true {
            let epoch = (owner?.epoch ?? 0) + 1
            let found = try ManifestFile.read(name(ofEpoch: epoch), as: .owner, in: store)
            if found == .missing { return owner }
            guard let next = found.file.flatMap({ ArchiveOwner(decoding: $0.body) }), next.epoch == epoch else {
                throw ArchiveObjectError("\(name(ofEpoch: epoch)) is damaged")
            }
            owner = next
        }
    }

    /// The owner of an epoch that has begun. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package static func read(epoch: UInt32, in store: any ObjectStore) throws -> ArchiveOwner {
        guard
            let owner = try ManifestFile.read(name(ofEpoch: epoch), as: .owner, in: store).file.flatMap({ ArchiveOwner(decoding: $0.body) })
        else { throw ArchiveObjectError("\(name(ofEpoch: epoch)) is missing or damaged") }
        return owner
    }

    /// Makes a cluster the owner, unless it already is. Blocks.
    ///
    /// Read the rest of the manifest only afterwards. The previous owner deletes an object only if it has removed it from the manifest and
    /// has then found that it is still the owner, so it deletes nothing that the manifest names from now on.
    /// - Parameters:
    ///   - former: the result of ``read(in:)``. The call fails if the owner has changed since.
    ///   - newArchiveID: a random id, which is used if the archive has no owner.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    @discardableResult
    package static func take(
        from former: ArchiveOwner?, for clusterID: String, newArchiveID: String, at now: WallTime, in store: any ObjectStore
    ) throws -> ArchiveOwner {
        if let former, former.clusterID == clusterID { return former }
        return try beginEpoch(after: former, for: clusterID, newArchiveID: newArchiveID, at: now, in: store)
    }

    /// As ``take(from:for:newArchiveID:at:in:)``, but also for the cluster that is the owner.
    @discardableResult
    static func beginEpoch(
        after former: ArchiveOwner?, for clusterID: String, newArchiveID: String, at now: WallTime, in store: any ObjectStore
    ) throws -> ArchiveOwner {
        let owner = ArchiveOwner(
            archiveID: former?.archiveID ?? newArchiveID, clusterID: clusterID, epoch: (former?.epoch ?? 0) + 1, since: now)
        let content = ManifestFile(.owner, owner.encoded).encoded
        do throws(ObjectStoreError) {
            try store.create(name(ofEpoch: owner.epoch), content)
            try store.replace(latestName, content)
        } catch {
            // Another cluster was faster, or an earlier attempt lost its response. The read below tells which.
            guard error == .exists else { throw error }
        }
        // A store that ignores If-None-Match lets two clusters get this far. The later write decides for both.
        guard let current = try read(in: store), current.clusterID == clusterID else {
            throw ArchiveObjectError("another cluster has taken over the archive at the same time")
        }
        return current
    }
}

extension ArchiveOwner {
    var encoded: ByteBuffer {
        var body = ByteBuffer()
        body.writeMultipleIntegers(epoch, since.milliseconds)
        body.writeManifestText(archiveID)
        body.writeManifestText(clusterID)
        return body
    }

    init?(decoding body: ByteBuffer) {
        var body = body
        guard let (epoch, since) = body.readMultipleIntegers(as: (UInt32, Int64).self), epoch > 0, epoch < UInt32.max - 1,
            let archiveID = body.readManifestText(), let clusterID = body.readManifestText(), body.readableBytes == 0
        else { return nil }
        self.init(archiveID: archiveID, clusterID: clusterID, epoch: epoch, since: WallTime(milliseconds: since))
    }
}
