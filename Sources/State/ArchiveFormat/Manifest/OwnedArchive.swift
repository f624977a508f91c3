package import Environment
package import NIOCore
import Synchronization

/// A node's view of the object store, which rejects writes and deletions unless the node's cluster owns the archive. Any thread.
///
/// A write relies on a recent check of the owner. That is enough, because a former owner's objects and manifest files have other names
/// than its successor's. Deleting needs more: update the manifest, then call ``confirmNow()``, and only then delete.
///
/// A copy of the owner passes every check of ids and marks until one of the two changes the archive. A node therefore writes nothing after
/// its start until it knows that no such cluster is running: from the silence of the ``OwnerHeartbeat``, or from a peer that knows it.
package final class OwnedArchive: ObjectStore {
    /// One owner epoch of one archive. What a node knows of the manifest is valid only within it.
    package struct Scope: Hashable, Sendable {
        package var archiveID: String
        package var ownerEpoch: UInt32

        package init(archiveID: String, ownerEpoch: UInt32) {
            self.archiveID = archiveID
            self.ownerEpoch = ownerEpoch
        }
    }

    package enum Standing: Equatable, Sendable {
        /// The store has not been asked, or the cluster has not yet recorded which archive it uses.
        case unknown
        case owned(epoch: UInt32)
        /// The owner has this cluster's id and mark, but the node does not know yet whether its cluster is a copy of a running one.
        case unconfirmed(Scope)
        /// Another cluster owns the archive.
        case foreign(ArchiveOwner)
        /// The node's prefix does not hold the archive that its cluster uses.
        case misplaced
        /// The owner has this cluster's id, but the archive has changes that this node does not know. Until the metadata has recorded
        /// that, the node may merely lag behind its controller.
        case outdated(Scope, reason: String, isRecorded: Bool)

        /// Why the node writes nothing; nil if it may write.
        package var refusal: String? {
            switch self {
            case .owned: nil
            case .unknown: "the cluster has not yet taken ownership of the archive"
            case .unconfirmed: "the cluster has just started, and checks that no copy of it is writing to the archive"
            case .foreign(let owner):
                "the archive belongs to cluster \(owner.clusterID) (owner epoch \(owner.epoch)), so this cluster writes and deletes nothing there"
            case .misplaced: "this node's bucket and prefix do not hold the cluster's archive, so it writes and deletes nothing there"
            case .outdated(_, let reason, _): "the archive is ahead of this cluster, which writes and deletes nothing there: \(reason)"
            }
        }

        /// Whether the store is known not to follow this cluster, so that the cluster cannot rely on its objects.
        package var isBarred: Bool {
            switch self {
            case .unknown, .owned, .unconfirmed: false
            case .foreign, .misplaced, .outdated: true
            }
        }
    }

    /// What the metadata says about the archive.
    package struct Expectation: Equatable, Sendable {
        package var clusterID = ""
        /// Empty until the cluster has recorded it.
        package var archiveID = ""
        package var mark: ArchiveMark?

        package init() {}

        /// Whether an answer that the store gave under this expectation may predate a claim or an owner epoch that `newer` has recorded.
        fileprivate func outdates(checkOf owner: ArchiveOwner?, whenReplacedBy newer: Expectation) -> Bool {
            if clusterID != newer.clusterID || archiveID != newer.archiveID { return true }
            return mark?.scope != newer.mark?.scope && newer.mark?.ownerEpoch ?? 0 > owner?.epoch ?? 0
        }
    }

    private struct State {
        var expected = Expectation()
        var owner: ArchiveOwner?
        /// nil unless the owner has this cluster's id.
        var storedMark: ArchiveMark?
        /// When the request for `owner` began.
        var checkedAt: Instant?
        /// What a partition's leader on this node has found.
        var conflict: (scope: Scope, reason: String)?
        /// Whether no copy of this cluster was writing to the archive when the cluster started. Later owner epochs need no new proof,
        /// because a restore and a takeover check the former owner themselves.
        var isSoleOwner = false
        /// nil before the first check, and once ``isSoleOwner`` is set.
        var heartbeats: (ownerEpoch: UInt32, watch: HeartbeatWatch)?

        /// An owner epoch that has just begun has no heartbeat yet, so a new owner does not wait.
        mutating func see(_ heartbeat: OwnerHeartbeat?, ownerEpoch: UInt32, at now: Instant) {
            var watch = heartbeats.flatMap { $0.ownerEpoch == ownerEpoch ? $0.watch : nil } ?? HeartbeatWatch(heartbeat, at: now)
            watch.see(heartbeat, at: now)
            isSoleOwner = watch.hasOwnerStopped
            heartbeats = isSoleOwner ? nil : (ownerEpoch, watch)
        }

        var standing: Standing {
            guard checkedAt != nil, !expected.clusterID.isEmpty else { return .unknown }
            if !expected.archiveID.isEmpty, owner?.archiveID != expected.archiveID { return .misplaced }
            guard let owner else { return .unknown }
            if owner.clusterID != expected.clusterID { return .foreign(owner) }
            let scope = Scope(archiveID: owner.archiveID, ownerEpoch: owner.epoch)
            if let mark = expected.mark, mark.scope == scope, let reason = mark.conflict {
                return .outdated(scope, reason: reason, isRecorded: true)
            }
            if let conflict, conflict.scope == scope { return .outdated(scope, reason: conflict.reason, isRecorded: false) }
            if let storedMark, expected.mark?.knows(storedMark) != true {
                return .outdated(scope, reason: "a cluster with the same id has written to it since", isRecorded: false)
            }
            if expected.archiveID.isEmpty { return .unknown }
            return isSoleOwner ? .owned(epoch: owner.epoch) : .unconfirmed(scope)
        }
    }

    /// The store itself, for reading.
    package let base: any ObjectStore
    private let clock: any Environment.Clock
    private let checkAgeMax: Duration
    private let state = Mutex(State())

    package init(_ base: any ObjectStore, clock: any Environment.Clock, checkAgeMax: Duration) {
        self.base = base
        self.clock = clock
        self.checkAgeMax = checkAgeMax
    }

    /// The result of the latest check. It makes no request.
    package var standing: Standing { state.withLock { $0.standing } }

    /// nil unless the latest check has found that the cluster owns the archive. It makes no request.
    package var scope: Scope? {
        let (standing, id) = state.withLock { ($0.standing, $0.expected.archiveID) }
        switch standing {
        case .owned(let epoch): return Scope(archiveID: id, ownerEpoch: epoch)
        case .unknown, .unconfirmed, .foreign, .misplaced, .outdated: return nil
        }
    }

    package var expected: Expectation { state.withLock { $0.expected } }

    /// The mark that the store had at the latest check.
    package var storedMark: ArchiveMark? { state.withLock { $0.storedMark } }

    package func expect(_ expected: Expectation) {
        state.withLock { state in
            if state.expected.outdates(checkOf: state.owner, whenReplacedBy: expected) {
                state.owner = nil
                state.storedMark = nil
                state.checkedAt = nil
            }
            state.expected = expected
        }
    }

    /// Stops all writes and deletions for the rest of an owner epoch, because the store has a change that the cluster does not know.
    package func noteConflict(_ reason: String, in scope: Scope) {
        state.withLock { if $0.conflict?.scope != scope { $0.conflict = (scope, reason) } }
    }

    /// Reads the owner and its mark from the store, and its heartbeat while that matters. Blocks.
    @discardableResult
    package func check() throws(ObjectStoreError) -> Standing {
        let began = clock.now
        let asked = expected
        var owner = ArchiveOwner?.none
        var mark = ArchiveMark?.none
        var heartbeat = OwnerHeartbeat?.none
        let watchesHeartbeat = !isSoleOwner
        do {
            owner = try ArchiveOwner.read(in: base)
            if let owner, owner.clusterID == asked.clusterID {
                mark = try ArchiveMark.read(of: owner, in: base)
                if watchesHeartbeat { heartbeat = try OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: base) }
            }
        } catch {
            throw error as? ObjectStoreError ?? .refused("\(error)")
        }
        return state.withLock { state in
            guard !asked.outdates(checkOf: owner, whenReplacedBy: state.expected) else { return .unknown }
            var checked = state
            checked.owner = owner
            checked.storedMark = mark
            checked.checkedAt = began
            if let owner, owner.clusterID == asked.clusterID, !state.isSoleOwner, began >= state.checkedAt ?? .origin {
                checked.see(heartbeat, ownerEpoch: owner.epoch, at: began)
            }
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
        if case .owned(let epoch)? = recentStanding { return epoch }
        return try confirmNow()
    }

    private var recentStanding: Standing? {
        let (standing, checkedAt) = state.withLock { ($0.standing, $0.checkedAt) }
        return checkedAt.flatMap { clock.now - $0 < checkAgeMax ? standing : nil }
    }

    private func epoch(of standing: Standing) throws(ObjectStoreError) -> UInt32 {
        if case .owned(let epoch) = standing { return epoch }
        throw .notOwner(standing.refusal ?? "")
    }

    // MARK: - Copies of the cluster

    /// Whether this node knows that no copy of its cluster was writing to the archive when the cluster started.
    package var isSoleOwner: Bool { state.withLock { $0.isSoleOwner } }

    /// What the checks have seen of the heartbeat; nil before the first one, and once ``isSoleOwner`` is set.
    package var heartbeatWatch: HeartbeatWatch? { state.withLock { $0.heartbeats?.watch } }

    /// Takes a peer's word for ``isSoleOwner``.
    package func noteSoleOwner() {
        state.withLock { state in
            state.isSoleOwner = true
            state.heartbeats = nil
        }
    }

    /// Disregards the heartbeats so far, because this cluster may have written them.
    package func forgetHeartbeats() { state.withLock { $0.heartbeats?.watch.forgetChanges() } }

    // MARK: - The mark

    /// Writes a mark that the metadata has committed. Blocks.
    package func publish(_ mark: ArchiveMark) throws(ObjectStoreError) {
        guard try confirmNow() == mark.ownerEpoch, expected.mark == mark else { return }
        try mark.write(for: expected.clusterID, to: base)
        state.withLock { if $0.owner?.epoch == mark.ownerEpoch, $0.owner?.archiveID == mark.archiveID { $0.storedMark = mark } }
    }

    /// Begins the owner epoch of a committed mark, unless another cluster has begun it. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func takeOver(with mark: ArchiveMark) throws {
        let clusterID = expected.clusterID
        if let owner = try ArchiveOwner.read(in: base), owner.archiveID == mark.archiveID,
            owner.epoch + 1 == mark.ownerEpoch
        {
            // The mark comes first. Without it, the other copies would take the new epoch for theirs.
            try mark.write(for: clusterID, to: base)
            try ArchiveOwner.beginEpoch(after: owner, for: clusterID, newArchiveID: owner.archiveID, at: clock.wallTime, in: base)
        }
        try check()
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

    package func listPage(_ prefix: String, token: String?) throws(ObjectStoreError) -> ObjectListing {
        try base.listPage(prefix, token: token)
    }

    package func concurrently(_ count: Int, _ body: @escaping @Sendable (Int) -> Void) { base.concurrently(count, body) }
}
