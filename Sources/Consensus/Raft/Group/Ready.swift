public import Environment

/// Identifies one journal write. The host passes it back to ``RaftGroup/persisted(_:)``.
public struct PersistToken: Hashable, Comparable, Sendable {
    public var sequence: UInt64
    public init(sequence: UInt64) { self.sequence = sequence }
    public static func < (a: PersistToken, b: PersistToken) -> Bool { a.sequence < b.sequence }
}

/// The result of ``RaftGroup/readIndex(token:)``.
public struct ReadResult: Hashable, Sendable {
    public var token: UInt64
    /// The read may be served once this index is applied. Nil if leadership was lost before a quorum confirmed it: retry at the new leader.
    public var index: LogIndex?

    public init(token: UInt64, index: LogIndex?) {
        self.token = token
        self.index = index
    }
}

/// The work that the host must do for a group, in the order of the fields. A core reuses one value for all its groups:
/// ``RaftGroup/takeReady(into:)`` clears it and keeps the capacity of its arrays.
public struct Ready: Sendable {
    /// A snapshot that was installed and must be journaled before `entries`.
    public struct Installed: Hashable, Sendable {
        public var mark: SnapshotMark
        /// If false, all journaled entries of the group are discarded, and the log restarts after the mark. If true, the journal already
        /// has the mark's entry and keeps the later ones, as in a compaction.
        public var keepsSuffix: Bool
    }

    /// A snapshot to fetch from another member's host, and to install with ``RaftGroup/installSnapshot(_:)``.
    public struct Offer: Hashable, Sendable {
        public var from: VoterID
        /// The start of the sender's log. The fetched snapshot may be newer.
        public var mark: SnapshotMark
    }

    /// A safety violation has halted the group. Stop it and report the error.
    public var violation: Violation?
    /// The new role, leader and term, if any of them changed.
    public var leadership: Leadership?
    /// Send now, without waiting for the disk.
    public var messages: [RaftMessage] = []

    /// If set, journal `installed`, `hardState` and `entries` (each may be empty) after this group's earlier writes. Once they are durable,
    /// send `messagesAfterPersist` and call ``RaftGroup/persisted(_:)``. With nothing to journal, the token is only a fence: the messages
    /// wait for the earlier writes, which may already be durable.
    public var token: PersistToken?
    public var installed: Installed?
    public var hardState: HardState?
    /// Consecutive entries. They replace all of the group's journaled entries at or after `entries[0].index`.
    public var entries: [LogEntry] = []
    /// Messages that depend on the journal write: votes, vote requests and accepted appends.
    public var messagesAfterPersist: [RaftMessage] = []

    /// Apply each entry once, in order. Then call ``RaftGroup/applied(through:)``, at once or later. The entries are durable locally unless
    /// ``RaftGroup/appliesBeforeSync`` is set.
    public var committed: [LogEntry] = []
    public var offer: Offer?
    /// Finished reads, in request order.
    public var reads: [ReadResult] = []

    public init() {}

    mutating func clear() {
        violation = nil
        leadership = nil
        messages.removeAll(keepingCapacity: true)
        token = nil
        installed = nil
        hardState = nil
        entries.removeAll(keepingCapacity: true)
        messagesAfterPersist.removeAll(keepingCapacity: true)
        committed.removeAll(keepingCapacity: true)
        offer = nil
        reads.removeAll(keepingCapacity: true)
    }
}
