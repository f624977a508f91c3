import GroupAssignment
package import KafkaClient

/// A topic name or a regular expression that members of a consumer group (KIP-848) subscribe to, and that matches no topic. Such a group
/// is stable and has no lag, so nothing else reveals the mistake.
package struct UnmatchedSubscription: Encodable, Equatable {
    /// Exactly one of these two is set.
    var topic: String?
    var expression: String?
    /// The number of members that subscribe to it.
    var members: Int

    /// Topic names first. Empty while the target assignment is outdated, because it does not cover new subscriptions yet.
    package static func all(of group: GroupDescription) -> [UnmatchedSubscription] {
        guard group.type == "consumer", group.assignmentEpoch == group.generation else { return [] }
        // Every partition of a subscribed topic is in the target of some member.
        let assigned = Set(group.members.flatMap { ($0.target ?? []).map(\.topic) })
        func counted(_ subscriptions: [String]) -> [(key: String, value: Int)] {
            Dictionary(subscriptions.map { ($0, 1) }, uniquingKeysWith: +).sorted { $0.key < $1.key }
        }
        let topics = counted(group.members.flatMap { $0.topics ?? [] }).filter { !assigned.contains($0.key) }
        let all = counted(group.members.compactMap(\.expression))
        let expressions = all.filter { matchesNone($0.key, of: assigned, stepsMax: TopicExpression.maximumSteps / all.count) }
        return topics.map { Self(topic: $0.key, members: $0.value) } + expressions.map { Self(expression: $0.key, members: $0.value) }
    }

    /// False if the steps do not suffice to know.
    private static func matchesNone(_ expression: String, of topics: Set<String>, stepsMax: Int) -> Bool {
        do throws(TopicExpression.Invalid) {
            let search = try TopicExpression(expression).search(topics, stepsMax: stepsMax)
            return search.isComplete && search.matches.isEmpty
        } catch {
            // Another server may accept an expression that this release does not.
            return topics.isEmpty
        }
    }

    package var text: String {
        let subscribers = members == 1 ? "1 member subscribes" : "\(members) members subscribe"
        guard let expression else { return "\(subscribers) to the topic \(topic ?? ""), which has no partitions to assign: does it exist?" }
        return "\(subscribers) to the expression \(expression), which matches no topic: "
            + "it must match the whole name of a topic that the member may describe"
    }
}
