import Foundation
package import KafkaClient

/// A transactional id, as commands show it.
package struct TransactionLine: Encodable {
    package var id: String
    package var state: String
    package var producer: Int64
    package var coordinator: Int32
    /// This and the following fields are set only if the transaction was described, and not just listed.
    package var producerEpoch: Int16?
    package var timeoutMs: Int32?
    var startedAtMs: Int64?
    /// Nil if no transaction is open.
    package var openForMs: Int64?
    /// The partitions in the transaction, until it is complete.
    package var partitions: [String]?

    package init(_ summary: TransactionSummary) {
        id = summary.id
        state = summary.state
        producer = summary.producerID
        coordinator = summary.coordinator
    }

    package init(_ transaction: TransactionDescription) {
        self.init(transaction.summary)
        producerEpoch = transaction.producerEpoch
        timeoutMs = transaction.timeoutMs
        startedAtMs = transaction.startedAtMs
        openForMs = transaction.openForMs
        partitions = transaction.partitions.map { "\($0)" }
    }
}

extension TransactionDescription {
    /// Since its transaction began, in milliseconds; nil: none is open.
    var openForMs: Int64? {
        guard summary.isOpen, let startedAtMs else { return nil }
        return max(0, Int64(Date().timeIntervalSince1970 * 1000) - startedAtMs)
    }
}
