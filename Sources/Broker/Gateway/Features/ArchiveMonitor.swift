package import Environment
package import KafkaMessages

/// Tiered storage, as the health report, retention and a stopping node see it. Any thread.
package protocol ArchiveMonitor: AnyObject, Sendable {
    var problems: [NodeProblem] { get }
    /// The progress of the partitions that this node leads, sorted by topic.
    var topics: [DescribeClusterResponse.TopicArchive] { get }
    /// Begins to upload everything that waits, or continues the flush with this id. Repeat it until no upload is waiting.
    func flush(_ id: Int64) -> (waiting: Int, failing: Int)
}
