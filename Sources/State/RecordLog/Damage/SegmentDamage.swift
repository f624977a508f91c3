/// A part of a segment that cannot be read as it was written.
package struct SegmentDamage: Hashable, Sendable {
    let segment: SegmentID
    /// The offsets that may be affected. The range ends where the segment's index next locates a batch.
    package let offsets: Range<Int64>
    /// Names the file and the cause.
    package let cause: String
    /// Every other copy was tried, and none has these records intact.
    package internal(set) var hasNoHealthyCopy = false

    /// Damaged places remembered for one segment. At the limit the oldest is forgotten: a repair verifies the whole segment anyway.
    static let countMax = 16
}

extension RecordLogError {
    /// The file that this error shows to be damaged, if it does.
    package var damagedFile: String? {
        switch self {
        case .corrupt(let file, let position, _, _): position >= 0 ? file : nil
        case .segmentShort(let file, _, _, _), .segmentMissing(let file, _): file
        case .disk(let error): error.kind == .notFound || error.isReadFailure ? error.path : nil
        case .offsetOutOfRange, .manifestCorrupt, .manifestUnsupported, .notReplayable, .abandoned: nil
        }
    }

    /// The partition's manifest is damaged, missing or too old for the journal. Another replica's manifest can replace it.
    package var isManifestLoss: Bool {
        switch self {
        case .manifestCorrupt, .notReplayable: true
        case .disk(let error): error.isReadFailure
        default: false
        }
    }
}
