import Coordination
import Environment
import Gateway
import KafkaProtocol
import NIOCore
import TransactionCoordinator

/// How a node has what it leads take part in a transaction that another one coordinates.
enum TransactionJoinCoding {
    static func question(_ join: TransactionJoin) -> ByteBuffer {
        var writer = EntryWriter(capacity: 64)
        writer.int(PeerRequestKind.joinTransaction.rawValue)
        writer.text(join.name)
        writer.int(join.producer.id)
        writer.int(join.producer.epoch)
        writer.list(join.participants) { $0.int($1.rawValue) }
        writer.flag(join.adds)
        return writer.buffer
    }

    static func join(_ question: ByteBuffer) throws(EntryCodingError) -> TransactionJoin {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        let name = try reader.text()
        let producer = ProducerIdentity(id: try reader.int(), epoch: try reader.int())
        let participants = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) }
        return TransactionJoin(name, producer, participants, adds: try reader.flag())
    }

    /// - Parameter number: nil: the transaction is not coordinated here.
    static func answer(_ number: TransactionNumber?) -> ByteBuffer {
        var writer = EntryWriter(capacity: 16)
        writer.int(PeerRequestKind.joinTransaction.rawValue)
        writer.flag(number != nil)
        switch number {
        case nil: break
        case .success(let number):
            writer.int(ErrorCode.none.rawValue)
            writer.int(number)
        case .failure(let error): writer.int(error.rawValue)
        }
        return writer.buffer
    }

    static func number(_ answer: ByteBuffer) throws(EntryCodingError) -> TransactionNumber? {
        var reader = EntryReader(answer)
        let kind = try reader.int(UInt8.self)
        guard kind == PeerRequestKind.joinTransaction.rawValue else {
            throw EntryCodingError(description: "unexpected response kind \(kind)")
        }
        guard try reader.flag() else { return nil }
        let error = ErrorCode(rawValue: try reader.int(Int16.self))
        return error.isNone ? .success(try reader.int()) : .failure(error)
    }
}

extension Node {
    /// Another node leads what takes part in a transaction that is coordinated here.
    func take(join question: ByteBuffer, number: UInt64, from peer: NodeID) {
        guard let join = understood(question, from: peer, TransactionJoinCoding.join) else { return }
        inboxes[home].post { [questions] core in
            core.gateway.transactionJoiner.enterLocally(join) { questions.answer(number, of: peer, TransactionJoinCoding.answer($0)) }
        }
    }
}
