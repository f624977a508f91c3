import Environment
import NIOCore

/// Tells the archive's owner from a copy of it, which has the same cluster id.
///
/// When the archive has changed, the controller commits the next mark to the metadata, and only then writes it to the store. The store
/// therefore never has a mark that the cluster does not know, unless the cluster was started from a backup or has lost committed metadata.
package struct ArchiveMark: Hashable, Sendable {
    package var archiveID: String
    package var ownerEpoch: UInt32
    /// Counts the marks of one owner epoch.
    package var sequence: Int64
    /// Random, so that two copies that move the same mark get different ones.
    package var nonce: UInt64
    /// Why the cluster must leave the archive alone for the rest of the owner epoch. Only the metadata has it.
    package var conflict: String?

    package init(archiveID: String, ownerEpoch: UInt32, sequence: Int64, nonce: UInt64) {
        self.archiveID = archiveID
        self.ownerEpoch = ownerEpoch
        self.sequence = sequence
        self.nonce = nonce
    }

    package var scope: OwnedArchive.Scope { OwnedArchive.Scope(archiveID: archiveID, ownerEpoch: ownerEpoch) }

    /// Whether a mark in the store is this one, or an earlier one.
    func knows(_ stored: ArchiveMark) -> Bool {
        stored.scope == scope && (stored.sequence < sequence || stored.sequence == sequence && stored.nonce == nonce)
    }

    /// The name has the cluster id, because a takeover that fails leaves a mark for an epoch that another cluster may get.
    private static func name(ownerEpoch: UInt32, clusterID: String) -> String {
        "manifest/marks/\(ManifestFile.digits(ownerEpoch))-\(clusterID)"
    }

    /// Blocks.
    /// - Returns: nil if the owner has written none, or it is lost or damaged. The owner then writes it again.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    static func read(of owner: ArchiveOwner, in store: any ObjectStore) throws -> ArchiveMark? {
        guard let file = try ManifestFile.read(name(ownerEpoch: owner.epoch, clusterID: owner.clusterID), as: .mark, in: store).file,
            let nonce = file.body.getInteger(at: file.body.readerIndex, as: UInt64.self)
        else { return nil }
        return ArchiveMark(archiveID: owner.archiveID, ownerEpoch: owner.epoch, sequence: file.stamp.sequence, nonce: nonce)
    }

    /// Blocks.
    func write(for clusterID: String, to store: any ObjectStore) throws(ObjectStoreError) {
        let file = ManifestFile(.mark, ByteBuffer(integer: nonce), stamp: ManifestFile.Stamp(sequence: sequence))
        try store.replace(Self.name(ownerEpoch: ownerEpoch, clusterID: clusterID), file.encoded)
    }
}
