import Environment
import Journal
import NIOCore
import Raft

extension ReplicationCore {
    /// Whether the group may take another entry. A partition may not while this core holds too many unapplied entries. A group with no
    /// unapplied entries always may, so that other groups, which may have lost their majority, cannot block it.
    func hasMemory(for replica: Replica) -> Bool {
        guard replica.group.isPartition, replica.raft.hasUnapplied, entryMemory.isFull else { return true }
        relieveMemory()
        return !entryMemory.isFull
    }

    func adaptToSickDisk(_ replica: Replica) {
        if !ranking.sick.isEmpty { LeaderChoice(self).adapt(replica) }
    }

    /// Whether the journal has space for an entry of this size. Check before proposing: an entry in the log must reach the disk.
    func hasSpace(for bytes: Int) -> Bool {
        if !submissions.isBlocked, journal.hasSpace(for: bytes) {
            if warnedOfFullDisk { environment.log(.info, "the disk has space again: records are accepted") }
            warnedOfFullDisk = false
            return true
        }
        if !warnedOfFullDisk {
            environment.log(
                .error,
                "free disk space is below the reserve: records are rejected until there is space (delete records or topics, or shorten retention)"
            )
        }
        warnedOfFullDisk = true
        return false
    }

    /// Whether the disk is above its reserve, so that records are accepted.
    public var hasSpaceForRecords: Bool { hasSpace(for: 0) }

    /// Whether there is space to journal a leader's entries. Metadata entries are always accepted, because deleting a topic needs them.
    func canJournal(_ entries: [LogEntry], of replica: Replica) -> Bool {
        let group = replica.group
        if group == .metadata || entries.isEmpty { return true }
        // A halted replica helps a new leader to commit its log. It must not count as a copy of the records that follow.
        if replica.halt != nil, let last = entries.last, last.kind == .normal, last.term >= replica.term { return false }
        // Entries that cannot be applied stay in memory.
        if replica.hasLoggedStall, !replica.stalled.isEmpty, !hasMemory(for: replica) { return false }
        let bytes = entries.reduce(0) { $0 + $1.payload.readableBytes }
        return group.isPartition ? hasSpace(for: bytes) : hasSpaceForSmall(bytes)
    }
}

extension Append {
    /// Copies the payloads if they are a small part of their frame. They are slices of it, and a long-lived entry would retain all of it.
    mutating func detach() {
        let bytes = entries.reduce(0) { $0 + $1.payload.readableBytes }
        guard bytes > 0, entries.contains(where: { $0.payload.storageCapacity / 4 > bytes }) else { return }
        var own = ByteBufferAllocator().buffer(capacity: bytes)
        for entry in entries { own.writeImmutableBuffer(entry.payload) }
        for place in entries.indices {
            // Cannot fail: these bytes were just written.
            if let payload = own.readSlice(length: entries[place].payload.readableBytes) { entries[place].payload = payload }
        }
    }
}
