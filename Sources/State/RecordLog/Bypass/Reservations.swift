import Environment

/// The ranges of a log's files in which uncommitted batches may already be stored. See the README, "Writes ahead of the commit".
final class Reservations {
    /// Where the batch of the next Raft entry will be, if no segment rolls.
    struct Next {
        var index: UInt64
        let segment: SegmentID
        var position: Int64
    }

    /// Nil when all planned entries are applied, or their positions have become unknown.
    var next: Next?
    var files: [ReservedFile] = []
    /// False if the replay may write other batches than the ``kept`` files have. The journal's links then preserve their bytes.
    var reusesKeptFiles = true
    private var latestPath: (segment: SegmentID, path: String)?

    /// The path of a segment's file. It is kept, because building it costs more than the rest of a plan.
    func path(of segment: SegmentID, in log: PartitionLog) -> String {
        if let latestPath, latestPath.segment == segment { return latestPath.path }
        let path = log.path(SegmentFiles.log(segment))
        latestPath = (segment, path)
        return path
    }

    /// A file that is not in `files` has no reservations. Changing it adds it.
    subscript(id: SegmentID) -> ReservedFile {
        get { files.first { $0.id == id } ?? ReservedFile(id) }
        _modify {
            let number = files.firstIndex { $0.id == id } ?? files.count
            if number == files.count { files.append(ReservedFile(id)) }
            yield &files[number]
        }
    }

    func contains(_ id: SegmentID) -> Bool { files.contains { $0.id == id } }

    /// Whether a new segment continues in the file that has its name.
    func reuses(_ id: SegmentID) -> Bool { reusesKeptFiles && contains(id) }

    /// The files that the log has kept for its next segments.
    var kept: [SegmentID] { files.filter { !$0.isInLog }.map(\.id) }

    /// Notes that the entries through `index` are applied.
    func noteAppended(to segment: Segment, through index: UInt64) {
        if let next, next.index <= index + 1 { self.next = nil }
        guard contains(segment.id) else { return }
        self[segment.id].forget(below: segment.size)
        self[segment.id].isInLog = true
    }
}
