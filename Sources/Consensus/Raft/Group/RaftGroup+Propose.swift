import Environment
public import NIOCore

/// Proposals.
extension RaftGroup {
    static let noPayload = ByteBuffer()

    /// Appends an entry. It is committed when it appears in ``Ready/committed`` with the term in which it was proposed. If leadership is
    /// lost before that, the outcome is unknown.
    /// - Parameter isAdmitted: the entry may exceed the limit of uncommitted bytes, because the work that it completes was within it.
    /// - Returns: the entry's index.
    public mutating func propose(_ payload: ByteBuffer, isAdmitted: Bool = false) throws(ProposeError) -> LogIndex {
        try admit(cost: isAdmitted ? nil : payload.readableBytes + 32)
        return appendOwn(.normal, payload)
    }

    /// Appends several entries, all or none.
    /// - Returns: the index of the first entry. If `payloads` is empty, the index that the next entry will get.
    public mutating func propose(_ payloads: [ByteBuffer]) throws(ProposeError) -> LogIndex {
        try admit(cost: payloads.reduce(0) { $0 + $1.readableBytes + 32 })
        let first = log.last.index.next
        for payload in payloads { appendOwn(.normal, payload) }
        return first
    }

    /// Throws if an entry of this size would be rejected. It is `mutating` only to avoid copying a group stored in a class.
    public mutating func canPropose(bytes: Int) throws(ProposeError) { try admit(cost: bytes + 32) }

    /// With no uncommitted entries, a proposal of any size is admitted. Otherwise an oversized one could never succeed.
    private mutating func admit(cost: Int?) throws(ProposeError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        if let target = leading.transferTarget { throw .transferring(to: target) }
        guard let cost, leading.uncommittedBytes > 0 else { return }
        if leading.uncommittedBytes + cost > limits.uncommittedBytesMax { throw .uncommittedBytesLimit }
    }

    @discardableResult
    mutating func appendOwn(_ kind: LogEntry.Kind, _ payload: ByteBuffer) -> LogIndex {
        invariant(role == .leader, "only a leader may append proposals")
        wake(sendsHeartbeat: false)
        let entry = LogEntry(index: log.last.index.next, term: term, kind: kind, payload: payload)
        leading.uncommittedBytes += entry.cost
        appendToLog(entry)
        leading.wantsFlush = true
        return entry.index
    }
}
