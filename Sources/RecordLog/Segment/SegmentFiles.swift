/// Which segment: the least offset that its first batch can have, and how often it was written anew. Cleaning makes the next generation of a segment, or one of several.
struct SegmentID: Hashable, Sendable {
    var baseOffset: Int64
    var generation: UInt32 = 0
}

/// The names of a partition's files.
enum SegmentFiles {
    static let manifest = "manifest"
    /// Left by a crash in the midst of ``Environment/Disk/replace(_:with:)``.
    static let manifestTemporary = manifest + ".tmp"
    static let logSuffix = ".log"
    static let indexSuffix = ".index"
    static let abortIndexSuffix = ".txnindex"

    /// `00000000000000000042.log`, as Kafka names them: in the order of their offsets. The third generation is `00000000000000000042.3.log`.
    static func log(_ segment: SegmentID) -> String { name(segment) + logSuffix }
    static func index(_ segment: SegmentID) -> String { name(segment) + indexSuffix }
    static func abortIndex(_ segment: SegmentID) -> String { name(segment) + abortIndexSuffix }

    /// The files that are derived from a segment's batches.
    static func indexes(_ segment: SegmentID) -> [String] { [index(segment), abortIndex(segment)] }

    /// Every file that a segment may have.
    static func all(_ segment: SegmentID) -> [String] { [log(segment)] + indexes(segment) }

    private static func name(_ segment: SegmentID) -> String {
        let digits = String(segment.baseOffset)
        let name = String(repeating: "0", count: max(0, 20 - digits.utf8.count)) + digits
        return segment.generation == 0 ? name : "\(name).\(segment.generation)"
    }

    /// Whether a name is one that this room gives.
    static func isOurs(_ name: String) -> Bool {
        name == manifest || name == manifestTemporary || [logSuffix, indexSuffix, abortIndexSuffix].contains(where: name.hasSuffix)
    }
}
