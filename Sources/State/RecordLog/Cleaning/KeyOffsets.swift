/// Maps each key to the offset of its newest record, within a memory limit.
///
/// A key is stored as a 128-bit hash that is seeded per process, so the chance of a collision is negligible. The hashes are divided among
/// open-addressing tables that grow one at a time and in small steps. A single table that doubles would need three times its size to grow.
struct KeyOffsets {
    private struct Slot {
        var first: UInt64 = 0
        var second: UInt64 = 0
        /// -1 marks a free slot.
        var offset: Int64 = -1
    }

    private struct Table {
        var slots = Array(repeating: Slot(), count: 16)
        var count = 0

        /// The slot that holds a key, or the free slot where it would be inserted.
        func place(_ first: UInt64, _ second: UInt64) -> Int {
            slots.withUnsafeBufferPointer { slots in
                var number = Int(first.multipliedFullWidth(by: UInt64(slots.count)).high)
                while slots[number].offset >= 0, slots[number].first != first || slots[number].second != second {
                    number = number + 1 == slots.count ? 0 : number + 1
                }
                return number
            }
        }

        /// - Returns: whether the key is new.
        mutating func store(_ slot: Slot) -> Bool {
            let number = place(slot.first, slot.second)
            let isNew = slots[number].offset < 0
            slots[number] = slot
            guard isNew else { return false }
            count += 1
            // A load factor of at most 3/4 keeps probe sequences short.
            if count * 4 > slots.count * 3 { grow() }
            return true
        }

        private mutating func grow() {
            let old = slots
            slots = Array(repeating: Slot(), count: old.count + old.count / 4)
            for slot in old where slot.offset >= 0 { slots[place(slot.first, slot.second)] = slot }
        }
    }

    /// A table that has just grown has 40 bytes for each key. The rest covers the blocks that growing leaves to the allocator.
    static let bytesPerKey = 50
    /// However low the limit is.
    private static let countMin = 768
    private static let tableCount = 64

    private var tables = Array(repeating: Table(), count: tableCount)
    private(set) var count = 0
    private let countMax: Int

    init(bytesMax: Int) { countMax = max(Self.countMin, bytesMax / Self.bytesPerKey) }

    var byteCount: Int { tables.reduce(0) { $0 + $1.slots.capacity * MemoryLayout<Slot>.stride } }

    /// Stores a record's offset. Records must be passed in offset order.
    /// - Returns: false if the key is new and the limit is reached.
    mutating func note(_ key: UnsafeRawBufferPointer, at offset: Int64) -> Bool {
        guard count < countMax || newest(key) != nil else { return false }
        let (table, first, second) = Self.hash(key)
        if tables[table].store(Slot(first: first, second: second, offset: offset)) { count += 1 }
        return true
    }

    /// The offset of the key's newest record, or nil if the key is not stored.
    func newest(_ key: UnsafeRawBufferPointer) -> Int64? {
        let (table, first, second) = Self.hash(key)
        let offset = tables[table].slots[tables[table].place(first, second)].offset
        return offset < 0 ? nil : offset
    }

    private static func hash(_ key: UnsafeRawBufferPointer) -> (table: Int, UInt64, UInt64) {
        var hasher = Hasher()
        hasher.combine(bytes: key)
        let first = hasher.finalize()
        hasher.combine(0 as UInt8)
        let second = hasher.finalize()
        return (second & (tableCount - 1), UInt64(bitPattern: Int64(first)), UInt64(bitPattern: Int64(second)))
    }
}
