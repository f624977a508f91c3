package import Environment
package import NIOCore
import Synchronization

/// A node's view of the object store, which rejects writes and deletions unless the node's cluster owns the archive. Any thread.
///
/// A write relies on a recent check of the owner. That is enough, because a former owner's objects and manifest files have other names
/// than its successor's. Deleting needs more: update the manifest, then call ``confirmNow()``, and only then delete.
package final class OwnedArchive: ObjectStore {
    package enum Standing: Equatable, Sendable {
        /// The store has not been asked, or the cluster has not yet recorded which archive it uses.
        case unknown
        case owned(epoch: UInt32)
        /// Another cluster owns the archive.
        case foreign(ArchiveOwner)
        /// The node's prefix does not hold the archive that its cluster uses.
        case misplaced

        /// Why the node writes nothing; nil if it may write.
        package var refusal: String? {
            switch self {
            case .owned: nil
            case .unknown: "the cluster has not yet taken ownership of the archive"
            case .foreign(let owner):
                "the archive belongs to cluster \(owner.clusterID) (owner epoch \(owner.epoch)), so this cluster writes and deletes nothing there"
            case .misplaced: "this node's bucket and prefix do not hold the cluster's archive, so it writes and deletes nothing there"
            }
        }
    }

    private struct State {
        var clusterID = ""
        /// Empty until the cluster has recorded it.
        var archiveID = ""
        var owner: ArchiveOwner?
        /// When the request for `owner` began.
        var checkedAt: Instant?

        var standing: Standing {
            guard checkedAt != nil, !clusterID.isEmpty else { return .unknown }
            if !archiveID.isEmpty, owner?.archiveID != archiveID { return .misplaced }
            guard let owner else { return .unknown }
            if owner.clusterID != clusterID { return .foreign(owner) }
            return archiveID.isEmpty ? .unknown : .owned(epoch: owner.epoch)
        }
    }

    /// The store itself, for reading.
    package let base: any ObjectStore
    private let clock: any Environment.Clock
    private let checkAgeMax: Duration
    private let mutant: Mutant?
    private let state = Mutex(State())

    package init(_ base: any ObjectStore, clock: any Environment.Clock, checkAgeMax: Duration, mutant: Mutant? = nil) {
        (self.base, self.clock, self.checkAgeMax, self.mutant) = (base, clock, checkAgeMax, mutant)
    }

    /// The result of the latest check. It makes no request.
    package var standing: Standing { state.withLock { $0.standing } }

    /// Tells which cluster the node belongs to, and which archive that cluster uses.
    package func expect(clusterID: String, archiveID: String) {
        state.withLock { state in
            if state.clusterID != clusterID || state.archiveID != archiveID { state = State(clusterID: clusterID, archiveID: archiveID) }
        }
    }

    /// Reads the owner from the store. Blocks.
    @discardableResult
    package func check() throws(ObjectStoreError) -> Standing {
        let (began, expected) = (clock.now, state.withLock { $0.archiveID })
        let owner: ArchiveOwner?
        do { owner = try ArchiveOwner.read(in: base) } catch { throw error as? ObjectStoreError ?? .refused("\(error)") }
        return state.withLock { state in
            // The answer may predate the claim that the cluster has recorded since.
            guard state.archiveID == expected else { return .unknown }
            var checked = state
            (checked.owner, checked.checkedAt) = (owner, began)
            if began >= state.checkedAt ?? .origin { state = checked }
            return checked.standing
        }
    }

    /// Checks with the store that the cluster owns the archive. Blocks.
    /// - Returns: the owner's epoch.
    @discardableResult
    package func confirmNow() throws(ObjectStoreError) -> UInt32 { try epoch(of: check()) }

    /// As ``confirmNow()``, but a recent confirmation suffices.
    @discardableResult
    package func confirm() throws(ObjectStoreError) -> UInt32 {
        let (standing, checkedAt) = state.withLock { ($0.standing, $0.checkedAt) }
        if case .owned(let epoch) = standing, let checkedAt, clock.now - checkedAt < checkAgeMax { return epoch }
        return try confirmNow()
    }

    private func epoch(of standing: Standing) throws(ObjectStoreError) -> UInt32 {
        if case .owned(let epoch) = standing { return epoch }
        if mutant == .formerOwnerKeepsWriting, case .foreign(let owner) = standing { return max(1, owner.epoch - 1) }
        throw .notOwner(standing.refusal ?? "")
    }

    // MARK: - ObjectStore

    package func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try confirm()
        try base.create(name, content)
    }

    package func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try confirm()
        try base.replace(name, content)
    }

    package func remove(_ name: String) throws(ObjectStoreError) {
        try confirm()
        try base.remove(name)
    }

    package func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer { try base.read(name) }

    package func read(_ name: String, range: Range<Int>) throws(ObjectStoreError) -> ByteBuffer { try base.read(name, range: range) }

    package func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer { try base.readEnd(name, bytes: bytes) }

    package func list(_ prefix: String, after: String?) throws(ObjectStoreError) -> [String] { try base.list(prefix, after: after) }

    package func concurrently(_ count: Int, _ body: @escaping @Sendable (Int) -> Void) { base.concurrently(count, body) }
}
