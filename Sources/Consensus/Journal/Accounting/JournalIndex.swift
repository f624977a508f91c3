import Environment
import Raft

/// Tracks which records are live and where they are. Recovery and the writer feed it every record, in order. It does no I/O.
///
/// Segments are removed strictly oldest first, so the journal is always a suffix of the full history. A superseded record therefore never
/// outlasts the record that superseded it.
struct JournalIndex: Sendable {
    /// Groups by slot. A removed group's slot is nil until it is reused. Slots avoid a hash lookup at every step for every record, which
    /// would dominate the writer's time.
    private(set) var places: [GroupPlaces?] = []
    private var slotOf: [RaftGroupID: Int] = [:]
    private var freeSlots: [Int] = []
    /// Oldest first, numbered without gaps.
    private(set) var segments: [SegmentUse] = []
    /// The total size of the live entry records, with the bytes that they refer to.
    private(set) var uncheckpointedBytes: Int64 = 0
    /// The number of live entries.
    private(set) var uncheckpointedEntries = 0
    var links = LinkUses()
    /// See ``Journal/setOffline(_:_:)``.
    var offline: Set<RaftGroupID> = []

    init() {}

    var groupCount: Int { slotOf.count }

    /// The limits, raised by what the offline groups hold. The other groups would otherwise be checkpointed without a pause.
    func excusingOffline(_ limits: JournalLimits) -> JournalLimits {
        var limits = limits
        for group in offline {
            guard let slot = slotOf[group], let held = places[slot] else { continue }
            limits.uncheckpointedBytesMax += min(held.entryBytes, .max - limits.uncheckpointedBytesMax)
            limits.totalBytesMax += min(2 * held.entryBytes, .max - limits.totalBytesMax)
            limits.uncheckpointedEntriesMax += min(held.entryCount, .max - limits.uncheckpointedEntriesMax)
        }
        return limits
    }

    // MARK: Segments

    /// Bytes of all flushes in all segments.
    var totalBytes: Int64 { segments.reduce(0) { $0 + $1.end } }

    /// Adds a new newest segment.
    mutating func begin(segment: UInt64) {
        invariant(segments.last.map { $0.number + 1 == segment } ?? true, "journal segments must be numbered without gaps")
        if let full = segments.last { segments[segments.count - 1].slots = inGroupOrder(full.slots) }
        segments.append(SegmentUse(number: segment))
    }

    /// Drops the oldest segment, which must hold no live records.
    mutating func forgetOldestSegment() {
        invariant(segments.first?.liveRecords == 0, "a journal segment that is removed must hold no live records")
        segments.removeFirst()
    }

    /// Records that the newest segment's last flush ends at `end`.
    mutating func advance(to end: Int64) { segments[segments.count - 1].end = end }

    /// The number of the oldest segment with a live record, or nil if there is none.
    var oldestLiving: UInt64? { segments.first { $0.liveRecords > 0 }?.number }

    // MARK: Records

    /// Checks an operation against those admitted before it. It must not leave a gap or overwrite released entries, or recovery would fail.
    ///
    /// - Returns: a description of the broken rule, or nil if the operation is admitted.
    mutating func admit(_ operation: JournalBatch.Operation) -> String? {
        switch operation {
        case .hardState: return nil
        case .entries(let group, let entries), .references(let group, let entries):
            guard let first = entries.first, let last = entries.last else { return nil }
            let slot = slot(group)
            let log = places[slot]?.admitted ?? (.zero, .zero)
            if first.index > log.last.next { return "Raft group \(group): entry \(first.index) leaves a gap after \(log.last)" }
            if first.index <= log.released {
                return "Raft group \(group): entry \(first.index) was already released (the journal is released through \(log.released))"
            }
            places[slot]?.admitted.last = last.index
        case .released(let group, let mark):
            let slot = slot(group)
            let log = places[slot]?.admitted ?? (.zero, .zero)
            let released = max(log.released, mark.index)
            places[slot]?.admitted = (released, max(log.last, released))
        case .restarted(let group, let mark): places[slot(group)]?.admitted = (mark.index, mark.index)
        case .removed(let group): places[slot(group)]?.admitted = (.zero, .zero)
        }
        return nil
    }

    /// Accounts for a record at `position` in the newest segment.
    mutating func note(_ content: FlushWriter.Placed.Content, of group: RaftGroupID, position: Int64, length: Int) {
        let slot = slot(group)
        guard var places = places[slot] else { return }
        // Clear the slot so that the arrays are uniquely referenced and are mutated in place.
        self.places[slot] = nil
        let segment = segments[segments.count - 1].number
        let entriesBefore = places.entryCount
        var removed = false
        switch content {
        case .hardState(let state):
            if let old = places.hardState { died(old.segment, Self.hardStateLength) }
            places.hardState = (state, segment)
            lives(Self.hardStateLength, slot, &places)
        case .entries(let first, let last, let linked):
            truncate(&places, from: first)
            let place = JournalRecordPlace(segment: segment, position: position, length: length, first: first, last: last, linked: linked)
            places.entries.append(place)
            uncheckpointedBytes += place.entryBytes
            if let linked { links.add(linked, of: group) }
            lives(length, slot, &places)
        case .released(let mark):
            // The mark never moves back. Ignore a stale one from a slow checkpoint.
            guard mark.index >= places.releasedIndex else { break }
            setReleased(&places, mark, slot)
            release(&places, through: mark.index)
        case .restarted(let mark):
            truncate(&places, from: .zero)
            setReleased(&places, mark, slot)
        case .removed:
            truncate(&places, from: .zero)
            if let old = places.hardState { died(old.segment, Self.hardStateLength) }
            if let old = places.released { died(old.segment, Self.markLength) }
            removed = true
        }
        uncheckpointedEntries = uncheckpointedEntries &+ places.entryCount &- entriesBefore
        if removed {
            slotOf[group] = nil
            freeSlots.append(slot)
        } else {
            places.admitted = (places.releasedIndex, places.lastIndex)
            self.places[slot] = places
        }
    }

    static let hardStateLength = RecordFormat.headerBytes + RecordFormat.hardStateBytes
    static let markLength = RecordFormat.headerBytes + RecordFormat.markBytes

    private mutating func slot(_ group: RaftGroupID) -> Int {
        if let slot = slotOf[group] { return slot }
        let slot = freeSlots.popLast() ?? places.count
        if slot == places.count { places.append(nil) }
        places[slot] = GroupPlaces(group: group)
        slotOf[group] = slot
        return slot
    }

    private mutating func setReleased(_ places: inout GroupPlaces, _ mark: LogPosition, _ slot: Int) {
        if let old = places.released { died(old.segment, Self.markLength) }
        places.released = (mark, segments[segments.count - 1].number)
        lives(Self.markLength, slot, &places)
    }

    /// Discards the entries at and after `first`.
    private mutating func truncate(_ places: inout GroupPlaces, from first: LogIndex) {
        while let last = places.entries.last, last.last >= first {
            if last.first < first {
                places.entries[places.entries.count - 1].last = first.previous
                return
            }
            places.entries.removeLast()
            entriesDied(last)
        }
    }

    /// Discards the entries through `index`.
    private mutating func release(_ places: inout GroupPlaces, through index: LogIndex) {
        let live = places.entries.firstIndex { $0.last > index } ?? places.entries.count
        for place in places.entries[..<live] { entriesDied(place) }
        places.entries.removeFirst(live)
        if let first = places.entries.first, first.first <= index { places.entries[0].first = index.next }
    }

    private mutating func entriesDied(_ place: JournalRecordPlace) {
        uncheckpointedBytes -= place.entryBytes
        if let linked = place.linked { links.remove(linked) }
        died(place.segment, place.length)
    }

    private mutating func lives(_ length: Int, _ slot: Int, _ places: inout GroupPlaces) {
        let newest = segments.count - 1
        segments[newest].lives(length)
        let number = segments[newest].number
        if places.listedBy != number {
            places.listedBy = number
            segments[newest].slots.append(slot)
        }
    }

    private mutating func died(_ segment: UInt64, _ length: Int) {
        // A live record's segment still exists, and segments are numbered without gaps.
        segments[Int(segment - segments[0].number)].died(length)
    }

    /// The groups whose oldest live entry, hard state or mark is in `segment`, sorted by id. Callers often need only the first few of very
    /// many groups, so the sequence is lazy.
    func living(in segment: SegmentUse) -> some Sequence<GroupPlaces> {
        let number = segment.number
        let slots = segment.liveRecords == 0 ? [] : number == segments.last?.number ? inGroupOrder(segment.slots) : segment.slots
        return slots.lazy.filter { [places] in places[$0]?.hasOldestRecord(in: number) ?? false }.compactMap { [places] in places[$0] }
    }

    /// The distinct slots that are in use, sorted by their groups. A slot that is reused later has no records in older segments, so the
    /// order stays valid for them.
    private func inGroupOrder(_ slots: [Int]) -> [Int] {
        var isSeen = [Bool](repeating: false, count: places.count)
        var found: [(group: RaftGroupID, slot: Int)] = []
        for slot in slots where !isSeen[slot] {
            isSeen[slot] = true
            if let group = places[slot]?.group { found.append((group, slot)) }
        }
        return found.sorted { $0.group < $1.group }.map(\.slot)
    }
}

/// The location of a live entry record, and the range of its entries that is still live.
struct JournalRecordPlace: Sendable, Equatable {
    var segment: UInt64
    /// The offset of the record's first byte in the segment.
    var position: Int64
    /// The size of header and body.
    var length: Int
    /// The live entries. The record may also hold released entries before them and overwritten ones after them.
    var first: LogIndex
    var last: LogIndex
    /// Nil if the record holds the payloads itself.
    var linked: LinkedRange?

    /// What a restart must read for the record.
    var entryBytes: Int64 { Int64(length) + Int64(linked?.range.count ?? 0) }
}
