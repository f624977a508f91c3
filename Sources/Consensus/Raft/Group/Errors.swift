public import Environment

/// Why a proposal was rejected. Nothing was appended to the log.
public enum ProposeError: Error, Hashable, Sendable {
    /// Retry at `hint`, if it is set.
    case notLeader(hint: VoterID?)
    /// A leadership transfer is in progress. Retry at the target shortly.
    case transferring(to: VoterID)
    /// `RaftLimits.uncommittedBytesMax` is reached. Retriable.
    case uncommittedBytesLimit
}

/// Why a membership change could not be started or cancelled.
public enum MembershipChangeError: Error, Hashable, Sendable {
    case notLeader(hint: VoterID?)
    case transferring(to: VoterID)
    /// The previous change is uncommitted, or is still in its joint configuration. Retriable.
    case changeInProgress
    /// The leader has not committed an entry of its own term yet (Ongaro, raft-dev 2015: without this rule two one-step changes can lose
    /// entries). Retriable.
    case termNotCommitted
    /// The configuration has no voter, has too many members, or equals the current one.
    case invalid
    /// No change can be cancelled.
    case nothingToCancel
}

public enum TransferError: Error, Hashable, Sendable {
    case notLeader(hint: VoterID?)
    /// The target is not a voter in the current configuration.
    case notVoter
    case transferring(to: VoterID)
}

public enum ReadError: Error, Hashable, Sendable {
    case notLeader(hint: VoterID?)
}

/// A violation of Raft's safety properties, such as a request to overwrite committed entries or two leaders in one term. The group halts,
/// and the host must stop it and report the error.
public enum Violation: Error, Hashable, Sendable {
    case committedOverwritten(at: LogIndex)
    case twoLeaders(Term, VoterID, VoterID)
    case commitBeyondLog(commit: LogIndex, last: LogIndex)
}
