public import Environment
public import Raft

/// The intact entries after the damage wait in the file `salvaged`, in case an unclean election needs them. It has the format of a segment.
///
/// The damaged files are not enough. They only refer to the entries that bypassed the journal, and the partitions overwrite those bytes.
extension DamagedJournal {
    private var salvagePath: String { directory + "/salvaged" }
    private static let salvageSegment: UInt64 = 0

    /// Each group's entries in order, with gaps where entries are damaged. Blocks.
    public func salvagedEntries() throws(JournalError) -> [RaftGroupID: [LogEntry]] {
        let window: ReadWindow
        do {
            guard try disk.exists(salvagePath) else { return [:] }
            window = try ReadWindow(try disk.open(salvagePath, .read))
        } catch { throw JournalError(error) }
        var scan = IntactEntryScan(durable: .max)
        try scan.read(SegmentScan(segment: Self.salvageSegment, path: salvagePath, window: window, nextSequence: nil)) { _, _ in true }
        var references = ReferenceReader(on: disk, links: FileLinks(ofJournalIn: directory, on: disk))
        do { return try scan.entries(resolvingWith: &references) } catch { throw JournalError(error) }
    }

    /// Keeps the entries from an earlier loss too, because the node has not recovered from that yet.
    func add(_ found: [RaftGroupID: [LogEntry]]) throws(JournalError) {
        guard !found.isEmpty else { return }
        let all = try salvagedEntries().merging(found) { $0.united(with: $1) }
        do { try replaceSalvagedEntries(with: all) } catch {
            guard error.kind == .noSpace else { throw JournalError(error) }
            // The headers of an entry, of its record and of its flush take less than this.
            let overhead = 256
            let mebibytes = all.values.joined().reduce(0) { $0 + $1.payload.readableBytes + overhead } >> 20 + 1
            throw .disk("\(error): keeping the intact entries of the damaged journal needs \(mebibytes) MiB of free space")
        }
    }

    /// Blocks. It is atomic, and durable when it returns.
    public func replaceSalvagedEntries(with logs: [RaftGroupID: [LogEntry]]) throws(DiskError) {
        try disk.createDirectory(directory)
        let temporary = salvagePath + ".tmp"
        let file = try disk.open(temporary, .create)
        try file.truncate(to: 0)
        var position: Int64 = 0
        var scratch: [UInt8] = []
        for (number, (group, entries)) in logs.sorted(by: { $0.key < $1.key }).enumerated() {
            var flush = FlushWriter()
            for run in entries.runs { flush.add(.entries(group, Array(run))) }
            let header = FlushHeader(
                records: 0, length: 0, sequence: UInt64(number + 1), generation: 1, durableSegment: Self.salvageSegment,
                durableEnd: position, oldestSegment: Self.salvageSegment)
            let start = position
            _ = try flush.write(header, segment: Self.salvageSegment, position: start, scratch: &scratch) { pieces throws(DiskError) in
                try file.write(at: start, pieces)
            }
            position += Int64(flush.length)
        }
        try file.sync()
        try disk.rename(temporary, to: salvagePath)
        try disk.syncPath(directory)
    }
}
