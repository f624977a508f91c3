import Environment
import NIOCore
import RecordLog

/// The places for features in the stored format of a partition's image, in its order.
///
/// The format does not depend on the features of a node. A node that lacks one reads every image in which that feature's place is unused.
package enum SectionSlot: Int, CaseIterable, Sendable {
    case archive, publishing, deliveries, mirroring

    var state: ReplicatedState {
        switch self {
        case .archive: .records
        case .publishing: .publishing
        case .deliveries: .deliveries
        case .mirroring: .mirroring
        }
    }

    /// An unused place consists of this many zeros. nil if only partitions that use the place have that format.
    fileprivate func unusedBytes(at level: FeatureLevel) -> Int? {
        switch self {
        case .archive: level < .archive ? 0 : level < .compactedArchive ? 13 : 21
        case .publishing: level < .archive ? 0 : level < .publishingPositions ? 8 : 9
        case .deliveries: level < .shareGroups ? 0 : 1
        case .mirroring: level == .mirrors ? nil : level < .mirrors ? 0 : 1
        }
    }
}

/// The features' sections of one image.
struct FeatureSections: Hashable, Sendable {
    /// Indexed by slot. It stays empty, and takes no memory, while the partition uses no feature.
    private var stored: [(any FeatureSection)?] = []

    init() {}

    subscript(slot: SectionSlot) -> (any FeatureSection)? {
        get { stored.isEmpty ? nil : stored[slot.rawValue] }
        set {
            if stored.isEmpty { stored = SectionSlot.allCases.map { _ in nil } }
            stored[slot.rawValue] = newValue
        }
    }

    subscript<Section: FeatureSection>(_: Section.Type) -> Section { self[Section.slot]?.cast(to: Section.self) ?? Section() }

    var formatLevel: FeatureLevel? { stored.lazy.compactMap { $0?.formatLevel }.max() }
    var byteCount: Int { stored.reduce(0) { $0 + ($1?.byteCount ?? 0) } }
    var hasPages: Bool { stored.contains { $0?.hasPages == true } }
    var archivedOffsets: Range<Int64>? { self[.archive]?.archivedOffsets }

    func archivedObjectEnd(at offset: Int64) -> Int64? { self[.archive]?.archivedObjectEnd(at: offset) }
    func hasOffset(past logEnd: Int64) -> Bool { stored.contains { $0?.hasOffset(past: logEnd) == true } }

    mutating func update<Section: FeatureSection>(_ type: Section.Type, _ change: (inout Section) -> Void) {
        var section = self[type]
        // With a second reference, the change would copy the section's collections.
        self[Section.slot] = nil
        change(&section)
        self[Section.slot] = section
    }

    mutating func updateAll(_ change: (inout any FeatureSection) -> Void) {
        for index in stored.indices {
            guard var section = stored[index].take() else { continue }
            change(&section)
            stored[index] = section
        }
    }

    func encode(into bytes: inout CheckpointBytes, at level: FeatureLevel) {
        for slot in SectionSlot.allCases {
            if let section = self[slot] {
                section.encode(intoPages: &bytes, at: level)
            } else {
                bytes.rest.writeRepeatingByte(0, count: slot.unusedBytes(at: level) ?? 0)
            }
        }
    }

    /// nil if the bytes are invalid, or use a place for which there is no type.
    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel, as types: [any FeatureSection.Type]) {
        for slot in SectionSlot.allCases {
            if let count = slot.unusedBytes(at: level), bytes.readableBytesView.starts(with: repeatElement(0, count: count)) {
                bytes.moveReaderIndex(forwardBy: count)
                continue
            }
            guard let type = types.first(where: { $0.slot == slot }), let section = type.init(reading: &bytes, at: level) else {
                return nil
            }
            self[slot] = section
        }
    }

    private var contents: [AnyHashable] { stored.compactMap { $0?.content } }

    static func == (left: Self, right: Self) -> Bool { left.contents == right.contents }

    func hash(into hasher: inout Hasher) { hasher.combine(contents) }
}

extension FeatureSection {
    /// A share fetch reads its section many times. Comparing the types is cheaper than a dynamic cast.
    fileprivate func cast<Section: FeatureSection>(to type: Section.Type) -> Section {
        invariant(Self.self == type, "a slot must belong to one feature")
        return unsafeBitCast(self, to: type)
    }

    /// A section that has become empty again equals one that was never used.
    fileprivate var content: AnyHashable? { self == Self() ? nil : AnyHashable(self) }
}
