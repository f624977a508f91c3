import Environment

/// Decides which fetches of one connection of a single-address listener get FENCED_LEADER_EPOCH.
///
/// The error makes a consumer check whether the log was truncated below its position (KIP-320). Kafka returns it after every leader change.
/// An election loses no committed record, so a connection that was reading the partition before the election continues without the error.
struct EpochFence {
    /// A larger step may be an unclean election, which raises the epoch by more than 50. A restore ends the connection.
    private static let electionsMax: Int32 = 10
    /// The epochs of this many partitions are kept although the latest fetch does not ask for them.
    private static let sparesMax = 1024

    /// The latest leader epoch in which the client's position is known to be valid.
    private var validEpochs: [RaftGroupID: Int32] = [:]

    /// Keeps the memory in proportion to a fetch of `count` partitions.
    mutating func makeRoom(for count: Int) {
        if validEpochs.count > count + Self.sparesMax { validEpochs = [:] }
    }

    /// - Parameters:
    ///   - clientEpoch: the current leader epoch in the request; negative if it has none.
    ///   - hidesNextElection: whether the client may continue in its epoch after the next election.
    /// - Returns: false if the client must validate its position first.
    mutating func admits(_ clientEpoch: Int32, to group: RaftGroupID, inEpoch epoch: Int32, hidesNextElection: Bool) -> Bool {
        guard clientEpoch >= 0, clientEpoch <= epoch else { return true }
        let isValid = clientEpoch == epoch || validEpochs[group].map { epoch - $0 <= Self.electionsMax } ?? false
        validEpochs[group] = isValid && hidesNextElection ? epoch : nil
        return isValid
    }
}
