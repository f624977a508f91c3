import ArchiveFormat
import DequeModule
import Storage

/// The objects that may be in the store although the partition's list lacks them. Lasts for one leadership.
///
/// Replay and the jobs that write objects report them here. ``ManifestUpdater`` records that they are gone, and ``ArchiveTidier`` then
/// deletes them.
final class ObjectLedger {
    /// Returns the next names, and fewer than it is asked for only at the end. Throws `UnreadablePage`.
    typealias Names = (_ count: Int) throws -> [ArchivedName]

    /// Objects that have left the list, or will never be in it.
    private var obsolete: [ArchivedName] = []
    /// Obsolete objects that are too many for one turn.
    private var backlog = Deque<Names>()
    /// Objects that are not logged, but may still be.
    private var strays: Set<ArchivedName> = []
    /// How often objects have become obsolete. The manifest is written after each time, and before they are deleted.
    private(set) var removals = 0
    /// The store may hold objects that are no longer needed, and that only a listing finds.
    private(set) var needsListing = false
    /// The topic has disabled tiered storage during this leadership.
    private(set) var hasLeftArchive = false
    /// The most deleted objects that one turn looks at.
    let deletedPerTurn: Int

    init(deletedPerTurn: Int) { self.deletedPerTurn = deletedPerTurn }

    // MARK: - Obsolete objects

    func noteObsolete(_ objects: [ArchivedName]) {
        guard !objects.isEmpty else { return }
        obsolete += objects
        removals += 1
    }

    /// Like ``noteObsolete(_:)``, for any number of objects whose records are deleted.
    func noteDeleted(_ names: @escaping Names) {
        let first = next(of: names)
        noteObsolete(first)
        if first.count == deletedPerTurn { backlog.append(names) }
    }

    /// Makes some more of the deleted objects available to ``takeObsolete()``.
    func advanceBacklog() {
        while let names = backlog.first {
            let part = next(of: names)
            obsolete += part
            if part.count < deletedPerTurn { backlog.removeFirst() }
            if !part.isEmpty { return }
        }
    }

    private func next(of names: Names) -> [ArchivedName] {
        do {
            return try names(deletedPerTurn)
        } catch {
            // A listing finds the rest.
            needsListing = true
            return []
        }
    }

    /// Files of the manifest, too, are deleted only after its next write.
    func noteObsoleteManifestFiles() { removals += 1 }

    func takeObsolete() -> [ArchivedName] {
        defer { obsolete = [] }
        return obsolete
    }

    // MARK: - Strays

    func noteStray(_ object: ArchivedName) { strays.insert(object) }

    /// Forgets the strays that have been logged since, and makes those obsolete that never will be.
    /// - Throws: `UnreadablePage`. Nothing has changed then.
    func judgeStrays(by archive: PartitionArchive, logStart: Int64, leaderEpoch: Int32) throws {
        guard !strays.isEmpty else { return }
        var void: [ArchivedName] = []
        let sorted = strays.sorted {
            ($0.baseOffset, $0.endOffset, $0.epoch, $0.generation) < ($1.baseOffset, $1.endOffset, $1.epoch, $1.generation)
        }
        let undecided = try sorted.filter { stray in
            if try archive.segment(holding: stray.baseOffset)?.name == stray { return false }
            // The first object of an archive may begin below the log start offset, and this leader may still log it.
            let mayBeFirst = archive.segments.isEmpty && stray.epoch == leaderEpoch && stray.endOffset > logStart
            guard !mayBeFirst, try archive.isVoid(stray, logStart: logStart, seenBy: leaderEpoch) else { return true }
            void.append(stray)
            return false
        }
        strays = Set(undecided)
        noteObsolete(void)
    }

    func requestListing() { needsListing = true }

    func beginListing() { needsListing = false }

    // MARK: - Disabling tiered storage

    func leaveArchive() {
        hasLeftArchive = true
        needsListing = true
    }

    /// Everything that the store listed has been deleted.
    func noteEmptied() {
        strays = []
        needsListing = false
    }

    /// Tiered storage is enabled again. New uploads may get the names of obsolete objects, so these must not be deleted.
    func reenterArchive() {
        obsolete = []
        backlog = []
        hasLeftArchive = false
        needsListing = true
    }
}
