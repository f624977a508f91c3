package import Environment

/// Limits of publishing to SeaweedMQ.
package struct PublishingLimits: FeatureLimits {
    /// The longest that a partition's records wait for SeaweedMQ without any progress before the node reports `publishing_stalled`.
    /// Setting: operational.
    package var stallMax: Duration = .seconds(120)

    package init() {}
}

extension Limits {
    package var seaweedmq: PublishingLimits {
        get { self[PublishingLimits.self] }
        set { self[PublishingLimits.self] = newValue }
    }
}
