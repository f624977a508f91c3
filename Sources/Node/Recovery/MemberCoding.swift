import Coordination
import Environment
import NIOCore
import Raft
import Replication

/// How nodes ask each other for the members of groups that they have.
enum MemberCoding {
    enum Question {
        case report([RaftGroupID])
        case led([RaftGroupID])
        case refound(RaftGroupID, after: Term)
    }

    static func encode(_ question: Question) -> ByteBuffer {
        var writer = EntryWriter()
        switch question {
        case .report(let groups):
            writer.int(PeerRequestKind.memberReport.rawValue)
            writer.groups(groups)
        case .led(let groups):
            writer.int(PeerRequestKind.led.rawValue)
            writer.groups(groups)
        case .refound(let group, let term):
            writer.int(PeerRequestKind.refound.rawValue)
            writer.int(group.rawValue)
            writer.int(term.rawValue)
        }
        return writer.buffer
    }

    static func question(_ bytes: ByteBuffer) throws(EntryCodingError) -> Question {
        var reader = EntryReader(bytes)
        switch PeerRequestKind(rawValue: try reader.int()) {
        case .memberReport: return .report(try reader.groups())
        case .led: return .led(try reader.groups())
        default: return .refound(RaftGroupID(try reader.int()), after: Term(try reader.int()))
        }
    }

    static func encode(_ groups: [RaftGroupID]) -> ByteBuffer {
        var writer = EntryWriter()
        writer.groups(groups)
        return writer.buffer
    }

    static func groups(_ bytes: ByteBuffer) throws(EntryCodingError) -> [RaftGroupID] {
        var reader = EntryReader(bytes)
        return try reader.groups()
    }

    static func encode(_ reports: [MemberReport]) -> ByteBuffer {
        var writer = EntryWriter()
        writer.list(reports) {
            $0.int($1.group.rawValue)
            $0.voter($1.member)
            $0.list($1.voters) { $0.voter($1) }
            $0.int($1.last.index.rawValue)
            $0.int($1.last.term.rawValue)
            $0.flag($1.isLed)
        }
        return writer.buffer
    }

    static func reports(_ bytes: ByteBuffer) throws(EntryCodingError) -> [MemberReport] {
        var reader = EntryReader(bytes)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            MemberReport(
                group: RaftGroupID(try reader.int()), member: try reader.voter(),
                voters: try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.voter() },
                last: LogPosition(index: LogIndex(try reader.int()), term: Term(try reader.int())), isLed: try reader.flag())
        }
    }
}

extension EntryWriter {
    fileprivate mutating func groups(_ groups: [RaftGroupID]) { list(groups) { $0.int($1.rawValue) } }

    fileprivate mutating func voter(_ voter: VoterID) {
        int(voter.node.rawValue)
        int(voter.directory)
    }
}

extension EntryReader {
    fileprivate mutating func groups() throws(EntryCodingError) -> [RaftGroupID] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) }
    }

    fileprivate mutating func voter() throws(EntryCodingError) -> VoterID { VoterID(node: NodeID(try int()), directory: try int()) }
}
