import Coordination
import Environment
import NIOCore

/// How a coordinator of transactions finds out whether another node has records of one that it is not sure of.
enum OpenTransactionCoding {
    static func question(_ producer: Int64, in participant: RaftGroupID) -> ByteBuffer {
        var writer = EntryWriter(capacity: 24)
        writer.int(PeerRequestKind.openTransaction.rawValue)
        writer.int(participant.rawValue)
        writer.int(producer)
        return writer.buffer
    }

    static func asked(_ question: ByteBuffer) throws(EntryCodingError) -> (participant: RaftGroupID, producer: Int64) {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        return (RaftGroupID(try reader.int()), try reader.int())
    }

    /// - Parameter isOpen: nil: the node cannot tell.
    static func answer(_ isOpen: Bool?) -> ByteBuffer {
        var writer = EntryWriter(capacity: 4)
        writer.int(PeerRequestKind.openTransaction.rawValue)
        writer.flag(isOpen != nil)
        if let isOpen { writer.flag(isOpen) }
        return writer.buffer
    }

    static func isOpen(_ answer: ByteBuffer) throws(EntryCodingError) -> Bool? {
        var reader = EntryReader(answer)
        let kind = try reader.int(UInt8.self)
        guard kind == PeerRequestKind.openTransaction.rawValue else {
            throw EntryCodingError(description: "unexpected response kind \(kind)")
        }
        return try reader.flag() ? try reader.flag() : nil
    }
}

extension Node {
    /// Another node coordinates the transactions of a producer that may have something here.
    func tellOpenTransaction(_ question: ByteBuffer, number: UInt64, to peer: NodeID) {
        guard let (participant, producer) = understood(question, from: peer, OpenTransactionCoding.asked) else { return }
        inboxes[gateway.owner(of: participant)].post { [questions] core in
            core.gateway.transactionParticipants.hasOpenTransaction(of: producer, in: participant) { isOpen in
                questions.answer(number, of: peer, OpenTransactionCoding.answer(isOpen))
            }
        }
    }
}
