import DisplayText
package import KafkaClient

/// Follows reassignments until each partition has its new replicas.
package struct ReassignmentProgress {
    let targets: [TopicPartition: [Int32]]
    private var divergences = 0

    /// Consecutive layouts in which a partition has another target, before that is believed: the first may come from a lagging node.
    private static let divergencesMax = 8

    init(_ targets: [TopicPartition: [Int32]]) { self.targets = targets }

    /// - Throws: if a reassignment was cancelled or replaced, or its topic deleted.
    mutating func status(_ layout: ClusterLayout) throws(KafkaClientError) -> ReassignmentWait.Status {
        let onCourse = layout.partitions.filter { targets[$0.place] == $0.replicas }
        let diverged = Set(targets.keys).subtracting(onCourse.map(\.place)).sorted()
        divergences = diverged.isEmpty ? 0 : divergences + 1
        guard divergences < Self.divergencesMax else {
            throw .invalid(
                "the reassignment of \(diverged.abridged) did not finish: it was cancelled or replaced, or the topic was deleted")
        }
        let moving = onCourse.filter { $0.move != nil }
        return ReassignmentWait.Status(
            left: moving.count + diverged.count, obstacle: moving.lazy.compactMap { layout.obstacle(to: $0.replicas, for: $0) }.first)
    }

    /// - Parameter timeout: see ``ReassignmentWait``.
    package static func wait(for targets: [TopicPartition: [Int32]], _ client: KafkaClient, timeout: Double, note: (String) -> Void)
        async throws
    {
        var progress = ReassignmentProgress(targets)
        let advice =
            "The reassignment continues in the cluster: see `martlet topics reassignments`, or cancel it with `martlet topics reassign --cancel`"
        try await ReassignmentWait(subject: "partitions to reassign", timeout: timeout, advice: advice).wait(client, note: note) {
            try progress.status($0)
        }
    }
}
