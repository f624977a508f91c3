/// Limits of the background check of a node's files.
public struct ScrubLimits: Sendable {
    /// Bytes per second that the scrubber reads to verify the checksums of stored data, on all cores together. Setting: operational.
    public var bytesPerSecond = 8 << 20
    /// Time between the starts of two passes of the scrubber over all stored data. The first pass starts a minute after the node, or after
    /// this time if that is shorter. Setting: operational.
    public var interval: Duration = .seconds(7 * 86_400)

    public init() {}
}
