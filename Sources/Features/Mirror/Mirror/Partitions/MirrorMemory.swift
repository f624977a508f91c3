import Environment

/// The memory for mirrored records that the cores of a node share.
struct MirrorMemory: Sendable {
    let bytesMax: Int
    /// Records that are fetched or read, and not yet proposed or sent.
    let buffered: SharedLimit
    /// The active fetchers. Their responses in flight take as much again.
    let fetchers = NodeTotal()

    init(_ limits: MemoryLimits, cores: Int) {
        // A mirror takes the place of producers, so it uses a part of their share.
        bytesMax = limits.requests / 4
        buffered = SharedLimit(bytesMax, cores: cores)
    }
}
