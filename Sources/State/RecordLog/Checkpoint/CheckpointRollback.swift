import Environment

/// Returns a log that is being opened to its last checkpoint. The journal replays the rest.
///
/// It truncates no segment: see the README, "Bytes that were served".
struct CheckpointRollback {
    private let log: PartitionLog

    /// - Parameters:
    ///   - log: has the segments of its manifest.
    ///   - referenced: the bytes that the journal replays from the log's own files.
    init(_ log: PartitionLog, keeping referenced: [ReferencedRange]) {
        self.log = log
        WritePlanner(log).adopt(referenced)
    }

    /// - Parameter toleratesDamage: record a missing or short file as damage instead of throwing.
    func checkSegments(toleratesDamage: Bool) throws(RecordLogError) {
        for segment in log.segments {
            do throws(RecordLogError) {
                let file = try open(segment)
                let size = try onDisk { () throws(DiskError) in try file.size() }
                if size < segment.size {
                    throw .segmentShort(file: file.path, size: size, durable: segment.size, offset: segment.baseOffset)
                }
                segment.inheritedSize = size
            } catch {
                guard toleratesDamage, error.damagedFile != nil else { throw error }
                log.noteDamage(error, in: segment)
            }
        }
    }

    /// Deletes this module's files that the manifest does not list, and that the replay will not use again.
    func removeLeftovers(_ names: [String]) throws(RecordLogError) {
        var kept: Set<String> = [SegmentFiles.manifest]
        for segment in log.segments { kept.formUnion(SegmentFiles.all(segment.id)) }
        kept.formUnion(log.pageFiles.names)
        kept.formUnion(log.reservations?.kept.map(SegmentFiles.log) ?? [])
        for name in names where SegmentFiles.isOurs(name) && !kept.contains(name) {
            try onDisk { () throws(DiskError) in try log.disk.remove(log.path(name)) }
        }
    }

    private func open(_ segment: Segment) throws(RecordLogError) -> any DiskFile {
        let path = log.path(SegmentFiles.log(segment.id))
        do throws(DiskError) {
            return try log.disk.open(path, .readWrite)
        } catch {
            if error.kind == .notFound { throw .segmentMissing(file: path, offset: segment.baseOffset) }
            throw .disk(error)
        }
    }
}
