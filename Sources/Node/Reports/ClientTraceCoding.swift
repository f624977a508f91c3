import Coordination
import Environment
import Gateway
import NIOCore

/// How nodes ask each other for clients that lost a connection.
enum ClientTraceCoding {
    static func question(_ clients: [LostClient]) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(PeerRequestKind.clientTraces.rawValue)
        writer.list(clients) {
            $0.text($1.client.clientID)
            $0.text($1.client.address)
            $0.int($1.ago.milliseconds)
        }
        return writer.buffer
    }

    static func clients(_ question: ByteBuffer) throws(EntryCodingError) -> [LostClient] {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            let client = ClientPlace(clientID: try reader.text(), address: try reader.text())
            return LostClient(client, ago: .milliseconds(try reader.int(Int64.self)))
        }
    }

    static func answer(_ traces: [ClientTrace]) -> ByteBuffer {
        var writer = EntryWriter()
        writer.list(traces) {
            $0.flag($1.hasLostOthers)
            $0.flag($1.isBack)
        }
        return writer.buffer
    }

    /// A node of a release that does not know the question answers something else.
    static func traces(_ answer: ByteBuffer) throws(EntryCodingError) -> [ClientTrace] {
        var reader = EntryReader(answer)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            ClientTrace(hasLostOthers: try reader.flag(), isBack: try reader.flag())
        }
    }
}

extension Node {
    /// Tells another node what this one knows of its members' clients.
    func tellTraces(_ question: ByteBuffer, number: UInt64, to peer: NodeID) {
        let clients: [LostClient]
        do throws(EntryCodingError) {
            clients = try ClientTraceCoding.clients(question)
        } catch {
            return environment.log(.warning, "cannot decode a request about clients from node \(peer): \(error)")
        }
        ask({ core in core.gateway.clientTracer.traces(of: clients) }) { [questions] (traces: [[ClientTrace]]) in
            let together = clients.indices.map { position in
                ClientTrace(
                    hasLostOthers: traces.contains { $0[position].hasLostOthers }, isBack: traces.contains { $0[position].isBack })
            }
            questions.answer(number, of: peer, ClientTraceCoding.answer(together))
        }
    }
}
