// Made by schema-compiler from Schemas/Peers/Raft.schema. Do not edit: change the schema and run it again.

import Environment
import KafkaProtocol
import NIOCore
import Raft

extension NodeID: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let rawValue = try Int32(from: &reader, version: version)
        self.init(rawValue)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.rawValue.write(to: &writer, version: version)
    }
}

extension VoterID: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let node = try NodeID(from: &reader, version: version)
        let directory = try UInt64(from: &reader, version: version)
        self.init(node: node, directory: directory)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.node.write(to: &writer, version: version)
        self.directory.write(to: &writer, version: version)
    }
}

extension RaftGroupID: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let rawValue = try UInt64(from: &reader, version: version)
        self.init(rawValue)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.rawValue.write(to: &writer, version: version)
    }
}

extension Term: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let rawValue = try UInt64(from: &reader, version: version)
        self.init(rawValue)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.rawValue.write(to: &writer, version: version)
    }
}

extension LogIndex: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let rawValue = try UInt64(from: &reader, version: version)
        self.init(rawValue)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.rawValue.write(to: &writer, version: version)
    }
}

extension LogPosition: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let index = try LogIndex(from: &reader, version: version)
        let term = try Term(from: &reader, version: version)
        self.init(index: index, term: term)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.index.write(to: &writer, version: version)
        self.term.write(to: &writer, version: version)
    }
}

extension SnapshotMark: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let index = try LogIndex(from: &reader, version: version)
        let term = try Term(from: &reader, version: version)
        let configuration = try Configuration(from: &reader, version: version)
        self.init(index: index, term: term, configuration: configuration)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.index.write(to: &writer, version: version)
        self.term.write(to: &writer, version: version)
        self.configuration.write(to: &writer, version: version)
    }
}

extension LogEntry: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let index = try LogIndex(from: &reader, version: version)
        let term = try Term(from: &reader, version: version)
        let kind = try LogEntry.Kind(from: &reader, version: version)
        let payload = try ByteBuffer(from: &reader, version: version)
        self.init(index: index, term: term, kind: kind, payload: payload)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.index.write(to: &writer, version: version)
        self.term.write(to: &writer, version: version)
        self.kind.write(to: &writer, version: version)
        self.payload.write(to: &writer, version: version)
    }
}

extension LogEntry.Kind: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            self = .empty
        case 1:
            self = .normal
        case 2:
            self = .configuration
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .empty:
            writer.int8(0)
        case .normal:
            writer.int8(1)
        case .configuration:
            writer.int8(2)
        }
    }
}

extension RaftMessage: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let from = try VoterID(from: &reader, version: version)
        let to = try VoterID(from: &reader, version: version)
        let term = try Term(from: &reader, version: version)
        let kind = try RaftMessage.Kind(from: &reader, version: version)
        self.init(from: from, to: to, term: term, kind: kind)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.from.write(to: &writer, version: version)
        self.to.write(to: &writer, version: version)
        self.term.write(to: &writer, version: version)
        self.kind.write(to: &writer, version: version)
    }
}

extension RaftMessage.Kind: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let last = try LogPosition(from: &reader, version: version)
            self = .preVote(last: last)
        case 1:
            let granted = try Bool(from: &reader, version: version)
            self = .preVoteResponse(granted: granted)
        case 2:
            let last = try LogPosition(from: &reader, version: version)
            let transfer = try Bool(from: &reader, version: version)
            self = .vote(last: last, transfer: transfer)
        case 3:
            let granted = try Bool(from: &reader, version: version)
            self = .voteResponse(granted: granted)
        case 4:
            let append = try Append(from: &reader, version: version)
            self = .append(append)
        case 5:
            let response = try AppendResponse(from: &reader, version: version)
            self = .appendResponse(response)
        case 6:
            let heartbeat = try Heartbeat(from: &reader, version: version)
            self = .heartbeat(heartbeat)
        case 7:
            let readRound = try UInt64(from: &reader, version: version)
            self = .heartbeatResponse(readRound: readRound)
        case 8:
            let mark = try SnapshotMark(from: &reader, version: version)
            self = .snapshotOffer(mark)
        case 9:
            let progress = try SnapshotProgress(from: &reader, version: version)
            self = .snapshotResponse(progress)
        case 10:
            self = .timeoutNow
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .preVote(let last):
            writer.int8(0)
            last.write(to: &writer, version: version)
        case .preVoteResponse(let granted):
            writer.int8(1)
            granted.write(to: &writer, version: version)
        case .vote(let last, let transfer):
            writer.int8(2)
            last.write(to: &writer, version: version)
            transfer.write(to: &writer, version: version)
        case .voteResponse(let granted):
            writer.int8(3)
            granted.write(to: &writer, version: version)
        case .append(let append):
            writer.int8(4)
            append.write(to: &writer, version: version)
        case .appendResponse(let response):
            writer.int8(5)
            response.write(to: &writer, version: version)
        case .heartbeat(let heartbeat):
            writer.int8(6)
            heartbeat.write(to: &writer, version: version)
        case .heartbeatResponse(let readRound):
            writer.int8(7)
            readRound.write(to: &writer, version: version)
        case .snapshotOffer(let mark):
            writer.int8(8)
            mark.write(to: &writer, version: version)
        case .snapshotResponse(let progress):
            writer.int8(9)
            progress.write(to: &writer, version: version)
        case .timeoutNow:
            writer.int8(10)
        }
    }
}

extension Append: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let previous = try LogPosition(from: &reader, version: version)
        let commit = try LogIndex(from: &reader, version: version)
        let entries = try [LogEntry](from: &reader, version: version)
        self.init(previous: previous, commit: commit, entries: entries)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.previous.write(to: &writer, version: version)
        self.commit.write(to: &writer, version: version)
        self.entries.write(to: &writer, version: version)
    }
}

extension AppendResponse: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let match = try LogIndex(from: &reader, version: version)
            self = .accepted(match: match)
        case 1:
            let previous = try LogIndex(from: &reader, version: version)
            let hint = try LogPosition(from: &reader, version: version)
            self = .rejected(previous: previous, hint: hint)
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .accepted(let match):
            writer.int8(0)
            match.write(to: &writer, version: version)
        case .rejected(let previous, let hint):
            writer.int8(1)
            previous.write(to: &writer, version: version)
            hint.write(to: &writer, version: version)
        }
    }
}

extension Heartbeat: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let commit = try LogIndex(from: &reader, version: version)
        let readRound = try UInt64(from: &reader, version: version)
        let quiesce = try Bool(from: &reader, version: version)
        self.init(commit: commit, readRound: readRound, quiesce: quiesce)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.commit.write(to: &writer, version: version)
        self.readRound.write(to: &writer, version: version)
        self.quiesce.write(to: &writer, version: version)
    }
}

extension SnapshotProgress: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            self = .fetching
        case 1:
            self = .failed
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .fetching:
            writer.int8(0)
        case .failed:
            writer.int8(1)
        }
    }
}
