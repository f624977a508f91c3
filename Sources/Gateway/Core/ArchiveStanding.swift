import Environment
package import KafkaMessages
package import RecordLog
package import Storage
import Synchronization

/// The archiving progress of the partitions that this node leads, for `martlet archive status`, `cluster status` and `doctor`. Any thread.
package final class ArchiveStanding: Sendable {
    package typealias Reports = [(topic: String, report: ArchiveReport)]

    private let cores = Mutex<[Int: Reports]>([:])

    private let currentObstacle = Mutex<String?>(nil)
    private let archiveID = Mutex("")
    private let mutant: Mutant?
    private let troublesByKey = Mutex<[String: String]>([:])
    /// nil if the node has no archive.
    package let store: OwnedArchive?
    package let flushes: ArchiveFlushes

    init(_ environment: any NodeEnvironment, limits: ArchiveLimits, mutant: Mutant?) {
        store = environment.archive.map { OwnedArchive($0, clock: environment.clock, checkAgeMax: limits.ownerCheckAgeMax, mutant: mutant) }
        flushes = ArchiveFlushes(environment)
        self.mutant = mutant
    }

    /// Tells which cluster the node belongs to, and which archive that cluster uses.
    package func expect(clusterID: String, archiveID: String) {
        self.archiveID.withLock { $0 = archiveID }
        store?.expect(clusterID: clusterID, archiveID: archiveID)
    }

    /// Why the node can write nothing to the archive; nil if it can, or is still finding out.
    package var obstacle: String? { currentObstacle.withLock { $0 } }

    package func note(obstacle: String?) { currentObstacle.withLock { $0 = obstacle } }

    /// nil if the node has no archive.
    package var access: ArchiveAccess? {
        let id = archiveID.withLock { $0 }
        return store.map { ArchiveAccess($0, archiveID: id, obstacle: obstacle, mutant: mutant) }
    }

    /// Replaces the failure of a job that belongs to no partition. nil clears it.
    package func note(trouble: String?, of key: String) { troublesByKey.withLock { $0[key] = trouble } }

    var troubles: [String] { troublesByKey.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value) }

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
