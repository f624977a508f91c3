import Environment

/// Reads a segment from its start, for as long as the flushes are intact and consecutively numbered.
struct SegmentScan {
    /// Where and why the scan stopped.
    struct Stop {
        var position: Int64
        var reason: String
        /// The device cannot read the bytes that would tell whether a flush was synced here.
        var isUnreadable = false
    }

    /// A record of an intact flush.
    struct Found {
        var group: RaftGroupID
        var content: FlushWriter.Placed.Content
        var position: Int64
        var length: Int
    }

    let segment: UInt64
    let path: String
    let window: ReadWindow
    /// The number the next flush must have; nil at the beginning of the oldest segment.
    private(set) var nextSequence: UInt64?
    private(set) var lastHeader: FlushHeader?
    private(set) var lastFlush: Range<Int64>?

    init(segment: UInt64, path: String, window: ReadWindow, nextSequence: UInt64?) {
        self.segment = segment
        self.path = path
        self.window = window
        self.nextSequence = nextSequence
    }

    /// The header at `position`, or nil if there is no valid one.
    func header(at position: Int64) throws(JournalError) -> FlushHeader? {
        do {
            guard let bytes = try window.bytes(at: position, count: FlushHeader.bytes) else { return nil }
            return try FlushHeader(bytes, segment: segment, position: position)
        } catch let error as DiskError {
            throw JournalError(error)
        } catch FlushHeader.Fault.unknownVersion(let version) {
            throw .notUnderstood(file: path, offset: position, reason: "unknown flush version \(version)")
        } catch { return nil }
    }

    /// Whether the sealed header of this flush is at `position`, even if one of its fields is damaged.
    func hasTrace(ofFlush sequence: UInt64, at position: Int64) throws(JournalError) -> Bool {
        do {
            guard let bytes = try window.bytes(at: position, count: FlushHeader.bytes) else { return false }
            if FlushSeal.isMissing(from: bytes) { return false }
            let follows = bytes.integer(at: 40) == segment && bytes.integer(at: 48) == position
            return [bytes.integer(at: 0) == FlushHeader.magic, bytes.integer(at: 24) == sequence, follows].count { $0 } >= 2
        } catch { throw JournalError(error) }
    }

    /// Reads up to the first invalid flush, and passes the records of each intact flush to `note`.
    mutating func run(_ note: (_ found: [Found], _ end: Int64) -> Void) throws(JournalError) -> Stop {
        var position: Int64 = 0
        var found: [Found] = []
        while true {
            let header = try header(at: position)
            if try isUnreadable(at: position, count: header?.length ?? Int64(FlushHeader.bytes)),
                header == nil || nextSequence == nil || header?.sequence == nextSequence
            {
                return Stop(position: position, reason: Self.unreadable, isUnreadable: true)
            }
            guard let header else { return Stop(position: position, reason: "no flush header") }
            if let nextSequence, header.sequence != nextSequence {
                return Stop(position: position, reason: "found flush \(header.sequence), expected flush \(nextSequence)")
            }
            found.removeAll(keepingCapacity: true)
            if let fault = try read(header, at: position, into: &found) {
                return Stop(position: position, reason: fault)
            }
            let end = position + header.length
            note(found, end)
            nextSequence = header.sequence &+ 1
            lastHeader = header
            lastFlush = position..<end
            position = end
        }
    }

    static let unreadable = "the disk cannot read a block"

    /// Whether the device cannot read some of these bytes. False if the file is too short for them.
    func isUnreadable(at position: Int64, count: Int64) throws(JournalError) -> Bool {
        guard let count = Int(exactly: count) else { return false }
        do {
            return try window.bytes(at: position, count: count) != nil && window.isUnreadable(at: position, count: count)
        } catch { throw JournalError(error) }
    }

    /// Reads the records of one flush.
    /// - Returns: what is wrong with the flush, or nil if it is intact.
    private func read(_ header: FlushHeader, at position: Int64, into found: inout [Found]) throws(JournalError) -> String? {
        guard header.length <= window.size - position, let length = Int(exactly: header.length) else { return "a flush is truncated" }
        let bytes: UnsafeRawBufferPointer?
        do { bytes = try window.bytes(at: position, count: length) } catch { throw JournalError(error) }
        guard let bytes else { return "a flush is truncated" }
        var reader = FlushReader(header, bytes, segment: segment, position: position)
        do throws(JournalRecordView.Fault) {
            while let (record, position) = try reader.next() {
                found.append(Found(group: record.group, content: record.content, position: position, length: record.length))
            }
            return nil
        } catch {
            switch error {
            case .damaged(let reason): return reason
            case .notUnderstood(let reason):
                throw .notUnderstood(file: path, offset: reader.recordPosition, reason: reason)
            }
        }
    }

    /// Finds a flush at or after `position` that is newer than the expected one. Such a flush proves that the missing one was durable.
    func youngerFlush(from position: Int64) throws(JournalError) -> (header: FlushHeader, position: Int64)? {
        let alignment = FlushHeader.alignment
        var position = (position + Int64(alignment) - 1) / Int64(alignment) * Int64(alignment)
        while window.size - position >= Int64(alignment) {
            let count = Int(min(Int64(Self.searchBytes), window.size - position)) / alignment * alignment
            var candidates: [Int64] = []
            do {
                guard let bytes = try window.bytes(at: position, count: count) else { return nil }
                for offset in stride(from: 0, to: count, by: alignment) where bytes.integer(at: offset) == FlushHeader.magic {
                    candidates.append(position + Int64(offset))
                }
            } catch { throw JournalError(error) }
            for candidate in candidates {
                guard let header = try header(at: candidate) else { continue }
                if nextSequence.map({ header.sequence > $0 }) ?? (candidate > 0) { return (header, candidate) }
            }
            position += Int64(count)
        }
        return nil
    }

    private static let searchBytes = 1 << 20
}

extension JournalRecordView {
    /// The part of the record that ``JournalIndex`` needs.
    var content: FlushWriter.Placed.Content {
        switch kind {
        case .hardState: .hardState(hardState)
        case .entries, .references: .entries(first: index, last: lastIndex, linked: linked)
        case .released: .released(mark)
        case .restarted: .restarted(mark)
        case .removed: .removed
        }
    }
}
