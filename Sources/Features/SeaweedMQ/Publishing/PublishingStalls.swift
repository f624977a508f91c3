import Environment

/// Finds the partitions of one core whose records have waited too long for SeaweedMQ.
struct PublishingStalls {
    /// A partition that has committed records to publish.
    struct Backlog {
        var group: RaftGroupID
        /// `orders-0`
        var name: String
        var publishedTo: Int64
        /// Why its last stream failed; nil if none has.
        var failure: String?
    }

    /// When each backlog last shrank, or arose.
    private var progress: [RaftGroupID: (publishedTo: Int64, at: Instant)] = [:]

    /// - Parameter backlogs: all of the core's, in a stable order.
    /// - Returns: nil if publishing advances in all of them.
    mutating func check(_ backlogs: [Backlog], limit: Duration, at now: Instant) -> NodeProblem? {
        let former = progress
        progress = [:]
        var stalled: [Backlog] = []
        for backlog in backlogs {
            let since = former[backlog.group].flatMap { $0.publishedTo == backlog.publishedTo ? $0.at : nil } ?? now
            progress[backlog.group] = (backlog.publishedTo, since)
            if now - since >= limit { stalled.append(backlog) }
        }
        guard let example = stalled.first(where: { $0.failure != nil }) ?? stalled.first else { return nil }
        let others = stalled.count == 1 ? "" : " and of \(stalled.count - 1) more"
        return NodeProblem(
            .publishingStalled,
            "SeaweedMQ has stored no record of partition \(example.name)\(others) for \(limit.milliseconds / 1000) s"
                + (example.failure.map { ": \($0)" } ?? ""),
            remedy: "check the SeaweedMQ broker and its filer, or remove the topic's seaweedmq.topic; "
                + "if both are running, restart the broker, which may be deadlocked")
    }
}
