/// A priority queue ordered by time, implemented as a binary heap. Elements with the same time come out in insertion order.
///
/// Inlinable because the element types come from other modules. Without specialization, they would be looked up at run time.
public struct TimeQueue<Element> {
    /// The heap moves only these entries. Elements stay in their slots, because moving them could cause reference counting.
    @usableFromInline
    struct Entry {
        @usableFromInline var time: Instant
        @usableFromInline var serial: UInt64
        @usableFromInline var slot: Int

        @inlinable
        init(time: Instant, serial: UInt64, slot: Int) {
            self.time = time
            self.serial = serial
            self.slot = slot
        }

        @inlinable
        func isBefore(_ other: Entry) -> Bool { (time, serial) < (other.time, other.serial) }
    }

    @usableFromInline var heap: [Entry] = []
    @usableFromInline var elements: [Element?] = []
    @usableFromInline var freeSlots: [Int] = []
    @usableFromInline var nextSerial: UInt64 = 0

    @inlinable public init() {}

    @inlinable public var count: Int { heap.count }

    /// The earliest time; nil if the queue is empty.
    @inlinable public var nextTime: Instant? { heap.first?.time }

    @inlinable
    public mutating func add(_ element: Element, at time: Instant) {
        let slot: Int
        if let free = freeSlots.popLast() {
            slot = free
            elements[slot] = element
        } else {
            slot = elements.count
            elements.append(element)
        }
        heap.append(Entry(time: time, serial: nextSerial, slot: slot))
        nextSerial += 1
        var child = heap.count - 1
        while child > 0 {
            let parent = (child - 1) / 2
            guard heap[child].isBefore(heap[parent]) else { return }
            heap.swapAt(child, parent)
            child = parent
        }
    }

    /// Removes and returns the earliest element if it is due at or before `time`.
    @inlinable
    public mutating func popFirst(through time: Instant) -> (time: Instant, element: Element)? {
        guard let first = heap.first, first.time <= time else { return nil }
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            siftDown()
        }
        guard let element = take(first.slot) else { violated("an element in the heap must exist in its slot") }
        return (first.time, element)
    }

    /// Costs as much as adding all remaining elements again.
    @inlinable
    public mutating func removeAll(where isGone: (Instant, Element) -> Bool) {
        var staying: [Entry] = []
        for entry in heap {
            guard let element = elements[entry.slot] else { violated("an element in the heap must exist in its slot") }
            if isGone(entry.time, element) { _ = take(entry.slot) } else { staying.append(entry) }
        }
        // A sorted array is a valid heap.
        heap = staying.sorted { $0.isBefore($1) }
    }

    /// Moves the element out of its slot without copying it.
    @inlinable
    mutating func take(_ slot: Int) -> Element? {
        var element: Element?
        swap(&element, &elements[slot])
        freeSlots.append(slot)
        return element
    }

    @inlinable
    mutating func siftDown() {
        var parent = 0
        while true {
            var child = 2 * parent + 1
            guard child < heap.count else { return }
            if child + 1 < heap.count, heap[child + 1].isBefore(heap[child]) { child += 1 }
            guard heap[child].isBefore(heap[parent]) else { return }
            heap.swapAt(parent, child)
            parent = child
        }
    }
}
