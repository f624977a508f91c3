// Made by schema-compiler from Schemas/Peers/Frames.schema. Do not edit: change the schema and run it again.

import Environment
import KafkaProtocol
import NIOCore
import Raft
import Replication

extension PeerMessage: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let frame = try PeerFrame(from: &reader, version: version)
            self = .frame(frame)
        case 1:
            let introduction = try PeerIntroduction(from: &reader, version: version)
            self = .introduction(introduction)
        case 2:
            self = .chosen
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .frame(let frame):
            writer.int8(0)
            frame.write(to: &writer, version: version)
        case .introduction(let introduction):
            writer.int8(1)
            introduction.write(to: &writer, version: version)
        case .chosen:
            writer.int8(2)
        }
    }
}

extension PeerFrame: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let lane = try PeerFrame.Lane(from: &reader, version: version)
        let messages = try [PeerFrame.Message](from: &reader, version: version)
        let snapshots = try [SnapshotMessage](from: &reader, version: version)
        let notes = try [PeerNote](from: &reader, version: version)
        self.init(lane, messages: messages, snapshots: snapshots, notes: notes)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.lane.write(to: &writer, version: version)
        self.messages.write(to: &writer, version: version)
        self.snapshots.write(to: &writer, version: version)
        self.notes.write(to: &writer, version: version)
    }
}

extension PeerFrame.Lane: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            self = .control
        case 1:
            self = .bulk
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .control:
            writer.int8(0)
        case .bulk:
            writer.int8(1)
        }
    }
}

extension PeerFrame.Message: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let group = try RaftGroupID(from: &reader, version: version)
        let message = try RaftMessage(from: &reader, version: version)
        self.init(group: group, message: message)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.group.write(to: &writer, version: version)
        self.message.write(to: &writer, version: version)
    }
}

extension PeerNote: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let leaders = try [LeaderNote](from: &reader, version: version)
            self = .leaders(leaders)
        case 1:
            let number = try UInt64(from: &reader, version: version)
            let bytes = try ByteBuffer(from: &reader, version: version)
            self = .request(number: number, bytes)
        case 2:
            let number = try UInt64(from: &reader, version: version)
            let bytes = try ByteBuffer(from: &reader, version: version)
            self = .answer(number: number, bytes)
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .leaders(let leaders):
            writer.int8(0)
            leaders.write(to: &writer, version: version)
        case .request(let number, let bytes):
            writer.int8(1)
            number.write(to: &writer, version: version)
            bytes.write(to: &writer, version: version)
        case .answer(let number, let bytes):
            writer.int8(2)
            number.write(to: &writer, version: version)
            bytes.write(to: &writer, version: version)
        }
    }
}

extension LeaderNote: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let group = try RaftGroupID(from: &reader, version: version)
        let leader = try NodeID(from: &reader, version: version)
        let term = try Term(from: &reader, version: version)
        self.init(group: group, leader: leader, term: term)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.group.write(to: &writer, version: version)
        self.leader.write(to: &writer, version: version)
        self.term.write(to: &writer, version: version)
    }
}
