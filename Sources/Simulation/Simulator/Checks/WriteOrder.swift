import KafkaProtocol

/// Checks one connection's batches without a producer id: a leader that accepts two of them rejects none in between as too early or too
/// much. The client would retry that batch, and so store it after a later one.
struct WriteOrder {
    /// The partition's number of elections when the latest acknowledged batch was sent.
    private var electionsBeforeAccepted: Int?
    private var rejection: ErrorCode?

    /// - Parameters:
    ///   - elections: the partition's number of elections when the batch was sent, and now.
    ///   - isForwarded: whether an entry node may have lost its link to the leader.
    mutating func note(_ code: ErrorCode, elections: (before: Int, after: Int), isForwarded: Bool) throws(SimulationFailure) {
        if code == .notEnoughReplicas || code == .notLeaderOrFollower && !isForwarded { rejection = code }
        guard code.isNone else { return }
        if let rejection, electionsBeforeAccepted == elections.after {
            throw SimulationFailure(.safety, "a leader rejected a batch with \(rejection), and accepted the connection's next one")
        }
        electionsBeforeAccepted = elections.before
        rejection = nil
    }
}
