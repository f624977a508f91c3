// Made by schema-compiler from Schemas/Peers/Calls/DeadLetters.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import KafkaProtocol
package import NIOCore

/// Has a partition's leader append an idempotent batch of dead letters. The response is the error that a producer would get.
package struct DeadLettersCall: PeerCall {
    package static let kind: UInt8 = 211
    package typealias Response = ErrorCode
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var partition: RaftGroupID
    package var batch: ByteBuffer

    package init(partition: RaftGroupID, batch: ByteBuffer) {
        self.partition = partition
        self.batch = batch
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let partition = try RaftGroupID(from: &reader)
        let batch = try ByteBuffer(from: &reader)
        self.init(partition: partition, batch: batch)
    }

    package func write(to writer: inout EntryWriter) {
        self.partition.write(to: &writer)
        self.batch.write(to: &writer)
    }
}

/// Asks a partition's leader whether it has a batch of dead letters, even if it has evicted the producer. Since
/// `FeatureLevel.deadLetterSearch`.
package struct DeadLetterSearchCall: PeerCall {
    package static let kind: UInt8 = 214
    package typealias Response = Result<DeadLetterFinding, ErrorCode>
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var partition: RaftGroupID
    package var producerID: Int64
    package var producerEpoch: Int16
    /// The batch is not below this offset.
    package var start: Int64

    package init(partition: RaftGroupID, producerID: Int64, producerEpoch: Int16, start: Int64) {
        self.partition = partition
        self.producerID = producerID
        self.producerEpoch = producerEpoch
        self.start = start
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let partition = try RaftGroupID(from: &reader)
        let producerID = try Int64(from: &reader)
        let producerEpoch = try Int16(from: &reader)
        let start = try Int64(from: &reader)
        self.init(partition: partition, producerID: producerID, producerEpoch: producerEpoch, start: start)
    }

    package func write(to writer: inout EntryWriter) {
        self.partition.write(to: &writer)
        self.producerID.write(to: &writer)
        self.producerEpoch.write(to: &writer)
        self.start.write(to: &writer)
    }
}

/// The result of one step of the search for a batch of dead letters.
package struct DeadLetterFinding: PeerValue, Equatable {
    package var isWritten: Bool
    /// Where the search continues; nil if it is over.
    package var next: Int64?

    package init(isWritten: Bool, next: Int64?) {
        self.isWritten = isWritten
        self.next = next
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let isWritten = try Bool(from: &reader)
        let next = try Int64?(from: &reader)
        self.init(isWritten: isWritten, next: next)
    }

    package func write(to writer: inout EntryWriter) {
        self.isWritten.write(to: &writer)
        self.next.write(to: &writer)
    }
}
