/// Maps each key to the offset of its newest record. It is an open-addressing hash table with a memory limit.
///
/// A key is stored as a 128-bit hash that is seeded per process, so the chance of a collision is negligible.
struct KeyOffsets {
    private struct Slot {
        var first: UInt64 = 0
        var second: UInt64 = 0
        /// -1 marks a free slot.
        var offset: Int64 = -1
    }

    private var slots: [Slot]
    private(set) var count = 0
    private let bytesMax: Int

    private static let slotsMin = 1024

    /// - Parameter bytesMax: the memory limit. It covers both the old and the new array while the table grows.
    init(bytesMax: Int) {
        self.bytesMax = bytesMax
        slots = Array(repeating: Slot(), count: Self.slotsMin)
    }

    /// Stores a record's offset. Records must be passed in offset order.
    /// - Returns: false if the key is new and the table is full.
    mutating func note(_ key: UnsafeRawBufferPointer, at offset: Int64) -> Bool {
        // A load factor of at most 3/4 keeps probe sequences short.
        if count >= slots.count / 4 * 3, !grow() { return replace(key, offset) }
        let (first, second) = Self.hash(key)
        let number = place(first, second)
        if slots[number].offset < 0 { count += 1 }
        slots[number] = Slot(first: first, second: second, offset: offset)
        return true
    }

    /// The offset of the key's newest record, or nil if the key is not in the table.
    func newest(_ key: UnsafeRawBufferPointer) -> Int64? {
        let (first, second) = Self.hash(key)
        let offset = slots[place(first, second)].offset
        return offset < 0 ? nil : offset
    }

    /// Updates an existing key, which is possible even in a full table.
    private mutating func replace(_ key: UnsafeRawBufferPointer, _ offset: Int64) -> Bool {
        let (first, second) = Self.hash(key)
        let number = place(first, second)
        guard slots[number].offset >= 0 else { return false }
        slots[number].offset = offset
        return true
    }

    /// The slot that holds a key, or the free slot where it would be inserted.
    private func place(_ first: UInt64, _ second: UInt64) -> Int {
        let mask = slots.count - 1
        return slots.withUnsafeBufferPointer { slots in
            var number = Int(truncatingIfNeeded: first) & mask
            while slots[number].offset >= 0, slots[number].first != first || slots[number].second != second { number = (number + 1) & mask }
            return number
        }
    }

    private mutating func grow() -> Bool {
        guard slots.count * 3 * MemoryLayout<Slot>.stride <= bytesMax else { return false }
        let old = slots
        slots = Array(repeating: Slot(), count: old.count * 2)
        for slot in old where slot.offset >= 0 { slots[place(slot.first, slot.second)] = slot }
        return true
    }

    private static func hash(_ key: UnsafeRawBufferPointer) -> (UInt64, UInt64) {
        var first = Hasher()
        first.combine(bytes: key)
        var second = first
        second.combine(0 as UInt8)
        return (UInt64(bitPattern: Int64(first.finalize())), UInt64(bitPattern: Int64(second.finalize())))
    }
}
