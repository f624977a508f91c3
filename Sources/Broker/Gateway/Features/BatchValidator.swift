package import KafkaRecords

/// A feature's check of the batches that are produced to one topic. Any thread.
package protocol BatchValidator: AnyObject, Sendable {
    /// Whether the check is too slow for a core.
    var needsWorker: Bool { get }
    /// - Parameter isCurrent: whether ``catchUp(done:)`` has succeeded since the request arrived.
    func check(_ batch: RecordBatch, limit: Int, isCurrent: Bool) throws(RecordsError) -> BatchVerdict
    /// Called once for a request, at its first undecided batch. `done` gets whether this node's knowledge of all topics is now current.
    func catchUp(done: @escaping @Sendable (Bool) -> Void)
}

/// The result of validating a produced batch.
package enum BatchVerdict: Sendable {
    case accepted(RecordBatch)
    case rejected(RecordsError)
    /// The validator's knowledge may be outdated. If it cannot catch up, the client gets a retriable error with the message.
    case undecided(RecordBatch, message: String)

    var isUndecided: Bool { if case .undecided = self { true } else { false } }
}
