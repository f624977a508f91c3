import Environment
import NIOCore
import Raft

extension ReplicationCore {
    /// Whether another entry of a partition may be proposed: not while this core keeps too much that is not applied yet. A group that waits for nothing
    /// always takes one, so that others, which may have lost their majority, do not stop it.
    func hasMemory(for replica: Replica) -> Bool {
        guard replica.group.isPartition, replica.raft.hasUnapplied, entryMemory.isFull else { return true }
        relieveMemory()
        return !entryMemory.isFull
    }

    /// Whether the disk is above its reserve, so that records are taken.
    public var hasSpaceForRecords: Bool { hasSpace(for: 0) }

    /// Whether entries from a leader can be journaled. The metadata's are: by them topics are deleted.
    func takes(_ entries: [LogEntry], of group: RaftGroupID) -> Bool {
        if group == .metadata || entries.isEmpty { return true }
        let bytes = entries.reduce(0) { $0 + $1.payload.readableBytes }
        return group.isPartition ? hasSpace(for: bytes) : hasSpaceForSmall(bytes)
    }
}

extension Append {
    /// Entries are slices of the frame in which they came, and some stay for long: those that are a small part of it get memory of their own.
    mutating func detach() {
        let bytes = entries.reduce(0) { $0 + $1.payload.readableBytes }
        guard bytes > 0, entries.contains(where: { $0.payload.storageCapacity / 4 > bytes }) else { return }
        var own = ByteBufferAllocator().buffer(capacity: bytes)
        for entry in entries { own.writeImmutableBuffer(entry.payload) }
        for place in entries.indices {
            // As many bytes as were just written.
            if let payload = own.readSlice(length: entries[place].payload.readableBytes) { entries[place].payload = payload }
        }
    }
}
