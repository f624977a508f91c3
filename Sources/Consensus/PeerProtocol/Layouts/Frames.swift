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
        case 2:
            self = .forwarding
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .control:
            writer.int8(0)
        case .bulk:
            writer.int8(1)
        case .forwarding:
            writer.int8(2)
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
        case 3:
            let packet = try ForwardingPacket(from: &reader, version: version)
            self = .forwarded(packet)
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
        case .forwarded(let packet):
            writer.int8(3)
            packet.write(to: &writer, version: version)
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

extension ForwardingPacket: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let isFromEntry = try Bool(from: &reader, version: version)
        let core = try Int(from: &reader, version: version)
        let link = try UInt64(from: &reader, version: version)
        let token = try UInt64(from: &reader, version: version)
        let signal = try ForwardingPacket.Signal(from: &reader, version: version)
        let acknowledged = try UInt64(from: &reader, version: version)
        let first = try UInt64(from: &reader, version: version)
        let messages = try [ForwardingMessage](from: &reader, version: version)
        self.init(
            isFromEntry: isFromEntry, core: core, link: link, token: token, signal: signal, acknowledged: acknowledged, first: first,
            messages: messages)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.isFromEntry.write(to: &writer, version: version)
        self.core.write(to: &writer, version: version)
        self.link.write(to: &writer, version: version)
        self.token.write(to: &writer, version: version)
        self.signal.write(to: &writer, version: version)
        self.acknowledged.write(to: &writer, version: version)
        self.first.write(to: &writer, version: version)
        self.messages.write(to: &writer, version: version)
    }
}

extension ForwardingPacket.Signal: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            self = .plain
        case 1:
            self = .probe
        case 2:
            self = .gap
        case 3:
            self = .reset
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .plain:
            writer.int8(0)
        case .probe:
            writer.int8(1)
        case .gap:
            writer.int8(2)
        case .reset:
            writer.int8(3)
        }
    }
}

extension ForwardingMessage: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        switch try reader.int8() {
        case 0:
            let channel = try UInt64(from: &reader, version: version)
            let client = try ForwardedClient(from: &reader, version: version)
            self = .open(channel: channel, client)
        case 1:
            let channel = try UInt64(from: &reader, version: version)
            let bytes = try ByteBuffer(from: &reader, version: version)
            self = .data(channel: channel, bytes)
        case 2:
            let channel = try UInt64(from: &reader, version: version)
            let isByClient = try Bool(from: &reader, version: version)
            let hasFetched = try Bool(from: &reader, version: version)
            self = .close(channel: channel, isByClient: isByClient, hasFetched: hasFetched)
        case let number: throw .invalidMarker(number)
        }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        switch self {
        case .open(let channel, let client):
            writer.int8(0)
            channel.write(to: &writer, version: version)
            client.write(to: &writer, version: version)
        case .data(let channel, let bytes):
            writer.int8(1)
            channel.write(to: &writer, version: version)
            bytes.write(to: &writer, version: version)
        case .close(let channel, let isByClient, let hasFetched):
            writer.int8(2)
            channel.write(to: &writer, version: version)
            isByClient.write(to: &writer, version: version)
            hasFetched.write(to: &writer, version: version)
        }
    }
}

extension ForwardedClient: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let remote = try String(from: &reader, version: version)
        let listener = try String(from: &reader, version: version)
        let principalType = try String(from: &reader, version: version)
        let principalName = try String(from: &reader, version: version)
        let softwareName = try String(from: &reader, version: version)
        let softwareVersion = try String(from: &reader, version: version)
        self.init(
            remote: remote, listener: listener, principalType: principalType, principalName: principalName, softwareName: softwareName,
            softwareVersion: softwareVersion)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.remote.write(to: &writer, version: version)
        self.listener.write(to: &writer, version: version)
        self.principalType.write(to: &writer, version: version)
        self.principalName.write(to: &writer, version: version)
        self.softwareName.write(to: &writer, version: version)
        self.softwareVersion.write(to: &writer, version: version)
    }
}
