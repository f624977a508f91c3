package import Coordination
package import KafkaProtocol
package import NIOCore

/// A value that a request or a response can carry. The conformances of structs and enums are generated from `Schemas/Peers/Calls`.
package protocol PeerValue: Sendable {
    init(from reader: inout EntryReader) throws(EntryCodingError)
    func write(to writer: inout EntryWriter)
}

extension PeerValue {
    package func encodedValue() -> ByteBuffer {
        var writer = EntryWriter()
        write(to: &writer)
        return writer.buffer
    }

    /// Ignores any bytes after the value: a newer release may have added fields.
    package static func decodeValue(_ bytes: ByteBuffer) throws(EntryCodingError) -> Self {
        var reader = EntryReader(bytes)
        return try Self(from: &reader)
    }
}

extension PeerValue where Self: FixedWidthInteger {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self = try reader.int() }
    package func write(to writer: inout EntryWriter) { writer.int(self) }
}

extension Int16: PeerValue {}
extension Int32: PeerValue {}
extension Int64: PeerValue {}
extension UInt16: PeerValue {}
extension UInt32: PeerValue {}
extension UInt64: PeerValue {}

extension Bool: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self = try reader.flag() }
    package func write(to writer: inout EntryWriter) { writer.flag(self) }
}

extension String: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self = try reader.text() }
    package func write(to writer: inout EntryWriter) { writer.text(self) }
}

extension ByteBuffer: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self = try reader.bytes() }
    package func write(to writer: inout EntryWriter) { writer.bytes(self) }
}

extension ErrorCode: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self.init(rawValue: try reader.int(Int16.self)) }
    package func write(to writer: inout EntryWriter) { writer.int(rawValue) }
}

extension Array: PeerValue where Element: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self = try ListOf<OwnEncoding<Element>>.read(from: &reader) }
    package func write(to writer: inout EntryWriter) { ListOf<OwnEncoding<Element>>.write(self, to: &writer) }
}

/// A flag, then the value if there is one.
extension Optional: PeerValue where Wrapped: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self = try reader.flag() ? .some(Wrapped(from: &reader)) : .none
    }

    package func write(to writer: inout EntryWriter) {
        guard case .some(let value) = self else { return writer.flag(false) }
        writer.flag(true)
        value.write(to: &writer)
    }
}

/// An error code, then the value if the code is `none`.
extension Result: PeerValue where Success: PeerValue, Failure == ErrorCode {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let error = try ErrorCode(from: &reader)
        self = try error.isNone ? .success(Success(from: &reader)) : .failure(error)
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .success(let value):
            ErrorCode.none.write(to: &writer)
            value.write(to: &writer)
        case .failure(let error): error.write(to: &writer)
        }
    }
}

extension EntryReader {
    var isAtEnd: Bool { buffer.readableBytes == 0 }
}

extension EntryCodingError {
    init(unknownKind kind: UInt8, of subject: String) {
        self.init(description: "\(subject) of unknown kind \(kind): sent by a newer Martlet")
    }
}
