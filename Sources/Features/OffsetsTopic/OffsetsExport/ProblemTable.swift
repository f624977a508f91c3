package import Environment

// The health problems of this feature. After a change, run `scripts/generate/problem-codes`.

extension NodeProblem.Kind {
    /// For 30 s, `__consumer_offsets` could not be created, or has not caught up with the group coordinators. Its readers, such as Burrow,
    /// report old offsets. Consumers are not affected. Remedy: Remove the cause that the message names. If the topic is damaged, set
    /// `offsets.topic.enable` to false and back to true, and then restart its readers: see docs/reference/offsets-topic.md. Alert:
    /// MartletBackgroundWorkFailing.
    package static let offsetsTopicStalled = Self("offsets_topic_stalled", .warning, mayStop: .anyNode)
}
