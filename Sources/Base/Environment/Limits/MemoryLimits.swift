/// Limits of what a node keeps of records in memory: one budget, divided among all that keeps any.
public struct MemoryLimits: Sendable {
    /// Total bytes of records in memory. Each kind of use has its own share. When a share is full, data that can be read from disk again is
    /// evicted, oldest first. Other data waits at its source: the client or the other node. Setting: operational.
    public var bytesMax = 1 << 30
    /// Bytes that one coordinator shard keeps for its consumer groups and their offsets, or for its transactional ids. One user may have
    /// half. Requests that need more are rejected. The shards that a node leads may keep as much as `limits.memory.bytes-max`, but at
    /// least 128 MiB, for groups, and as much again for transactional ids. Setting: operational.
    public var shardBytesMax = 256 << 20

    /// Requests of clients that are not answered yet. At the limit the node reads only from clients that hold little of it.
    public var requests: Int { bytesMax / 8 * 3 }
    /// Entries of partitions' logs. At the limit applied ones go: a replica that lacks them gets them from the disk. If those that are not
    /// applied yet are as many, producers are refused with a retriable error, and other nodes are told to send again later.
    public var entries: Int { bytesMax / 4 }
    /// Answers that clients have not taken yet. At the limit records are sent from the disk.
    public var answers: Int { bytesMax / 8 }
    /// What waits to be sent to other nodes. At the limit it is dropped, and sent again later.
    public var peers: Int { bytesMax / 8 }
    /// The newest records of partitions, for consumers at the end. At the limit the oldest go.
    public var tails: Int { bytesMax / 8 }
    /// The delivery state and the sessions of share groups, in addition to the shares above. At the limit, groups with much state get no
    /// new records, and new sessions are rejected.
    public var shareGroups: Int { max(128 << 20, bytesMax / 4) }
    /// The producers that partitions remember beyond ``RecordLogLimits/producersAssured`` each, in addition to the shares above. At the
    /// limit, the partitions with the most producers forget some, and the node reports that.
    public var producers: Int { bytesMax / 8 }

    public init() {}
}

extension Limits {
    /// Lowers the limits of single kinds of buffers that allow more than their share of ``MemoryLimits/bytesMax``.
    public mutating func fitMemory() {
        connections.nodeRequestBytesInFlightMax = min(connections.nodeRequestBytesInFlightMax, memory.requests)
        connections.requestBytesInFlightMax = min(connections.requestBytesInFlightMax, memory.requests)
        connections.nodeAnswerBytesMax = min(connections.nodeAnswerBytesMax, memory.answers)
        peers.queuedBytesMax = min(peers.queuedBytesMax, memory.peers)
        recordLog.nodeTailBytesMax = min(recordLog.nodeTailBytesMax, memory.tails)
    }
}
