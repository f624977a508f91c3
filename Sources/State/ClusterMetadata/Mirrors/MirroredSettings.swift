/// Which settings of a mirrored topic follow the source.
package enum MirroredSettings {
    /// Replication, tiered storage and what else depends on this cluster.
    private static let localPrefixes = [
        "archive.", "remote.", "local.", "seaweedmq.", "leader.", "follower.", "min.insync.", "unclean.", "deletion.protection.",
    ]

    /// These decide which records a topic keeps and accepts, so they are copied even if they are only the source's defaults.
    package static let essential: Set<String> = [
        TopicConfigs.cleanupPolicy.name, TopicConfigs.retentionMilliseconds.name, TopicConfigs.retentionBytes.name,
        TopicConfigs.deleteRetentionMilliseconds.name, TopicConfigs.minCompactionLagMilliseconds.name, TopicConfigs.maxMessageBytes.name,
        TopicConfigs.messageTimestampType.name, TopicConfigs.messageTimestampAfterMaxMilliseconds.name,
        TopicConfigs.messageTimestampBeforeMaxMilliseconds.name,
    ]

    package static func followsSource(_ name: String) -> Bool { !localPrefixes.contains { name.hasPrefix($0) } }
}

extension MirrorTable {
    /// Throws if only the source may change the topic.
    /// - Parameter subject: what would change.
    func checkChange(of subject: String, in topic: TopicRecord, as kind: OperationError.Kind) throws(OperationError) {
        guard let state = self[topic.id], !state.phase.acceptsWrites else { return }
        let promote = "`martlet mirror promote \(state.link) \(TopicsOption.naming([topic.name]))`"
        throw OperationError(kind, "Topic '\(topic.name)' is a mirror: change \(subject) on the source, or run \(promote) first")
    }

    func checkSettings(_ changes: [ConfigUpdate], of target: ConfigTarget, among topics: TopicTable) throws(OperationError) {
        guard hasLinks, case .topic(let name) = target, let topic = topics[name],
            let followed = changes.first(where: { MirroredSettings.followsSource($0.name) })
        else { return }
        try checkChange(of: followed.name, in: topic, as: .invalidConfig)
    }

    /// The image for the link's own decisions, which these checks do not apply to.
    package static func unguarded(_ image: MetadataImage) -> MetadataImage {
        var image = image
        image.mirrors = MirrorTable()
        return image
    }
}
