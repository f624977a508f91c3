import Coordination
import Environment
import NIOCore
import Raft
import Storage

/// The peer messages with which a replica repairs its files.
enum RepairCoding {
    private enum Kind: UInt8 { case records, manifest, noHealthyCopy, unavailable }

    static func encode(_ request: RepairRequest, of group: RaftGroupID) -> ByteBuffer {
        var writer = EntryWriter(capacity: 48)
        writer.int(PeerRequestKind.repair.rawValue)
        writer.int(group.rawValue)
        switch request {
        case .records(let offsets, let cleanedUpTo, let bytesMax):
            writer.int(Kind.records.rawValue)
            for offset in [offsets.lowerBound, offsets.upperBound, cleanedUpTo] { writer.int(offset) }
            writer.int(UInt32(clamping: bytesMax))
        case .manifest(let position):
            writer.int(Kind.manifest.rawValue)
            writer.int(position.index.rawValue)
            writer.int(position.term.rawValue)
        }
        return writer.buffer
    }

    static func request(_ bytes: ByteBuffer) throws(EntryCodingError) -> (group: RaftGroupID, request: RepairRequest) {
        var reader = try reader(of: bytes)
        let group = RaftGroupID(try reader.int())
        switch Kind(rawValue: try reader.int()) {
        case .records:
            let (first, end, cleanedUpTo): (Int64, Int64, Int64) = (try reader.int(), try reader.int(), try reader.int())
            guard first >= 0, first < end else { throw EntryCodingError(description: "invalid range of offsets: \(first) to \(end)") }
            return (group, .records(first..<end, cleanedUpTo: cleanedUpTo, bytesMax: min(Int(try reader.int(UInt32.self)), 1 << 20)))
        case .manifest: return (group, .manifest(including: LogPosition(index: LogIndex(try reader.int()), term: Term(try reader.int()))))
        default: throw EntryCodingError(description: "unknown kind of repair request")
        }
    }

    static func encode(_ response: RepairResponse) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(PeerRequestKind.repair.rawValue)
        switch response {
        case .records(let batches, let end):
            writer.int(Kind.records.rawValue)
            writer.int(end)
            writer.bytes(batches)
        case .manifest(let manifest):
            writer.int(Kind.manifest.rawValue)
            writer.bytes(manifest)
        case .noHealthyCopy: writer.int(Kind.noHealthyCopy.rawValue)
        case .unavailable: writer.int(Kind.unavailable.rawValue)
        }
        return writer.buffer
    }

    static func response(_ bytes: ByteBuffer) throws(EntryCodingError) -> RepairResponse {
        var reader = try reader(of: bytes)
        switch Kind(rawValue: try reader.int()) {
        case .records:
            let end = try reader.int(Int64.self)
            return .records(try reader.bytes(), end: end)
        case .manifest: return .manifest(try reader.bytes())
        case .noHealthyCopy: return .noHealthyCopy
        case .unavailable: return .unavailable
        case nil: throw EntryCodingError(description: "unknown kind of repair response")
        }
    }

    private static func reader(of bytes: ByteBuffer) throws(EntryCodingError) -> EntryReader {
        var reader = EntryReader(bytes)
        let kind = try reader.int(UInt8.self)
        guard kind == PeerRequestKind.repair.rawValue else { throw EntryCodingError(description: "unexpected message kind \(kind)") }
        return reader
    }
}
