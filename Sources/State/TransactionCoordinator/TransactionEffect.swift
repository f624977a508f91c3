package import Coordination
package import Environment

package typealias TransactionDecision = Decision<TransactionRecord, TransactionEffect>

/// What the transaction coordinator asks its host to do. In a node, `TransactionMarkerSender` does it.
package enum TransactionEffect: Equatable, Sendable {
    /// Has each participant write its transaction marker. Report each success to ``Transactions/markersWritten(_:_:by:_:)``.
    case sendMarkers([TransactionOutcome])
    /// Asks each participant whether it has records of the transaction. Report each response to
    /// ``Transactions/participantResponded(_:isOpen:in:_:)``.
    case queryParticipants(DoubtfulTransaction)
}

/// A commit or an abort, as the participants need it for their markers. A participant writes the marker once, however often it is sent.
package struct TransactionOutcome: Equatable, Sendable {
    package var name: String
    /// Numbers the commits and aborts of the transactional id, in ascending order.
    package var serial: UInt64
    package var commits: Bool
    package var producer: ProducerIdentity
    package var participants: [RaftGroupID]
    /// Whether records with the epoch of ``producer`` belong to the next transaction, which may begin before all markers are written.
    package var raisesEpoch: Bool
    /// Whether this coordinator has sent these markers before.
    package var isRetry: Bool
}
