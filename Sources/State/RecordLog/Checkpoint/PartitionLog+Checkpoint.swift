import Algorithms
import Environment
package import NIOCore

extension PartitionLog {
    /// Captures the files that a checkpoint must sync, and the new manifest. Appends may continue while the job runs.
    ///
    /// - Parameters:
    ///   - applied: the last Raft entry whose effect is in the log and in `ownerState`.
    ///   - ownerState: returned by ``open(_:directory:configuration:replayableFrom:)``; at most 2 GiB, and preferably a few kB.
    /// - Precondition: no other checkpoint of this log is in progress.
    /// - Throws: only if the directory of an empty partition cannot be created, or a segment file cannot be opened or written.
    package func beginCheckpoint(applied: AppliedPosition, ownerState: ByteBuffer) throws(RecordLogError) -> CheckpointJob {
        try beginCheckpoint(applied: applied, usesPages: false) { CheckpointBytes(ownerState) }
    }

    /// Like ``beginCheckpoint(applied:ownerState:)``, but the job encodes the owner's state, so that a large one does not delay the core.
    /// - Parameter usesPages: whether to write only what has changed. Otherwise the manifest holds everything, as for a snapshot that is
    ///   being received.
    package func beginCheckpoint(
        applied: AppliedPosition, usesPages: Bool, encodeOwnerState: @escaping @Sendable () -> CheckpointBytes
    ) throws(RecordLogError) -> CheckpointJob {
        invariant(!checkpointInFlight, "only one checkpoint of a log may run at a time")
        if !hasDirectory {
            try onDisk { () throws(DiskError) in try disk.createDirectory(directory) }
            hasDirectory = true
        }
        var job = CheckpointJob(
            disk: disk, directory: directory, applied: applied, cleanedUpTo: cleanedUpTo, isFirst: !isDirectoryDurable,
            reserve: manifestReserve)
        fillSegmentPages()
        for segment in awakeSegments {
            if segment.isDirty { job.files.append(try DirtySegment(segment, of: self)) }
            job.sizes.append((segment.id, segment.size))
            // Skip a clean segment whose index is not loaded: it has an index file already, or is not being read.
            if segment.index != nil || segment.isDirty, segment.wantsIndexFile(isActive: segment === segments.last) {
                job.unindexed.append(SegmentReader(segment, of: self))
            }
        }
        WritePlanner(self).abandonPassedFiles()
        job.obsolete = obsolete
        job.pageFiles = pageFiles
        job.suspectsPageFiles = exchange(&suspectsPageFiles, with: false)
        // A restart removes the segments that the manifest does not list. Only a rename is sure to be durable before those removals.
        job.mirrorsManifest = usesPages && writeSteps.delayedBytesMax > 0 && obsolete.isEmpty
        job.mayOverwriteManifest = exchange(&hasMirroredManifest, with: false) && !job.suspectsPageFiles
        job.pageEntries = usesPages ? configuration.limits.checkpointPageEntries : nil
        job.encodeManifest = { [recent = recentManifest(applied: applied), pages = segmentPages.pages] in
            recent.content(after: pages, ownerState: encodeOwnerState())
        }
        checkpointInFlight = true
        return job
    }

    /// Records the result of a checkpoint.
    package func finishCheckpoint(_ result: CheckpointResult) {
        invariant(checkpointInFlight, "a checkpoint must begin before it finishes")
        checkpointInFlight = false
        pageFiles = result.pageFiles
        for reader in result.indexed {
            adopt(reader)
            segment(reader.id)?.indexFileCovers = reader.size
            segment(reader.id)?.mayHaveIndexFile = true
        }
        guard result.isDurable else {
            if result.failure?.kind == .notFound { noteDirectoryLost() }
            return
        }
        isDirectoryDurable = true
        hasManifest = true
        hasMirroredManifest = result.hasMirroredManifest
        checkpointed = result.applied
        durablyCleanedUpTo = result.cleanedUpTo
        for (id, size) in result.sizes { segment(id)?.durableSize = size }
        // The job removes them in order, and later ones are appended.
        obsolete.removeFirst(result.removed.count)
        settleSegments()
        evict(result.evictablePages)
    }

    /// Evicts the pages that have been decoded from ``Opened/ownerState``. Call it before the first checkpoint.
    package func evictPages(of ownerState: CheckpointBytes) {
        invariant(!checkpointInFlight, "no page may be evicted while a checkpoint runs")
        var state = ownerState
        state.keepInMemory([startOffset])
        evict(state.parts.filter { $0.evictable != nil }.map(\.page))
    }

    private func evict(_ pages: [CheckpointPage]) {
        guard !suspectsPageFiles else { return }
        for page in pages { pageFiles.evict(page, to: PageDirectory(disk: disk, path: directory)) }
    }

    /// The manifest that a checkpoint would write now, without the segments in pages and the owner's state.
    func recentManifest(applied: AppliedPosition) -> Manifest {
        Manifest(
            applied: applied, startOffset: startOffset, endOffset: endOffset, segments: recentSegments.map(Manifest.SegmentEntry.init),
            epochs: epochs, marks: marks, ownerState: [], cleanedUpTo: cleanedUpTo, hasHoles: hasHoles)
    }
}
