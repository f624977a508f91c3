import DisplayText
package import KafkaClient

/// A streams group's member as the commands and the console show it.
package struct StreamsMemberSummary: Encodable {
    package struct Tasks: Encodable, Equatable, CustomStringConvertible {
        var active: [String]
        var standby: [String]
        var warmup: [String]

        fileprivate init(_ tasks: GroupDescription.Tasks) {
            active = tasks.active.map(\.description)
            standby = tasks.standby.map(\.description)
            warmup = tasks.warmup.map(\.description)
        }

        /// Such as `active 0_0 1_0; standby 1_1`.
        package var description: String {
            let roles = [("active", active), ("standby", standby), ("warm-up", warmup)].filter { !$0.1.isEmpty }
            return roles.isEmpty ? "none" : roles.map { "\($0.0) \($0.1.joined(separator: " "))" }.joined(separator: "; ")
        }
    }

    package let process: String
    package let endpoint: String?
    package let tasks: Tasks
    package let targetTasks: Tasks

    /// Nil for a member of another type of group.
    package init?(_ member: GroupDescription.Member) {
        guard let details = member.streams else { return nil }
        process = details.process
        endpoint = details.endpoint
        tasks = Tasks(details.tasks)
        targetTasks = Tasks(details.target)
    }
}

extension GroupDescription {
    /// Why a streams group in the state `NotReady` has no tasks; nil in any other state.
    ///
    /// StreamsGroupDescribe has no field for the reason, so it is inferred from the topics, in the order of the coordinator's checks.
    package var notReadyReason: String? {
        guard state == "NotReady", let topology else { return nil }
        let counts = topology.partitionCounts
        let sources = Set(topology.subtopologies.flatMap(\.sourceTopics)).sorted()
        let absent = sources.filter { counts[$0] == nil }
        if !absent.isEmpty { return "source topics are missing: \(absent.abridged). Create them" }
        for subtopology in topology.subtopologies {
            let sizes = subtopology.consumedTopics.compactMap { counts[$0] }
            guard sizes.count == subtopology.consumedTopics.count, let tasks = sizes.max() else { continue }
            for changelog in subtopology.changelogTopics where !sources.contains(changelog) {
                guard let count = counts[changelog], count != tasks else { continue }
                return "the changelog topic \(changelog) has \(count.counting("partition")), "
                    + "but subtopology \(subtopology.id) has \(tasks.counting("task"))"
            }
        }
        let uncreated = topology.internalTopics.filter { counts[$0] == nil }
        guard !uncreated.isEmpty else {
            let sizes = (sources + topology.internalTopics).map { "\($0) has \(counts[$0] ?? 0)" }
            return "the topics' partition counts do not fit the topology, or have just changed: \(sizes.abridged)"
        }
        return "internal topics are missing: \(uncreated.abridged). The coordinator creates them if the application's user has Create on "
            + "them, their settings are valid, and co-partitioned topics have the same number of partitions. See the application's log"
    }

    /// A warning for commands that move or delete the offsets of a streams group; nil if the group has no internal topics.
    package var streamsStateNote: String? {
        guard let topology else { return nil }
        let topics = topology.internalTopics.filter { topology.partitionCounts[$0] != nil }
        return topics.isEmpty ? nil : "the application's state is not reset: it stays in the internal topics \(topics.abridged)"
    }
}

extension GroupDescription.Topology.Subtopology {
    package var text: String {
        let parts = [("reads", consumedTopics), ("repartitions into", repartitionSinkTopics), ("keeps state in", changelogTopics)]
        return "subtopology \(id) "
            + parts.filter { !$0.1.isEmpty }.map { "\($0.0) \($0.1.joined(separator: ", "))" }.joined(separator: "; ")
    }
}
