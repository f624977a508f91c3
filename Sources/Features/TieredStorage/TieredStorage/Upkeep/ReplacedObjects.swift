import ArchiveFormat
import DequeModule
import Environment

/// The objects that a merge or a compaction has replaced. They are kept for a while, because a rehearsal or a verification that has read an
/// earlier manifest still needs them.
struct ReplacedObjects {
    /// The oldest first.
    private var queue = Deque<(object: ArchivedName, until: Instant)>()
    private var members: Set<ArchivedName> = []
    private var seenLogStart: Int64 = 0

    /// An object that is already kept keeps its time.
    mutating func keep(_ object: ArchivedName, until: Instant) {
        if members.insert(object).inserted { queue.append((object, until)) }
    }

    /// Removes and returns those whose time is over, or whose records are deleted.
    mutating func release(at now: Instant, logStart: Int64) -> [ArchivedName] {
        var released: [ArchivedName] = []
        while let first = queue.first, now >= first.until { released.append(queue.removeFirst().object) }
        if logStart != seenLogStart {
            seenLogStart = logStart
            released += queue.lazy.map(\.object).filter { $0.endOffset <= logStart }
            queue.removeAll { $0.object.endOffset <= logStart }
        }
        members.subtract(released)
        return released
    }
}
