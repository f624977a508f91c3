import ClusterMetadata
import Coordination
import NIOCore

/// How nodes ask each other whether clients' addresses lead to them. The answer begins as the question does: one that begins otherwise is of a node that
/// does not know the question.
enum AddressCoding {
    static func question(_ addresses: [ClientAddress]) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(PeerRequestKind.addresses.rawValue)
        writer.list(addresses) {
            $0.text($1.endpoint.listener)
            $0.text($1.endpoint.host)
            $0.int($1.endpoint.port)
            $0.flag($1.speaksTLS)
        }
        return writer.buffer
    }

    static func addresses(_ question: ByteBuffer) throws(EntryCodingError) -> [ClientAddress] {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            ClientAddress(
                Endpoint(listener: try reader.text(), host: try reader.text(), port: try reader.int()), speaksTLS: try reader.flag())
        }
    }

    static func answer(_ troubles: [String]) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(PeerRequestKind.addresses.rawValue)
        writer.list(troubles) { $0.text($1) }
        return writer.buffer
    }

    static func troubles(_ answer: ByteBuffer) throws(EntryCodingError) -> [String] {
        var reader = EntryReader(answer)
        guard try reader.int(UInt8.self) == PeerRequestKind.addresses.rawValue else {
            throw EntryCodingError(description: "the response belongs to a different request")
        }
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.text() }
    }
}
