import Environment

/// A record's offset, and the hash of its key.
package struct KeyedOffset: Sendable {
    package var offset: Int64
    var key: UInt64

    /// Uses FNV-1a, which must never change, because ``StoredBacklogs`` has the hashes.
    package init(offset: Int64, key bytes: UnsafeRawBufferPointer) {
        self.offset = offset
        key = bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}

/// Frees the oldest unfinished record of each key, unless a worker holds another record of that key.
///
/// A key has a short *queue* of its oldest records. Its further records are *parked*: only the span of the log that has them, its
/// *backlog*, is remembered. When the queue is empty, it is filled from the log again.
struct KeyOrder {
    /// What reading keys has changed. A record that is in both is blocked.
    struct Changes {
        var freed: [Range<Int64>] = []
        var blocked = OffsetSet()
    }

    private enum Placement { case free, queued, parked }

    private struct Link {
        var key: UInt64
        var next: Int64 = -1
    }

    private struct Queue {
        var first: Int64
        var last: Int64
        var count = 1
    }

    let recordsMax: Int
    /// Unfinished records whose keys have not been read. This includes the offsets that have yet to be produced.
    private(set) var unkeyed = OffsetSet()
    private(set) var parked = OffsetSet()
    /// Backlogs and new records take turns to be read, so that neither starves the other.
    private(set) var hasJustRefilled = false
    /// The backlogs need not cover the offsets below this one.
    private(set) var logStart: Int64 = 0
    /// Where the backlogs begin whose queues are empty.
    private var refills = OffsetSet()
    private var links: [Int64: Link] = [:]
    private var queues: [UInt64: Queue] = [:]
    private var backlogs: [UInt64: Range<Int64>] = [:]
    /// The keys of records that were locked before their place was known, or before a redrive put a record ahead of them.
    private var strays: [Int64: UInt64] = [:]
    private var strayCounts: [UInt64: Int] = [:]

    init(recordsMax: Int) { self.recordsMax = recordsMax }

    /// How long a queue may grow. A key takes a fraction of what the others have left, so that few keys read the log rarely, and many keys
    /// take little memory each.
    private var depthMax: Int {
        let spare = min(16384, recordsMax / 8) - (links.count - queues.count)
        return max(4, spare / 32)
    }

    var count: Int { max(links.count, backlogs.count) }
    var firstUnkeyed: Int64? { unkeyed.first?.range.lowerBound }

    func firstRefill(from offset: Int64) -> Int64? { refills.first(from: offset)?.range.lowerBound }

    var byteCount: Int {
        let entries = links.capacity + queues.capacity + backlogs.capacity + strays.capacity + strayCounts.capacity
        return entries * 32 + unkeyed.byteCount + parked.byteCount + refills.byteCount
    }

    /// The first record of the key whose backlog spans the most offsets.
    var busiestKeyOffset: Int64? {
        let busiest = backlogs.lazy.filter { queues[$0.key] != nil }.max { ($0.value.length, $0.key) < ($1.value.length, $1.key) }
        return busiest.flatMap { queues[$0.key]?.first }
    }

    /// The records that ``finish(_:)`` must be called for.
    func offsets(below end: Int64) -> [Int64] { Set(links.keys.filter { $0 < end } + strays.keys.filter { $0 < end }).sorted() }

    /// The record that a queued record waits for; nil if it waits for none, or is not queued.
    func blocker(of offset: Int64) -> Int64? {
        guard let key = links[offset]?.key, let first = queues[key]?.first else { return nil }
        guard first == offset else { return first }
        return strayCounts[key] == nil ? nil : strays.filter { $0.value == key }.keys.min()
    }

    // MARK: - Reading keys

    mutating func addUnkeyed(_ offsets: Range<Int64>) { unkeyed.insert(offsets) }

    /// Makes the later records of each key wait for its stored backlog.
    mutating func add(_ stored: StoredBacklogs) {
        for (key, backlog) in stored.byKey {
            for run in backlog.spans.runs { extendBacklog(of: key, over: run.range) }
            requestRefill(of: key)
        }
    }

    func backlog(of key: UInt64) -> Range<Int64>? { backlogs[key] }

    /// Lets the next ``learn(_:in:isLocked:)`` queue a record of a stored backlog.
    mutating func park(_ offset: Int64) { parked.insert(offset..<offset + 1) }

    /// Places the records of a part of the log. It leaves out those that would overtake records in an earlier part.
    /// - Parameter records: all records in `offsets` that have keys, in order.
    mutating func learn(_ records: [KeyedOffset], in offsets: Range<Int64>, isLocked: (Int64) -> Bool) -> Changes {
        var changes = Changes()
        if !refills.runs(in: offsets).isEmpty { refill(from: records, in: offsets, isLocked, &changes) }
        hasJustRefilled = true
        if let first = firstUnkeyed, offsets.contains(first) {
            hasJustRefilled = false
            let runs = unkeyed.runs(in: offsets)
            unkeyed.remove(offsets)
            place(records, within: runs, isLocked, &changes)
        }
        return changes
    }

    /// Drops the records that are not queued from a part of the log that is deleted or finished.
    mutating func forget(_ offsets: Range<Int64>) {
        unkeyed.remove(offsets)
        parked.remove(offsets)
    }

    /// Moves the backlogs past deleted records.
    mutating func trim(below logStart: Int64) {
        self.logStart = max(self.logStart, logStart)
        forget(0..<logStart)
        if let first = firstRefill(from: 0), first < logStart { _ = learn([], in: 0..<logStart) { _ in false } }
    }

    /// Serves every backlog that begins in the part, so that keys with similar backlogs share their reads.
    private mutating func refill(
        from records: [KeyedOffset], in offsets: Range<Int64>, _ isLocked: (Int64) -> Bool, _ changes: inout Changes
    ) {
        let served = backlogs.filter { offsets.contains($0.value.lowerBound) }
        for (key, backlog) in served {
            backlogs[key] = backlog.upperBound > offsets.upperBound ? offsets.upperBound..<backlog.upperBound : nil
        }
        let runs = parked.runs(in: offsets)
        parked.remove(offsets)
        refills.remove(offsets)
        place(records, within: runs, isLocked, &changes)
        for key in served.keys where queues[key] == nil { requestRefill(of: key) }
    }

    private mutating func requestRefill(of key: UInt64) {
        if let start = backlogs[key]?.lowerBound { refills.insert(start..<start + 1) }
    }

    /// Offsets that have no record with a key are free.
    private mutating func place(
        _ records: [KeyedOffset], within runs: [OffsetSet.Run], _ isLocked: (Int64) -> Bool, _ changes: inout Changes
    ) {
        var rest = records[...]
        for run in runs {
            var next = run.range.lowerBound
            var freeFrom = run.range.lowerBound
            var parking = next..<next
            while let record = rest.first, record.offset < run.range.upperBound {
                rest.removeFirst()
                guard record.offset >= next else { continue }
                next = record.offset + 1
                let placement = place(record, isLocked, &changes)
                guard placement != .free else { continue }
                if freeFrom < record.offset { changes.freed.append(freeFrom..<record.offset) }
                freeFrom = next
                guard placement == .parked else { continue }
                let isAdjacent = parking.upperBound == record.offset
                if !isAdjacent { parked.insert(parking) }
                parking = (isAdjacent ? parking.lowerBound : record.offset)..<next
            }
            parked.insert(parking)
            changes.freed.append(freeFrom..<run.range.upperBound)
        }
    }

    private mutating func place(_ record: KeyedOffset, _ isLocked: (Int64) -> Bool, _ changes: inout Changes) -> Placement {
        let offset = record.offset
        let key = record.key
        if isLocked(offset) { addStray(offset, of: key, &changes) }
        var queue = queues[key]
        if let overtaken = queue, offset < overtaken.last {
            // The record was redriven. Reading the queue again puts it in order.
            parkQueue(of: key, isLocked, &changes)
            if offset > overtaken.first { requestRefill(of: key) }
            queue = nil
        }
        if queue?.count ?? 0 >= depthMax || offset >= backlogs[key]?.lowerBound ?? .max {
            extendBacklog(of: key, over: offset..<offset + 1)
            return .parked
        }
        links[offset] = Link(key: key)
        guard let queue else {
            queues[key] = Queue(first: offset, last: offset)
            return strayCounts[key] == nil ? .free : .queued
        }
        links[queue.last]?.next = offset
        queues[key] = Queue(first: queue.first, last: offset, count: queue.count + 1)
        return .queued
    }

    private mutating func extendBacklog(of key: UInt64, over offsets: Range<Int64>) {
        let old = backlogs[key] ?? offsets
        backlogs[key] = min(old.lowerBound, offsets.lowerBound)..<max(old.upperBound, offsets.upperBound)
    }

    private mutating func parkQueue(of key: UInt64, _ isLocked: (Int64) -> Bool, _ changes: inout Changes) {
        guard let queue = queues.removeValue(forKey: key) else { return }
        changes.blocked.insert(queue.first..<queue.first + 1)
        if isLocked(queue.first) { addStray(queue.first, of: key, &changes) }
        extendBacklog(of: key, over: queue.first..<queue.last + 1)
        var offset = queue.first
        while let link = links.removeValue(forKey: offset) {
            parked.insert(offset..<offset + 1)
            offset = link.next
        }
    }

    private mutating func addStray(_ offset: Int64, of key: UInt64, _ changes: inout Changes) {
        guard strays.updateValue(key, forKey: offset) == nil else { return }
        strayCounts[key, default: 0] += 1
        if let first = queues[key]?.first { changes.blocked.insert(first..<first + 1) }
    }

    // MARK: - Ending deliveries

    /// Call it for an unfinished record that has left its lock.
    /// - Returns: the record that is free now, which need not be this one.
    mutating func release(_ offset: Int64) -> Int64? {
        if let key = removeStray(offset) { return freeRecord(of: key) }
        guard let key = links[offset]?.key else { return unkeyed.contains(offset) || parked.contains(offset) ? nil : offset }
        return freeRecord(of: key) == offset ? offset : nil
    }

    /// - Returns: the record that is no longer blocked.
    mutating func finish(_ offset: Int64) -> Int64? {
        let strayKey = removeStray(offset)
        guard let link = links.removeValue(forKey: offset), var queue = queues[link.key] else {
            forget(offset..<offset + 1)
            return strayKey.flatMap { freeRecord(of: $0) }
        }
        let wasFirst = queue.first == offset
        if wasFirst {
            queue.first = link.next
        } else {
            var previous = queue.first
            while let next = links[previous]?.next, next != offset { previous = next }
            links[previous]?.next = link.next
            if queue.last == offset { queue.last = previous }
        }
        queue.count -= 1
        queues[link.key] = queue.count > 0 ? queue : nil
        if queue.count == 0 { requestRefill(of: link.key) }
        if links.capacity > 8 * count + 32768 { shrink() }
        let isFree = queue.count > 0 && (wasFirst || strayKey != nil) && strayCounts[link.key] == nil
        return isFree ? queue.first : nil
    }

    private func freeRecord(of key: UInt64) -> Int64? { strayCounts[key] == nil ? queues[key]?.first : nil }

    /// - Returns: its key, if it was a stray.
    private mutating func removeStray(_ offset: Int64) -> UInt64? {
        guard !strays.isEmpty, let key = strays.removeValue(forKey: offset) else { return nil }
        let left = strayCounts[key, default: 0] - 1
        strayCounts[key] = left > 0 ? left : nil
        if strays.isEmpty {
            strays = [:]
            strayCounts = [:]
        }
        return key
    }

    /// A dictionary never returns its memory.
    private mutating func shrink() {
        links = Dictionary(uniqueKeysWithValues: links.map { ($0.key, $0.value) })
        queues = Dictionary(uniqueKeysWithValues: queues.map { ($0.key, $0.value) })
        backlogs = Dictionary(uniqueKeysWithValues: backlogs.map { ($0.key, $0.value) })
    }

    // MARK: - Invariants

    func check(isReady: (Int64) -> Bool, isLocked: (Int64) -> Bool, _ audit: inout InvariantAudit) {
        for (offset, link) in links {
            let isFree = freeRecord(of: link.key) == offset
            audit.check(link.next < 0 || link.next > offset, "a key's queue must be in offset order")
            audit.check(offset < backlogs[link.key]?.lowerBound ?? .max, "a key's queue must end before its backlog")
            audit.check(isFree || !isReady(offset), "only the oldest record of a key that no worker holds may be ready")
            audit.check(!parked.contains(offset) && !unkeyed.contains(offset), "a queued record must not be parked or unkeyed")
            let isInTurn = queues[link.key]?.first == offset
            audit.check(isInTurn || !isLocked(offset) || strays[offset] != nil, "a record that is locked out of turn must block its key")
        }
        for (key, backlog) in backlogs {
            audit.check(queues[key] != nil || refills.contains(backlog.lowerBound), "a backlog without a queue must be read again")
        }
    }
}
