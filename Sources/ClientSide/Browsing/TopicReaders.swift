/// The groups that consume each topic.
package struct TopicReaders: Sendable {
    private var groups: [String: [String]] = [:]

    package init(_ census: GroupCensus) {
        for group in census.groups {
            for topic in group.topics ?? [] { groups[topic, default: []].append(group.name) }
        }
    }

    /// The names of the groups, sorted.
    package subscript(topic: String) -> [String] { groups[topic] ?? [] }
}
