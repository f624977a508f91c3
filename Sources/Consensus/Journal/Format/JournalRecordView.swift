import Environment
import NIOCore
import Raft

/// A view of one record in a reader's buffer. Its checksum (unless waived), its kind and its inner lengths have been validated.
struct JournalRecordView {
    enum Fault: Error, Equatable {
        /// The bytes are corrupt.
        case damaged(String)
        /// The bytes are intact, but this version cannot interpret them.
        case notUnderstood(String)
    }

    /// The location of one entry within a record.
    struct EntryView {
        var index: LogIndex
        var term: Term
        var kind: LogEntry.Kind
        /// The payload's offset from the record's first byte.
        var offset: Int
        var length: Int
    }

    let kind: RecordFormat.Kind
    let group: RaftGroupID
    let index: LogIndex
    let count: Int
    /// Bytes of header and body.
    let length: Int
    /// Nil unless it is a record of references.
    private(set) var linked: LinkedRange?
    private let bytes: UnsafeRawBufferPointer

    /// Reads the record at the start of `source`. `source` starts at `position` in the segment, and ends where the flush ends.
    init(
        _ source: UnsafeRawBufferPointer, generation: UInt64, segment: UInt64, position: Int64, checksumWaived: Bool = false
    ) throws(Fault) {
        guard source.count >= RecordFormat.headerBytes else { throw .damaged("a record header is truncated") }
        let length = Int(source.integer(at: 4, as: UInt32.self))
        guard length >= RecordFormat.headerBytes, length <= source.count else {
            throw .damaged("a record has the invalid length \(length)")
        }
        bytes = UnsafeRawBufferPointer(rebasing: source[..<length])
        self.length = length
        if !checksumWaived {
            var checksum = Checksum(generation: generation, segment: segment, position: position)
            checksum.add(UnsafeRawBufferPointer(rebasing: bytes[4...]))
            guard checksum.value == source.integer(at: 0) else { throw .damaged("a record's checksum does not match") }
        }
        let kind: UInt8 = source.integer(at: 8)
        let version: UInt8 = source.integer(at: 9)
        guard let kind = RecordFormat.Kind(rawValue: kind) else { throw .notUnderstood("unknown record kind \(kind)") }
        guard version == RecordFormat.version else { throw .notUnderstood("unknown record version \(version)") }
        self.kind = kind
        group = RaftGroupID(source.integer(at: 16))
        index = LogIndex(source.integer(at: 24))
        let count = Int(source.integer(at: 12, as: UInt32.self))
        self.count = count
        let body = length - RecordFormat.headerBytes
        switch kind {
        case .hardState:
            guard body == RecordFormat.hardStateBytes else {
                throw .notUnderstood("a hard state record has the unexpected size of \(body) bytes")
            }
        case .released, .restarted:
            guard body == RecordFormat.markBytes else { throw .notUnderstood("a mark record has the unexpected size of \(body) bytes") }
        case .removed: guard body == 0 else { throw .notUnderstood("a removal record has the unexpected size of \(body) bytes") }
        case .entries, .references:
            guard count > 0, count <= body / RecordFormat.entryBytes, index > .zero,
                !index.rawValue.addingReportingOverflow(UInt64(count)).overflow
            else { throw .notUnderstood("an invalid record of \(count) entries from index \(index) in \(body) bytes") }
            var rest = body - count * RecordFormat.entryBytes
            for entry in 0..<count {
                let place = RecordFormat.headerBytes + entry * RecordFormat.entryBytes
                rest -= Int(bytes.integer(at: place + 8, as: UInt32.self))
                guard rest >= 0 else { throw .notUnderstood("the entry payloads are longer than their record") }
                let kind: UInt8 = bytes.integer(at: place + 12)
                guard LogEntry.Kind(rawValue: kind) != nil else { throw .notUnderstood("unknown entry kind \(kind)") }
            }
            guard rest == 0 else { throw .notUnderstood("the entry payloads are shorter than their record") }
            if kind == .references { linked = try linkedRange() }
        }
    }

    /// Nil unless an intact record of one of these generations begins here. `source` must have the bytes of a record header.
    init?(ifIntact source: UnsafeRawBufferPointer, generations: [UInt64], segment: UInt64, position: Int64) {
        // This spares most positions the checksum.
        guard source[9] == RecordFormat.version, RecordFormat.Kind(rawValue: source[8]) != nil else { return nil }
        for generation in generations {
            do throws(Fault) {
                self = try JournalRecordView(source, generation: generation, segment: segment, position: position)
                return
            } catch { continue }
        }
        return nil
    }

    private func linkedRange() throws(Fault) -> LinkedRange {
        var references: [EntryReference?] = []
        forEachEntry {
            references.append(EntryReference(decoding: UnsafeRawBufferPointer(rebasing: bytes[$0.offset...].prefix($0.length))))
        }
        guard zip(references, references.dropFirst()).allSatisfy({ LinkedRange(from: $0, through: $1) != nil }),
            let linked = LinkedRange(from: references[0], through: references[count - 1])
        else { throw .notUnderstood("a record has invalid references") }
        return linked
    }

    /// The last index of a record of entries.
    var lastIndex: LogIndex { LogIndex(index.rawValue &+ UInt64(count) &- 1) }

    /// The position of a mark.
    var mark: LogPosition { LogPosition(index: index, term: Term(bytes.integer(at: RecordFormat.headerBytes))) }

    var hardState: HardState {
        let at = RecordFormat.headerBytes
        let voted: UInt32 = bytes.integer(at: at + 8)
        let vote = VoterID(node: NodeID(bytes.integer(at: at + 12)), directory: bytes.integer(at: at + 16))
        return HardState(term: Term(bytes.integer(at: at)), vote: voted == 0 ? nil : vote)
    }

    /// The term of the first entry.
    var firstTerm: Term { Term(bytes.integer(at: RecordFormat.headerBytes)) }

    /// The term of the last entry.
    var lastTerm: Term {
        Term(bytes.integer(at: RecordFormat.headerBytes + (count - 1) * RecordFormat.entryBytes))
    }

    /// Calls `body` for every entry, in order.
    func forEachEntry(_ body: (EntryView) -> Void) {
        var offset = RecordFormat.headerBytes + count * RecordFormat.entryBytes
        for entry in 0..<count {
            let place = RecordFormat.headerBytes + entry * RecordFormat.entryBytes
            let length = Int(bytes.integer(at: place + 8, as: UInt32.self))
            body(
                EntryView(
                    index: LogIndex(index.rawValue &+ UInt64(entry)), term: Term(bytes.integer(at: place)),
                    kind: LogEntry.Kind(rawValue: bytes.integer(at: place + 12)) ?? .empty, offset: offset, length: length))
            offset += length
        }
    }
}
