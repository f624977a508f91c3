import Environment

/// The records that wait for a retry, as a binary heap by due time. An entry takes half the memory of one in a `TimeQueue`.
struct RetryQueue {
    private var heap: [(due: Int64, offsets: Range<Int64>)] = []
    private(set) var offsetCount: Int64 = 0

    var nextDue: Instant? { heap.first.map { Instant(nanoseconds: $0.due) } }
    var byteCount: Int { heap.count * 24 }

    var offsets: OffsetSet {
        let ascending = heap.map(\.offsets).sorted { $0.lowerBound < $1.lowerBound }
        return ascending.reduce(into: OffsetSet()) { $0.insert($1) }
    }

    mutating func add(_ offsets: Range<Int64>, due: Instant) {
        offsetCount += offsets.length
        heap.append((due.nanoseconds, offsets))
        var child = heap.count - 1
        while child > 0, heap[child].due < heap[(child - 1) / 2].due {
            heap.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    /// Forgets the records that the log no longer has.
    mutating func remove(below floor: Int64) {
        guard heap.contains(where: { $0.offsets.lowerBound < floor }) else { return }
        let entries = heap
        self = RetryQueue()
        for (due, offsets) in entries where offsets.upperBound > floor {
            add(offsets.clamped(to: floor..<Int64.max), due: Instant(nanoseconds: due))
        }
    }

    mutating func popDue(at now: Instant) -> Range<Int64>? {
        guard let first = heap.first, first.due <= now.nanoseconds else { return nil }
        offsetCount -= first.offsets.length
        heap.swapAt(0, heap.count - 1)
        heap.removeLast()
        var parent = 0
        while 2 * parent + 1 < heap.count {
            var child = 2 * parent + 1
            if child + 1 < heap.count, heap[child + 1].due < heap[child].due { child += 1 }
            guard heap[child].due < heap[parent].due else { break }
            heap.swapAt(parent, child)
            parent = child
        }
        if heap.capacity > 4 * heap.count + 1024 { heap = heap.map { $0 } }
        return first.offsets
    }
}
