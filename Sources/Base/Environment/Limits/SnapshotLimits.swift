/// Limits of snapshots on their way between nodes.
public struct SnapshotLimits: Sendable {
    /// Bytes of one piece. A record batch that is larger goes whole, as a piece of its own.
    public var pieceBytesMax = 1 << 20
    /// Replicas of one core that are brought up to date at a time. Further ones wait for their turn.
    public var fetchesMax = 4
    /// Pieces that one core reads from its disk for others at a time. Beyond it a request is dropped; it is asked again.
    public var readsMax = 8
    /// Bytes per second of snapshot data that a node fetches from other nodes, in addition to what is written to those partitions
    /// meanwhile. The limit protects the sending node, which also serves clients. Setting: operational.
    public var bytesPerSecond = 100_000_000
    /// Images and manifests that one core keeps while others fetch them. At the limit one that nobody is fetching any more goes; if all are
    /// being fetched, who asks for another is told to ask again later.
    public var headsMax = 4
    /// Bytes of one image or manifest. A longer one is refused before it is taken into memory.
    public var headBytesMax = 1 << 30
    /// How long a response may take before the replica checks whether it was lost.
    public var answerMax: Duration = .milliseconds(500)
    /// Questions without an answer after which the leader is asked to name a source again.
    public var attemptsMax = 6
    /// Bytes received after which they are made durable, so that a restart goes on from there. Whoever else writes to that disk waits
    /// meanwhile.
    public var saveBytes: Int64 = 16 << 20

    public init() {}
}
