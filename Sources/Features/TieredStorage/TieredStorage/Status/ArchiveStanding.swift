package import ArchiveFormat
package import Environment
package import KafkaMessages
import Synchronization

/// The archiving progress of the partitions that this node leads, for `martlet archive status`, `cluster status` and `doctor`. Any thread.
package final class ArchiveStanding: Sendable {
    package typealias Reports = [(topic: String, report: ArchiveReport)]

    private let cores = Mutex<[Int: Reports]>([:])

    private let clock: any Environment.Clock
    private let lane: any Lane
    private let currentObstacle = Mutex<String?>(nil)
    private let clusterWriteCount = Mutex(0)
    /// nil if the node has no archive.
    package let store: OwnedArchive?
    package let flushes: ArchiveFlushes

    package init(_ environment: any NodeEnvironment, limits: ArchiveLimits) {
        store = environment.archive.map { OwnedArchive($0, clock: environment.clock, checkAgeMax: limits.ownerCheckAgeMax) }
        flushes = ArchiveFlushes(environment)
        clock = environment.clock
        lane = environment.archivingLane
    }

    /// Writes the owner's last heartbeat, which says that no further one is due. Does nothing unless the cluster owns the archive.
    /// - Parameter done: called on any thread, with the error if the store failed.
    package func announceStop(done: @escaping @Sendable (String?) -> Void) {
        guard let store, let scope = store.scope else { return done(nil) }
        lane.run { [clock] in
            do throws(ObjectStoreError) {
                try OwnerHeartbeat(writtenAt: clock.wallTime, interval: .zero).write(ownerEpoch: scope.ownerEpoch, to: store)
                done(nil)
            } catch {
                done("\(error)")
            }
        }
    }

    /// How often this node, as the controller, has changed the cluster's manifest or written a recovery point.
    package var clusterWrites: Int { clusterWriteCount.withLock { $0 } }

    package func noteClusterWrite() { clusterWriteCount.withLock { $0 += 1 } }

    /// Whether a partition that this node leads has archived objects.
    package var hasObjects: Bool { cores.withLock { $0.values.joined().contains { $0.report.objects > 0 } } }

    /// Why the node can write nothing to the archive; nil if it can, or is still finding out.
    package var obstacle: String? { currentObstacle.withLock { $0 } }

    package func note(obstacle: String?) { currentObstacle.withLock { $0 = obstacle } }

    /// nil if the node has no archive.
    package var access: ArchiveAccess? { store.map { ArchiveAccess($0, obstacle: obstacle) } }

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
