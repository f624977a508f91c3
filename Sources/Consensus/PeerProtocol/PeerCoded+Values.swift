import KafkaProtocol
import NIOCore
import Raft

// Primitive types. Lengths and counts are unsigned varints of the value plus one (KIP-482). Numbers are big-endian and fixed-width,
// except that version 2 writes ids, terms and indexes as zigzag varints: they are most of a small message.

extension Int16: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { self = try reader.int16() }
    func write(to writer: inout WireWriter, version: Int16) { writer.int16(self) }
}

extension Int32: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { self = try version < 2 ? reader.int32() : reader.varint() }
    func write(to writer: inout WireWriter, version: Int16) { if version < 2 { writer.int32(self) } else { writer.varint(self) } }
}

extension Int64: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { self = try reader.int64() }
    func write(to writer: inout WireWriter, version: Int16) { writer.int64(self) }
}

extension UInt64: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self = UInt64(bitPattern: try version < 2 ? reader.int64() : reader.varlong())
    }
    func write(to writer: inout WireWriter, version: Int16) {
        if version < 2 { writer.int64(Int64(bitPattern: self)) } else { writer.varlong(Int64(bitPattern: self)) }
    }
}

/// A count or a position in memory: never negative.
extension Int: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self = Int(try reader.int64())
        if self < 0 { throw .invalidLength(self) }
    }

    func write(to writer: inout WireWriter, version: Int16) { writer.int64(Int64(self)) }
}

extension Bool: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { self = try reader.bool() }
    func write(to writer: inout WireWriter, version: Int16) { writer.bool(self) }
}

extension String: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { self = try reader.string(true) }
    func write(to writer: inout WireWriter, version: Int16) { writer.string(self, true) }
}

/// Avoids copies: read as a slice of the frame, and written as a separate buffer if it is long.
extension ByteBuffer: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { self = try reader.bytes(true) }
    func write(to writer: inout WireWriter, version: Int16) { writer.records(RecordData(self), true) }
}

extension Array: PeerCoded where Element: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let count = try reader.arrayCount(true, wireBytes: 1, memoryBytes: MemoryLayout<Element>.stride)
        self.init()
        reserveCapacity(count)
        for _ in 0..<count { append(try Element(from: &reader, version: version)) }
    }

    func write(to writer: inout WireWriter, version: Int16) {
        writer.arrayCount(count, true)
        for index in indices { self[index].write(to: &writer, version: version) }
    }
}

/// Uses the encoding of the log and of checkpoints, which has its own version.
extension Configuration: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let bytes = try reader.bytes(true)
        guard let configuration = Configuration(decoding: bytes) else { throw .invalidLength(bytes.readableBytes) }
        self = configuration
    }

    func write(to writer: inout WireWriter, version: Int16) {
        var bytes = ByteBuffer()
        encode(into: &bytes)
        writer.bytes(bytes, true)
    }
}
