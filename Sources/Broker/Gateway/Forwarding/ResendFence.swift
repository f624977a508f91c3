import Environment

/// Keeps a connection's batches from overtaking one that has failed, and that the client will send again.
///
/// On a direct listener, the batches that follow fail too, because they go to the same lost leader. The entry node would pass them to the
/// next leader instead. Batches without a producer id do not show which of them is the retry, but clients back off before it.
struct ResendFence {
    /// Half of the back-off that clients have by default.
    private static let pauseMin: Duration = .milliseconds(50)
    /// How long after the error a client that never pauses is served again.
    private static let durationMax: Duration = .seconds(1)

    private let connection: Connection
    private let failed: ResponseSlot
    private var reportedAt: Instant
    private var lastRejection: Instant

    init(after request: Request, at now: Instant) {
        connection = request.connection
        failed = request.slot
        reportedAt = now
        lastRejection = now
    }

    /// Whether the client may have sent a batch that arrives now before it learned of the failure. After false, drop the fence.
    mutating func rejectsBatch(at now: Instant) -> Bool {
        defer { lastRejection = now }
        guard connection.oldestPendingSlot > failed else {
            reportedAt = now
            return true
        }
        return now - lastRejection < Self.pauseMin && now - reportedAt < Self.durationMax
    }
}
