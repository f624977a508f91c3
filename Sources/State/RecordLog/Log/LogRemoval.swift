import Environment

/// Deletes the files of a log that is open.
package enum LogRemoval {
    /// Works without a free descriptor: if the directory cannot be listed, the log knows the names. Blocks.
    package static func remove(_ log: PartitionLog) throws(RecordLogError) {
        do throws(RecordLogError) {
            try PartitionLog.remove(log.disk, directory: log.directory)
        } catch {
            guard error.isShortage else { throw error }
            try onDisk { () throws(DiskError) in try removeKnownFiles(of: log) }
        }
    }

    private static func removeKnownFiles(of log: PartitionLog) throws(DiskError) {
        try log.disk.removeIfThere(log.path(SegmentFiles.manifest))
        try log.disk.syncDirectory(log.directory)
        // A failed append may have created the next segment.
        let segments = log.segments.map(\.id) + log.obsolete + (log.reservations?.kept ?? []) + [SegmentID(baseOffset: log.endOffset)]
        for name in segments.flatMap({ SegmentFiles.all($0) }) + log.pageFiles.names + [SegmentFiles.manifestTemporary] {
            try log.disk.removeIfThere(log.path(name))
        }
        try log.disk.remove(log.directory)
    }
}
