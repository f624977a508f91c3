import Environment

/// Where the scrubber is in a partition's log.
package struct ScrubPlace: Sendable {
    /// The log end offset when the pass began. Without this bound, a pass over a busy partition would never finish.
    let end: Int64
    /// Everything below this offset is verified.
    var offset: Int64
    /// The segment and byte at which to continue.
    var resume: (segment: SegmentID, position: Int64)?
}

/// Verifies a piece of one segment. Created on the core by ``PartitionLog/scrubStep(at:)``, run on the thread that writes checkpoints.
package struct ScrubStep: Sendable {
    var reader: SegmentReader
    var position: Int64
    package internal(set) var place: ScrubPlace
    package private(set) var bytesRead: Int64 = 0
    /// The batches that were verified.
    package private(set) var checksums: [BatchChecksum] = []
    /// The index file was damaged, and has been removed. The next read of the segment builds a new one.
    package private(set) var hasRemovedIndex = false
    private(set) var failure: RecordLogError?

    init(reader: SegmentReader, position: Int64, place: ScrubPlace) {
        self.reader = reader
        self.position = position
        self.place = place
    }

    /// Blocks.
    package mutating func run(bytesMax: Int64) {
        do throws(RecordLogError) {
            if position == 0 { try checkIndexFile() }
            let file = try reader.openCompleteFile()
            let count = Int(min(bytesMax, reader.size - position))
            let wasCached = file.isInMemory(from: position, count: count)
            var verifier = BatchVerifier(file, of: reader, from: position, offset: position == 0 ? reader.baseOffset : place.offset)
            defer { bytesRead = verifier.position - position }
            while verifier.position < position + Int64(count), let header = try verifier.nextHeader() {
                checksums.append(BatchChecksum(header))
            }
            // The scrubber must not push the records that consumers read out of the page cache.
            if !wasCached { file.dropFromMemory(from: position, count: Int(verifier.position - position)) }
            if verifier.position < reader.size {
                place.offset = verifier.offset
                place.resume = (reader.id, verifier.position)
                return
            }
        } catch {
            failure = error
        }
        place.offset = reader.endOffset
        place.resume = nil
    }

    private mutating func checkIndexFile() throws(RecordLogError) {
        let disk = reader.disk
        let path = reader.indexPath
        guard try onDisk({ () throws(DiskError) in try disk.exists(path) }), try reader.readIndexFile() == nil else { return }
        try onDisk { () throws(DiskError) in try disk.removeIfThere(path) }
        hasRemovedIndex = true
    }
}

extension PartitionLog {
    /// The start of a pass over this log.
    package var scrubStart: ScrubPlace { ScrubPlace(end: endOffset, offset: startOffset) }

    /// - Returns: nil when the pass over this log is complete.
    package func scrubStep(at place: ScrubPlace) -> ScrubStep? {
        guard place.offset < place.end, let segment = segment(holding: place.offset) else { return nil }
        let position = place.resume.map { $0.segment == segment.id ? $0.position : 0 } ?? 0
        return ScrubStep(reader: SegmentReader(segment, of: self).reopened, position: position, place: place)
    }

    /// Records what a step found.
    /// - Returns: an error other than damage that kept the step from verifying its segment.
    package func finishScrubStep(_ step: ScrubStep) -> RecordLogError? {
        guard let segment = segment(step.reader.id) else { return nil }
        if step.hasRemovedIndex { segment.forgetIndexFile() }
        guard let failure = step.failure else { return nil }
        wake(segment)
        if segment.index == nil, let index = step.reader.index { segment.index = index }
        return noteDamage(failure) ? nil : failure
    }

    /// A check of the manifest file, to run on the thread that writes checkpoints; nil if no manifest has been written yet.
    package var manifestCheck: (@Sendable () throws(RecordLogError) -> Void)? {
        guard hasManifest else { return nil }
        return { [disk, directory] () throws(RecordLogError) in try Manifest.verify(on: disk, directory: directory) }
    }

    /// The manifest is damaged or missing. The next checkpoint writes it again, and creates the directory if that is gone too.
    package func noteManifestLost() {
        hasDirectory = false
        isDirectoryDurable = false
        suspectsPageFiles = true
    }
}
