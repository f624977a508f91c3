public import Environment

/// Who is told what became of the batches. Called on the journal lane's thread; an implementation puts the news into the cores' inboxes and
/// wakes them.
public protocol JournalClient: Sendable {
    /// These batches of a core are durable, in the order they were written. One call per core and flush.
    func journaled(core: Int, batches: [UInt64])
    /// The journal has grown beyond its limits, and these groups' entries pin its oldest segments (oldest first): the host checkpoints and
    /// releases them. Told again from time to time while that is so.
    func checkpointWanted(_ groups: [RaftGroupID])
    /// The disk took long to make a flush durable: everybody who wrote has waited for it.
    func syncWasSlow(_ took: Duration)
    /// A write or a sync failed. What was under way may be lost or not; nothing will ever complete again. The node must stop (it may not sync
    /// again: the system forgets which pages were lost).
    func journalFailed(_ reason: String)
}

extension JournalClient {
    /// For clients that tell nobody.
    public func syncWasSlow(_: Duration) {}
}
