import Environment
package import KafkaProtocol
package import NIOCore

/// A feature's section that consists of a table whose rows accumulate. A ``TableFile`` stores the rows that have changed.
package protocol TableSection: FeatureSection {
    var rowCount: Int { get }
    func encodeChanges(since old: Self, into buffer: inout ByteBuffer)
    /// - Returns: false if the bytes are invalid.
    mutating func applyChanges(reading bytes: inout ByteBuffer) -> Bool
}

/// What turns one sorted table into another.
package struct TableChanges<Key: SortedTableKey, Row: Equatable> {
    /// The rows that are new or different.
    package private(set) var changed: [(Key, Row)] = []
    /// The runs of keys to remove. Remove them first, because a run may enclose new keys.
    package private(set) var removed: [(first: Key, last: Key)] = []

    package init(from old: some Sequence<(Key, Row)>, to new: some Sequence<(Key, Row)>) {
        var oldRows = old.makeIterator()
        var former = oldRows.next()
        var isInRun = false
        func removeRows(before end: Key?) {
            while let (key, _) = former, end.map({ key.compareKey(with: $0) < 0 }) ?? true {
                if isInRun { removed[removed.count - 1].last = key } else { removed.append((key, key)) }
                isInRun = true
                former = oldRows.next()
            }
        }
        for (key, row) in new {
            removeRows(before: key)
            let isKept = former?.0.compareKey(with: key) == 0
            if !isKept || former?.1 != row { changed.append((key, row)) }
            guard isKept else { continue }
            isInRun = false
            former = oldRows.next()
        }
        removeRows(before: nil)
    }
}

extension SortedTable {
    /// The names from `first` through `last`.
    package func names(from first: Key, through last: Key) -> [Key] {
        var names = self[first] == nil ? [] : [first]
        while let next = name(after: names.last ?? first), next.compareKey(with: last) <= 0 { names.append(next) }
        return names
    }
}

/// The parts of a partition's image that grow with the leftovers of applications: its producers, and each ``TableSection``.
struct LargeTables: Sendable {
    private var producers = ProducerTable()
    private var sections = FeatureSections()

    /// A manifest holds fewer rows itself.
    static let rowsMin = 500

    init() {}

    init(of image: PartitionImage) {
        producers = image.producers
        for slot in SectionSlot.allCases where image.features[slot] is any TableSection { sections[slot] = image.features[slot] }
    }

    var rowCount: Int { SectionSlot.allCases.reduce(producers.count) { $0 + (section(in: $1)?.rowCount ?? 0) } }

    /// Makes ``rowCount`` exact. It takes time in proportion to the producers.
    mutating func sweep() { while !producers.isSwept { producers.sweep() } }

    private func section(in slot: SectionSlot) -> (any TableSection)? { sections[slot] as? any TableSection }

    /// The image without the tables. It keeps the producers that have an open transaction, because its transactions are decoded with them.
    func removed(from image: PartitionImage) -> PartitionImage {
        var rest = image
        rest.producers = ProducerTable(producers.open)
        for slot in SectionSlot.allCases where sections[slot] != nil { rest.features[slot] = nil }
        return rest
    }

    /// Undoes ``removed(from:)``.
    func insert(into image: inout PartitionImage) {
        image.producers = producers
        for slot in SectionSlot.allCases where section(in: slot)?.rowCount ?? 0 > 0 { image.features[slot] = sections[slot] }
    }

    /// The producers' changes, and then the slot and the changes of each section that has or had rows.
    func encodeChanges(since old: LargeTables) -> ByteBuffer {
        var buffer = ByteBuffer()
        func encode<Section: TableSection>(kindOf _: Section) {
            let type = Section.self
            guard sections[type].rowCount > 0 || old.sections[type].rowCount > 0 else { return }
            buffer.writeInteger(UInt8(type.slot.rawValue))
            sections[type].encodeChanges(since: old.sections[type], into: &buffer)
        }
        producers.encodeChanges(since: old.producers, into: &buffer)
        for slot in SectionSlot.allCases {
            if let section = section(in: slot) ?? old.section(in: slot) { encode(kindOf: section) }
        }
        return buffer
    }

    /// - Returns: false if the bytes are invalid, or need a feature that is not among `types`.
    mutating func apply(_ changes: ByteBuffer, sections types: [any FeatureSection.Type]) -> Bool {
        var bytes = changes
        var isValid = producers.applyChanges(reading: &bytes)
        func apply<Section: TableSection>(_ type: Section.Type) { sections.update(type) { isValid = $0.applyChanges(reading: &bytes) } }
        while isValid, let slot = bytes.readInteger(as: UInt8.self) {
            guard let type = types.first(where: { $0.slot.rawValue == Int(slot) }) as? any TableSection.Type else { return false }
            apply(type)
        }
        return isValid
    }
}
