/// A record's offset, and the hash of its key.
package struct KeyedOffset: Sendable {
    var offset: Int64
    var key: UInt64

    /// Uses FNV-1a, which gives the same hash in every run of the simulator.
    package init(offset: Int64, key bytes: UnsafeRawBufferPointer) {
        self.offset = offset
        key = bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}

/// A queue of unfinished records for each key. Only the first record of a queue may be delivered.
struct KeyOrder {
    private struct Link {
        var key: UInt64
        var next: Int64 = -1
    }

    private var links: [Int64: Link] = [:]
    private var queues: [UInt64: (first: Int64, last: Int64)] = [:]
    /// Records that finished before their turn, for example because ordering was enabled while they were acquired.
    private var finishedEarly: Set<Int64> = []

    var count: Int { links.count }
    var byteCount: Int { (links.capacity + queues.capacity) * 32 }

    func offsets(below end: Int64) -> [Int64] { links.keys.filter { $0 < end }.sorted() }

    /// The record that is first in this one's queue; nil if this one is, or if it has no key.
    func blocker(of offset: Int64) -> Int64? {
        guard let key = links[offset]?.key, let first = queues[key]?.first, first != offset else { return nil }
        return first
    }

    /// - Returns: whether the record is first in its queue.
    mutating func append(_ record: KeyedOffset) -> Bool {
        guard finishedEarly.remove(record.offset) == nil else { return false }
        links[record.offset] = Link(key: record.key)
        let queue = queues[record.key]
        queues[record.key] = (queue?.first ?? record.offset, record.offset)
        if let queue { links[queue.last]?.next = record.offset }
        return queue == nil
    }

    /// - Returns: the record that is no longer blocked.
    mutating func finish(_ offset: Int64) -> Int64? {
        guard let link = links[offset] else { return nil }
        guard queues[link.key]?.first == offset else {
            finishedEarly.insert(offset)
            return nil
        }
        links[offset] = nil
        var next = link.next
        while finishedEarly.remove(next) != nil { next = links.removeValue(forKey: next)?.next ?? -1 }
        if next < 0 { queues[link.key] = nil } else { queues[link.key]?.first = next }
        if links.capacity > 8 * links.count + 32768 {
            // A dictionary never returns its memory.
            links = Dictionary(uniqueKeysWithValues: links.map { ($0.key, $0.value) })
            queues = Dictionary(uniqueKeysWithValues: queues.map { ($0.key, $0.value) })
        }
        return next < 0 ? nil : next
    }
}
