/// Limits of publishing to SeaweedMQ.
public struct PublishingLimits: Sendable {
    /// The longest that a partition's records wait for SeaweedMQ without any progress before the node reports `publishing_stalled`.
    /// Setting: operational.
    public var stallMax: Duration = .seconds(120)

    public init() {}
}
