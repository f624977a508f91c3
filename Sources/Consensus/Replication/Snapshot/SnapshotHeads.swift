import Environment
import NIOCore
import Raft

/// Caches snapshot heads (images and manifests) while other nodes fetch them, so that all parts come from the same head.
///
/// A head that is being fetched is never evicted. With more fetches than cache slots, the fetches would otherwise evict each other's heads,
/// and none would finish.
struct SnapshotHeads {
    private struct Head {
        var group: RaftGroupID
        var mark: SnapshotMark
        var bytes: ByteBuffer
        var used: Instant
        /// The last part served was not the final one, so another request is expected.
        var isBeingFetched = false
    }

    private var heads: [Head] = []
    private let countMax: Int
    private let partBytesMax: Int
    /// A head that has not been requested for this long is dropped.
    private let idleMax: Duration

    init(_ limits: SnapshotLimits) {
        countMax = max(1, limits.headsMax)
        partBytesMax = max(1, limits.pieceBytesMax)
        idleMax = limits.answerMax * Double(max(1, limits.attemptsMax))
    }

    var isEmpty: Bool { heads.isEmpty }

    /// The part of the head at `position` that starts at byte `from`. Nil if the head is not cached, or is too short.
    mutating func part(of group: RaftGroupID, at position: LogPosition, from: Int, now: Instant) -> SnapshotMessage.Answer? {
        tidy(at: now)
        return heads.firstIndex { $0.group == group && $0.mark.position == position }.flatMap { part(of: $0, from: from, now: now) }
    }

    /// The first part of a cached head at `index` or later, so that a new fetch can share it.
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

    /// Makes room for another head, by evicting the least recently used one that is not being fetched. Returns false if there is none.
    mutating func makePlace() -> Bool {
        guard heads.count >= countMax else { return true }
        let free = heads.indices.filter { !heads[$0].isBeingFetched }
        guard let oldest = free.min(by: { heads[$0].used < heads[$1].used }) else { return false }
        heads.remove(at: oldest)
        return true
    }

    /// Caches a new head. Call it only after ``makePlace()`` has returned true.
    mutating func insert(_ bytes: ByteBuffer, of group: RaftGroupID, at mark: SnapshotMark, now: Instant) {
        heads.removeAll { $0.group == group && !$0.isBeingFetched && $0.mark.index <= mark.index }
        heads.append(Head(group: group, mark: mark, bytes: bytes, used: now))
    }

    /// A member still waits for a part, so the heads of the group that are being fetched are not idle.
    mutating func keep(_ group: RaftGroupID, at now: Instant) {
        for place in heads.indices where heads[place].group == group && heads[place].isBeingFetched { heads[place].used = now }
    }

    /// Drops the heads that have been idle for `idleMax`.
    mutating func tidy(at now: Instant) { heads.removeAll { $0.used + idleMax <= now } }

    mutating func forget(_ group: RaftGroupID) { heads.removeAll { $0.group == group } }
}
