/// Identifies a segment by its base offset, which is the lowest offset that its first batch can have, and by its generation. Compaction
/// replaces one or more segments with a segment of the next generation.
struct SegmentID: Hashable, Sendable {
    var baseOffset: Int64
    var generation: UInt32 = 0
}

/// The names of a partition's files.
enum SegmentFiles {
    static let manifest = "manifest"
    /// Left by a crash during ``Environment/Disk/replace(_:with:)``.
    static let manifestTemporary = manifest + ".tmp"
    static let logSuffix = ".log"
    static let indexSuffix = ".index"
    static let abortIndexSuffix = ".txnindex"
    private static let pageSuffixes = [".page", ".page.copy"]

    /// `00000000000000000042.log`, as in Kafka, so that names sort by offset. Generation 3 is `00000000000000000042.3.log`.
    static func log(_ segment: SegmentID) -> String { name(segment) + logSuffix }
    static func index(_ segment: SegmentID) -> String { name(segment) + indexSuffix }
    static func abortIndex(_ segment: SegmentID) -> String { name(segment) + abortIndexSuffix }

    /// The inverse of ``log(_:)``; nil for any other name.
    static func id(ofLog name: String) -> SegmentID? {
        let parts = name.dropLast(logSuffix.count).split(separator: ".")
        guard let base = parts.first.flatMap({ Int64($0) }), let generation = parts.count > 1 ? UInt32(parts[1]) : 0 else { return nil }
        let id = SegmentID(baseOffset: base, generation: generation)
        return log(id) == name ? id : nil
    }

    /// `manifest.8d2f0c11a07be3a4-1c9e04f2.page`, and its copy.
    static func pages(_ id: CheckpointPage.ID) -> [String] {
        pageSuffixes.map { "\(manifest).\(String(id.hash, radix: 16))-\(String(id.checksum, radix: 16))\($0)" }
    }

    /// The inverse of ``pages(_:)``; nil for any other name.
    static func id(ofPage name: String) -> CheckpointPage.ID? {
        guard name.hasPrefix(manifest) else { return nil }
        let parts = name.split { $0 == "." || $0 == "-" }
        guard parts.count > 3, let hash = UInt64(parts[1], radix: 16), let checksum = UInt32(parts[2], radix: 16) else { return nil }
        let id = CheckpointPage.ID(hash: hash, checksum: checksum)
        return pages(id).contains(name) ? id : nil
    }

    /// The files that are derived from a segment's batches.
    static func indexes(_ segment: SegmentID) -> [String] { [index(segment), abortIndex(segment)] }

    /// Every file that a segment may have.
    static func all(_ segment: SegmentID) -> [String] { [log(segment)] + indexes(segment) }

    private static func name(_ segment: SegmentID) -> String {
        let digits = String(segment.baseOffset)
        let name = String(repeating: "0", count: max(0, 20 - digits.utf8.count)) + digits
        return segment.generation == 0 ? name : "\(name).\(segment.generation)"
    }

    /// Whether this module creates files with such a name.
    static func isOurs(_ name: String) -> Bool {
        name == manifest || name == manifestTemporary
            || id(ofPage: name.hasSuffix(".tmp") ? String(name.dropLast(4)) : name) != nil
            || [logSuffix, indexSuffix, abortIndexSuffix].contains(where: name.hasSuffix)
    }
}
