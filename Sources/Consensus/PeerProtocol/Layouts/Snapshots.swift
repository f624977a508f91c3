// Made by schema-compiler from Schemas/Peers/Snapshots.schema. Do not edit: change the schema and run it again.

import Environment
import KafkaProtocol
import NIOCore
import Raft
import Replication

extension SnapshotMessage: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let group = try RaftGroupID(from: &reader, version: version)
        let from = try VoterID(from: &reader, version: version)
        let to = try VoterID(from: &reader, version: version)
        let number = try UInt64(from: &reader, version: version)
        let content = try SnapshotMessage.Content(from: &reader, version: version)
        self.init(group: group, from: from, to: to, number: number, content: content)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.group.write(to: &writer, version: version)
        self.from.write(to: &writer, version: version)
        self.to.write(to: &writer, version: version)
        self.number.write(to: &writer, version: version)
        self.content.write(to: &writer, version: version)
    }
}

extension SnapshotMessage.Content: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let request = try SnapshotMessage.Request(from: &reader, version: version)
            self = .ask(request)
        case 1:
            let answer = try SnapshotMessage.Answer(from: &reader, version: version)
            self = .answer(answer)
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .ask(let request):
            writer.int8(0)
            request.write(to: &writer, version: version)
        case .answer(let answer):
            writer.int8(1)
            answer.write(to: &writer, version: version)
        }
    }
}

extension SnapshotMessage.Request: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let atLeast = try LogIndex(from: &reader, version: version)
            self = .head(atLeast: atLeast)
        case 1:
            let position = try LogPosition(from: &reader, version: version)
            let from = try Int(from: &reader, version: version)
            self = .headPart(position, from: from)
        case 2:
            let from = try Int64(from: &reader, version: version)
            let upTo = try Int64(from: &reader, version: version)
            self = .records(from: from, upTo: upTo)
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .head(let atLeast):
            writer.int8(0)
            atLeast.write(to: &writer, version: version)
        case .headPart(let position, let from):
            writer.int8(1)
            position.write(to: &writer, version: version)
            from.write(to: &writer, version: version)
        case .records(let from, let upTo):
            writer.int8(2)
            from.write(to: &writer, version: version)
            upTo.write(to: &writer, version: version)
        }
    }
}

extension SnapshotMessage.Answer: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let mark = try SnapshotMark(from: &reader, version: version)
            let from = try Int(from: &reader, version: version)
            let total = try Int(from: &reader, version: version)
            let bytes = try ByteBuffer(from: &reader, version: version)
            self = .head(mark, from: from, total: total, bytes: bytes)
        case 1:
            let from = try Int64(from: &reader, version: version)
            let bytes = try ByteBuffer(from: &reader, version: version)
            self = .records(from: from, bytes: bytes)
        case 2:
            self = .gone
        case 3:
            self = .behind
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .head(let mark, let from, let total, let bytes):
            writer.int8(0)
            mark.write(to: &writer, version: version)
            from.write(to: &writer, version: version)
            total.write(to: &writer, version: version)
            bytes.write(to: &writer, version: version)
        case .records(let from, let bytes):
            writer.int8(1)
            from.write(to: &writer, version: version)
            bytes.write(to: &writer, version: version)
        case .gone:
            writer.int8(2)
        case .behind:
            writer.int8(3)
        }
    }
}
