import Environment
import NIOCore
import Raft

/// The images and manifests that a core keeps while other nodes fetch them: all parts of one must be of the same.
///
/// One that is being fetched is not given up for another: members that fetch more of them at a time than are kept would otherwise take each other's
/// away, and none would ever get a whole one.
struct SnapshotHeads {
    private struct Head {
        var group: RaftGroupID
        var mark: SnapshotMark
        var bytes: ByteBuffer
        var used: Instant
        /// The part given out last was not the end: somebody will ask for more.
        var isBeingFetched = false
    }

    private var heads: [Head] = []
    private let countMax: Int
    private let partBytesMax: Int
    /// One that nobody asked for so long is not being fetched any more.
    private let idleMax: Duration
    private let mutant: Mutant?

    init(_ limits: SnapshotLimits, mutant: Mutant? = nil) {
        self.mutant = mutant
        countMax = max(1, limits.headsMax)
        partBytesMax = max(1, limits.pieceBytesMax)
        idleMax = limits.answerMax * Double(max(1, limits.attemptsMax))
    }

    var isEmpty: Bool { heads.isEmpty }

    /// More of the one at this mark; nil if it is not here, or not so long.
    mutating func part(of group: RaftGroupID, at position: LogPosition, from: Int, now: Instant) -> SnapshotMessage.Answer? {
        tidy(at: now)
        return heads.firstIndex { $0.group == group && $0.mark.position == position }.flatMap { part(of: $0, from: from, now: now) }
    }

    /// The first part of one that is here and stands at this index or later, for another who asks.
    mutating func firstPart(of group: RaftGroupID, atLeast index: LogIndex, now: Instant) -> SnapshotMessage.Answer? {
        tidy(at: now)
        return heads.firstIndex { $0.group == group && $0.mark.index >= index }.flatMap { part(of: $0, from: 0, now: now) }
    }

    private mutating func part(of place: Int, from: Int, now: Instant) -> SnapshotMessage.Answer? {
        let head = heads[place]
        let total = head.bytes.readableBytes
        guard from >= 0, from < total,
            let bytes = head.bytes.getSlice(at: head.bytes.readerIndex + from, length: min(partBytesMax, total - from))
        else { return nil }
        heads[place].used = now
        heads[place].isBeingFetched = from + bytes.readableBytes < total
        return .head(head.mark, from: from, total: total, bytes: bytes)
    }

    /// Whether another can be kept. At the limit the least recently used goes, of those that nobody is fetching.
    mutating func makePlace() -> Bool {
        guard heads.count >= countMax else { return true }
        let free = heads.indices.filter { !heads[$0].isBeingFetched || mutant == .fetchedHeadEvicted }
        guard let oldest = free.min(by: { heads[$0].used < heads[$1].used }) else { return false }
        heads.remove(at: oldest)
        return true
    }

    /// Keeps one that was just made, where ``makePlace()`` said yes.
    mutating func insert(_ bytes: ByteBuffer, of group: RaftGroupID, at mark: SnapshotMark, now: Instant) {
        heads.removeAll { $0.group == group && !$0.isBeingFetched && $0.mark.index <= mark.index }
        heads.append(Head(group: group, mark: mark, bytes: bytes, used: now))
    }

    /// Forgets those that nobody fetches any more.
    mutating func tidy(at now: Instant) { heads.removeAll { $0.used + idleMax <= now } }

    mutating func forget(_ group: RaftGroupID) { heads.removeAll { $0.group == group } }
}
