/// The journal writes that are not yet known to be durable, oldest first.
///
/// A late acknowledgement must not count for entries that have replaced the written ones, even if the index has the same term again. So a
/// truncation lowers the last index of every pending write.
struct WriteQueue: Sendable {
    private struct Write: Sendable {
        var sequence: UInt64
        /// The log is durable through this index once the write completes.
        var last: LogIndex
    }

    private var writes: [Write] = []
    /// The sequence number of the newest write.
    private(set) var sequence: UInt64 = 0
    /// All writes through this sequence number are durable.
    private(set) var durableSequence: UInt64 = 0

    var isEmpty: Bool { writes.isEmpty }

    /// Registers a write after which the journal holds the log through `last`.
    mutating func begin(last: LogIndex) -> PersistToken {
        sequence += 1
        writes.append(Write(sequence: sequence, last: last))
        return PersistToken(sequence: sequence)
    }

    /// - Returns: the index through which the log is now durable, or nil if the token acknowledges nothing new.
    mutating func finish(_ token: PersistToken) -> LogIndex? {
        guard token.sequence > durableSequence, token.sequence <= sequence else { return nil }
        durableSequence = token.sequence
        var last: LogIndex?
        var done = 0
        while done < writes.count && writes[done].sequence <= token.sequence {
            last = writes[done].last
            done += 1
        }
        if done == writes.count { writes.removeAll(keepingCapacity: true) } else { writes.removeFirst(done) }
        return last
    }

    /// Frees memory that an idle group does not need.
    mutating func shrink() {
        if writes.isEmpty { writes = [] }
    }

    /// Limits all pending writes to `last`, after the log was truncated.
    mutating func clamp(to last: LogIndex) {
        for i in writes.indices where writes[i].last > last { writes[i].last = last }
    }
}
