import ArchiveFormat
import Environment

/// Decides which copies of archived records one core keeps, and how much it downloads at a time.
///
/// A consumer of many partitions reads a little of each in turn. If whole objects did not all fit, each would be evicted before its next
/// turn. So a download gets only a share of the space that no reader needs, and is a part of the object if that share is small.
final class ColdCache {
    final class Entry {
        let copy: ColdCopy
        /// A reader is expected to return until this time. The entry with the earliest is evicted first.
        fileprivate(set) var neededUntil: Instant
        /// The file, while a read or a response holds it open.
        weak var file: (any DiskFile)?

        fileprivate init(_ copy: ColdCopy, neededUntil: Instant) {
            self.copy = copy
            self.neededUntil = neededUntil
        }
    }

    struct Key: Hashable {
        var group: RaftGroupID
        var segment: ArchivedSegment
    }

    /// This core's share of ``ArchiveLimits/copiesBytesMax``. The newest copy is kept even if it exceeds the limit.
    var bytesMax: Int64 { Int64(space.allowance) }
    /// The bytes of the copies and of the running downloads.
    private var space: SharedLimit.Share
    private let countMax: Int
    private(set) var byteCount: Int64 = 0
    private(set) var count = 0
    private var entries: [RaftGroupID: [Entry]] = [:]
    /// Where the latest copies of objects begin and end. They outlive the copies, so that a reader's next download can begin there.
    private var boundaries: [Key: [ArchivePart.Boundary]] = [:]

    /// A copy that nobody has read for this long is no longer needed.
    private static let idleTime: Duration = .seconds(60)
    private static let boundariesPerObject = 16

    init(space: SharedLimit, countMax: Int) {
        self.space = SharedLimit.Share(of: space)
        self.countMax = countMax
    }

    /// Keeps other cores from counting on the space of a download. A negative size ends that.
    func countDownload(_ size: Int64) { space.used += Int(size) }

    /// The copy that holds an offset.
    /// - Parameter offset: nil for a copy of the whole object.
    func entry(of key: Key, at offset: Int64?) -> Entry? {
        entries[key.group]?.last { entry in
            entry.copy.segment == key.segment && offset.map(entry.copy.offsets.contains) ?? entry.copy.isWhole
        }
    }

    func noteRead(of entry: Entry, at now: Instant) { entry.neededUntil = now + Self.idleTime }

    /// Notes that a reader is at an offset, and so has finished the copies that end there.
    func noteReader(of group: RaftGroupID, reaching offset: Int64, at now: Instant) {
        for entry in entries[group] ?? [] where entry.copy.end.offset == offset { entry.neededUntil = min(entry.neededUntil, now) }
    }

    /// Whether a copy of the records just before this one is cached, which suggests a sequential reader.
    func hasPredecessor(of copy: ColdCopy, in group: RaftGroupID) -> Bool {
        entries[group]?.contains { $0.copy.end.offset == copy.start.offset } ?? false
    }

    /// The bytes that the next download may take. With n readers, each settles at a 2n-th of the cache.
    /// - Parameter running: the sizes of the running downloads.
    func share(besides running: [Int64], at now: Instant) -> Int64 {
        var free = bytesMax - running.reduce(0, +)
        var readers = Int64(running.count)
        for ofGroup in entries.values {
            for entry in ofGroup where entry.neededUntil > now {
                free -= entry.copy.size
                readers += 1
            }
        }
        // Below this size, a request costs more than its bytes.
        let least = min(64 << 10, max(512, bytesMax / 16))
        return max(least, free / (readers + 2))
    }

    /// The last known boundary at or before an offset.
    func boundary(of key: Key, before offset: Int64) -> ArchivePart.Boundary {
        boundaries[key]?.filter { $0.offset <= offset }.max { $0.position < $1.position }
            ?? ArchivePart.Boundary(offset: key.segment.baseOffset, position: 0)
    }

    /// - Returns: the evicted copies, whose files the caller removes.
    func insert(_ copy: ColdCopy, of group: RaftGroupID, at now: Instant) -> [ColdCopy] {
        var evicted: [ColdCopy] = []
        while byteCount + copy.size > bytesMax || count >= countMax, let (owner, index) = leastNeeded() {
            evicted.append(remove(at: index, of: owner))
        }
        entries[group, default: []].append(Entry(copy, neededUntil: now + Self.idleTime))
        byteCount += copy.size
        space.used += Int(copy.size)
        count += 1
        if !copy.isWhole {
            // A reader that loses its boundary scans its object once more.
            if boundaries.count >= 2 * countMax { boundaries = [:] }
            let key = Key(group: group, segment: copy.segment)
            boundaries[key] = Array((boundaries[key, default: []] + [copy.start, copy.end]).suffix(Self.boundariesPerObject))
        }
        return evicted
    }

    /// Evicts copies while another core needs space that this one has borrowed.
    /// - Returns: the evicted copies, whose files the caller removes.
    func evictBorrowed(at now: Instant) -> [ColdCopy] {
        var evicted: [ColdCopy] = []
        while space.mustYield, byteCount > bytesMax, let (owner, index) = leastNeeded() {
            // A reader could not go on without the last copy.
            if count == 1, let needed = entries[owner]?[index].neededUntil, now < needed { break }
            evicted.append(remove(at: index, of: owner))
        }
        return evicted
    }

    /// - Returns: the removed copies, whose files the caller removes.
    func removeAll(where isObsolete: (RaftGroupID, ColdCopy) -> Bool) -> [ColdCopy] {
        var removed: [ColdCopy] = []
        for (group, ofGroup) in entries.sorted(by: { $0.key < $1.key }) {
            for index in ofGroup.indices.reversed() where isObsolete(group, ofGroup[index].copy) {
                removed.append(remove(at: index, of: group))
            }
        }
        return removed
    }

    private func leastNeeded() -> (RaftGroupID, Int)? {
        var least: (until: Instant, group: RaftGroupID, index: Int)?
        for (group, ofGroup) in entries {
            for (index, entry) in ofGroup.enumerated() {
                if let least, (least.until, least.group) <= (entry.neededUntil, group) { continue }
                least = (entry.neededUntil, group, index)
            }
        }
        return least.map { ($0.group, $0.index) }
    }

    private func remove(at index: Int, of group: RaftGroupID) -> ColdCopy {
        guard let copy = entries[group]?.remove(at: index).copy else { violated("only a cached copy is removed") }
        if entries[group]?.isEmpty == true { entries[group] = nil }
        byteCount -= copy.size
        space.used -= Int(copy.size)
        count -= 1
        return copy
    }
}
