// Made by schema-compiler from Schemas/Peers/Calls/Transactions.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import KafkaProtocol
package import Storage
package import TransactionCoordinator

/// Has the leader of a participant write a transaction marker. The response is whether the marker was written.
package struct WriteMarkerCall: PeerCall {
    package static let kind: UInt8 = 137
    package typealias Response = Bool
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var participant: RaftGroupID
    package var marker: TransactionEnd

    package init(participant: RaftGroupID, marker: TransactionEnd) {
        self.participant = participant
        self.marker = marker
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let participant = try RaftGroupID(from: &reader)
        let marker = try TransactionEnd(from: &reader)
        self.init(participant: participant, marker: marker)
    }

    package func write(to writer: inout EntryWriter) {
        self.participant.write(to: &writer)
        self.marker.write(to: &writer)
    }
}

/// Has a node write a transaction's markers in several participants that it leads. The response lists those whose marker was written. Since
/// `FeatureLevel.combinedMarkers`.
package struct WriteMarkersCall: PeerCall {
    package static let kind: UInt8 = 148
    package typealias Response = [RaftGroupID]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var participants: [RaftGroupID]
    package var marker: TransactionEnd

    package init(participants: [RaftGroupID], marker: TransactionEnd) {
        self.participants = participants
        self.marker = marker
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let participants = try [RaftGroupID](from: &reader)
        let marker = try TransactionEnd(from: &reader)
        self.init(participants: participants, marker: marker)
    }

    package func write(to writer: inout EntryWriter) {
        self.participants.write(to: &writer)
        self.marker.write(to: &writer)
    }
}

extension TransactionEnd: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let producerID = try Int64(from: &reader)
        let producerEpoch = try Int16(from: &reader)
        let commits = try Bool(from: &reader)
        let serial = try UInt64(from: &reader)
        let coordinatorEpoch = try Int32(from: &reader)
        let raisesEpoch = try reader.isAtEnd ? false : Bool(from: &reader)
        self.init(
            producerID: producerID, producerEpoch: producerEpoch, commits: commits, serial: serial, coordinatorEpoch: coordinatorEpoch,
            raisesEpoch: raisesEpoch)
    }

    package func write(to writer: inout EntryWriter) {
        self.producerID.write(to: &writer)
        self.producerEpoch.write(to: &writer)
        self.commits.write(to: &writer)
        self.serial.write(to: &writer)
        self.coordinatorEpoch.write(to: &writer)
        if self.raisesEpoch != false { self.raisesEpoch.write(to: &writer) }
    }
}

/// Has a coordinator add participants to a transaction, or verify that it has them. The response is the transaction's number or an error;
/// it is nil if the node is not the coordinator.
package struct JoinTransactionCall: PeerCall {
    package static let kind: UInt8 = 138
    package typealias Response = Result<UInt64, ErrorCode>?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var transactionalID: String
    package var producer: ProducerIdentity
    package var participants: [RaftGroupID]
    /// Whether to add the participants (KIP-890). Otherwise the client has added them.
    package var adds: Bool

    package init(transactionalID: String, producer: ProducerIdentity, participants: [RaftGroupID], adds: Bool) {
        self.transactionalID = transactionalID
        self.producer = producer
        self.participants = participants
        self.adds = adds
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let transactionalID = try String(from: &reader)
        let producer = try ProducerIdentity(from: &reader)
        let participants = try [RaftGroupID](from: &reader)
        let adds = try Bool(from: &reader)
        self.init(transactionalID: transactionalID, producer: producer, participants: participants, adds: adds)
    }

    package func write(to writer: inout EntryWriter) {
        self.transactionalID.write(to: &writer)
        self.producer.write(to: &writer)
        self.participants.write(to: &writer)
        self.adds.write(to: &writer)
    }
}

extension ProducerIdentity: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let id = try Int64(from: &reader)
        let epoch = try Int16(from: &reader)
        self.init(id: id, epoch: epoch)
    }

    package func write(to writer: inout EntryWriter) {
        self.id.write(to: &writer)
        self.epoch.write(to: &writer)
    }
}

/// Requests whether a participant has an open transaction of a producer. The response is nil if the node cannot tell.
package struct OpenTransactionCall: PeerCall {
    package static let kind: UInt8 = 139
    package typealias Response = Bool?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var participant: RaftGroupID
    package var producerID: Int64

    package init(participant: RaftGroupID, producerID: Int64) {
        self.participant = participant
        self.producerID = producerID
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let participant = try RaftGroupID(from: &reader)
        let producerID = try Int64(from: &reader)
        self.init(participant: participant, producerID: producerID)
    }

    package func write(to writer: inout EntryWriter) {
        self.participant.write(to: &writer)
        self.producerID.write(to: &writer)
    }
}

/// Requests the participants that a transaction coordinator shard may still send a marker to. The response omits the producers that have
/// none and are unknown or fenced by a recovery. It is nil if the node does not lead the shard.
package struct PendingParticipantsCall: PeerCall {
    package static let kind: UInt8 = 141
    package typealias Response = [PendingParticipants]?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var shard: RaftGroupID
    package var producerIDs: [Int64]

    package init(shard: RaftGroupID, producerIDs: [Int64]) {
        self.shard = shard
        self.producerIDs = producerIDs
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let producerIDs = try [Int64](from: &reader)
        self.init(shard: shard, producerIDs: producerIDs)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.producerIDs.write(to: &writer)
    }
}

extension PendingParticipants: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let producerID = try Int64(from: &reader)
        let epochMin = try Int16(from: &reader)
        let numberMin = try UInt64(from: &reader)
        let participants = try [RaftGroupID](from: &reader)
        self.init(producerID: producerID, epochMin: epochMin, numberMin: numberMin, participants: participants)
    }

    package func write(to writer: inout EntryWriter) {
        self.producerID.write(to: &writer)
        self.epochMin.write(to: &writer)
        self.numberMin.write(to: &writer)
        self.participants.write(to: &writer)
    }
}

/// Has a transaction coordinator shard abort the open transactions with one of these participants, which an unclean election recovers. The
/// response is false if the node does not lead the shard.
package struct AbortTransactionsCall: PeerCall {
    package static let kind: UInt8 = 146
    package typealias Response = Bool
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var shard: RaftGroupID
    package var participants: [RaftGroupID]

    package init(shard: RaftGroupID, participants: [RaftGroupID]) {
        self.shard = shard
        self.participants = participants
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let participants = try [RaftGroupID](from: &reader)
        self.init(shard: shard, participants: participants)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.participants.write(to: &writer)
    }
}
