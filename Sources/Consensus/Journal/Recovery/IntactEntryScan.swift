import Environment
import NIOCore
import Raft

/// Collects the entries of every record whose checksum is valid, whatever is damaged before it. A group's entries may have gaps.
struct IntactEntryScan {
    private struct Found {
        var entry: LogEntry
        var isReference: Bool
    }

    private var logs: [RaftGroupID: [Found]] = [:]
    /// The last flush with a valid header.
    private var previous: FlushHeader?
    /// A flush that is known to have been synced.
    private let durable: UInt64

    init(durable: UInt64) { self.durable = durable }

    /// Call it for the segments in order.
    /// - Parameter isWanted: whether to use the record of a group at a position.
    mutating func read(_ segment: SegmentScan, isWanted: (RaftGroupID, Int64) -> Bool) throws(JournalError) {
        var position: Int64 = 0
        while position < segment.window.size {
            var end = segment.window.size
            var generations: [UInt64]
            if let header = try segment.header(at: position) {
                end = position + min(header.length, end - position)
                generations = [header.generation]
                previous = header
            } else {
                let next = try segment.youngerFlush(from: position)
                // Otherwise no flush was written here, or none that was acknowledged.
                guard next != nil || previous?.sequence ?? 0 < durable else { return }
                end = next?.position ?? end
                generations = [try segment.claimedGeneration(at: position), previous?.generation, next?.header.generation].compactMap { $0 }
            }
            do { try readRecords(of: segment, in: position..<end, generations: generations, isWanted) } catch { throw JournalError(error) }
            position = end
        }
    }

    /// After a damaged record, it tries each position at which the next one could begin.
    private mutating func readRecords(
        of segment: SegmentScan, in range: Range<Int64>, generations: [UInt64], _ isWanted: (RaftGroupID, Int64) -> Bool
    ) throws(DiskError) {
        guard let bytes = try segment.window.bytes(at: range.lowerBound, count: range.count) else { return }
        var offset = FlushHeader.bytes
        while offset + RecordFormat.headerBytes <= bytes.count {
            let position = range.lowerBound + Int64(offset)
            let rest = UnsafeRawBufferPointer(rebasing: bytes[offset...])
            guard let record = JournalRecordView(ifIntact: rest, generations: generations, segment: segment.segment, position: position)
            else {
                offset += RecordFormat.alignment
                continue
            }
            if isWanted(record.group, position) { note(record, in: rest) }
            offset += record.length.roundedUp(to: RecordFormat.alignment) ?? record.length
        }
    }

    private mutating func note(_ record: JournalRecordView, in bytes: UnsafeRawBufferPointer) {
        var log = logs.removeValue(forKey: record.group) ?? []
        switch record.kind {
        case .hardState: break
        case .released: log.removeFirst(log.prefix { $0.entry.index <= record.index }.count)
        case .restarted, .removed: log = []
        case .entries, .references:
            while let last = log.last, last.entry.index >= record.index { log.removeLast() }
            record.forEachEntry { view in
                let payload = ByteBuffer(bytes: UnsafeRawBufferPointer(rebasing: bytes[view.offset...].prefix(view.length)))
                let entry = LogEntry(index: view.index, term: view.term, kind: view.kind, payload: payload)
                log.append(Found(entry: entry, isReference: record.kind == .references))
            }
        }
        if !log.isEmpty { logs[record.group] = log }
    }

    /// Each group's entries in order, without those whose bytes bypassed the journal and are damaged.
    func entries(resolvingWith references: inout ReferenceReader) throws(DiskError) -> [RaftGroupID: [LogEntry]] {
        var result: [RaftGroupID: [LogEntry]] = [:]
        for (group, log) in logs.sorted(by: { $0.key < $1.key }) {
            for found in log {
                var entry = found.entry
                if found.isReference {
                    guard case .success(let payload) = try references.payload(of: entry.payload) else { continue }
                    entry.payload = payload
                }
                result[group, default: []].append(entry)
            }
        }
        return result
    }
}

extension JournalRecovery {
    /// The intact entries that ``groups()`` does not return after a loss. Call it before any file changes.
    func intactEntriesAfterDamage(durable: UInt64) throws(JournalError) -> [RaftGroupID: [LogEntry]] {
        guard let tail else { return [:] }
        let emptied = Set(groupsWithGaps.map(\.group))
        var scan = IntactEntryScan(durable: durable)
        for number in index.segments.map(\.number) + unused {
            try scan.read(segment(number, expected: nil)) { (number, $1) >= (tail.segment, tail.end) || emptied.contains($0) }
        }
        var references = ReferenceReader(on: disk, links: links)
        do { return try scan.entries(resolvingWith: &references) } catch { throw JournalError(error) }
    }
}

extension SegmentScan {
    /// The generation in a flush header that may be damaged elsewhere.
    fileprivate func claimedGeneration(at position: Int64) throws(JournalError) -> UInt64? {
        do { return try window.bytes(at: position, count: FlushHeader.bytes).map(FlushHeader.generation) } catch {
            throw JournalError(error)
        }
    }
}
