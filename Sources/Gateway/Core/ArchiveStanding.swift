package import KafkaMessages
package import Storage
import Synchronization

/// The archiving progress of the partitions that this node leads, for `martlet archive status`, `cluster status` and `doctor`. Any thread.
package final class ArchiveStanding: Sendable {
    package typealias Reports = [(topic: String, report: ArchiveReport)]

    private let cores = Mutex<[Int: Reports]>([:])

    init() {}

    /// Replaces the core's previous report, which drops the partitions whose leadership has moved.
    package func note(_ partitions: Reports, ofCore core: Int) { cores.withLock { $0[core] = partitions } }

    /// Sorted by name.
    package var topics: [DescribeClusterResponse.TopicArchive] {
        let partitions = cores.withLock { $0 }.sorted { $0.key < $1.key }.flatMap(\.value)
        return Dictionary(grouping: partitions, by: \.topic).sorted { $0.key < $1.key }.map { name, partitions in
            .with { topic in
                topic.topic = name
                for (_, report) in partitions {
                    topic.bytes += report.bytes
                    topic.waitingBytes += report.waitingBytes
                    topic.trouble = topic.trouble ?? report.trouble
                }
            }
        }
    }
}
