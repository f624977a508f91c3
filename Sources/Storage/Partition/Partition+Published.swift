import Replication

// How far a partition has come in another system's topic: its leader publishes, and every replica knows where the next leader is to go on.

extension Partition {
    /// Whether this node publishes it now.
    public var isPublishing: Bool {
        leadership != nil && !isRemoved && settings.published != nil && !isToBeRestored
            && replica.featureLevel >= FeatureLevel.archive
    }

    /// The first record that is not known to be stored there.
    public var publishedTo: Int64 { max(image.publishedTo, logStart) }

    public func notePublished(to offset: Int64) {
        if offset > image.publishedTo, leadership != nil, !isRemoved { proposeQuietly(.notePublished(to: offset)) }
    }

    /// Records that are not known to be stored there; nil: they are none of this node's business.
    var unpublishedCount: Int64? { isPublishing ? highWatermark - publishedTo : nil }
}
