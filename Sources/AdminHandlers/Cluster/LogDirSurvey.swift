import ClusterMetadata
import Environment
import Gateway
import Storage

/// Collects the partition sizes from several cores, and the size of the volume. Confined to the request's core.
final class LogDirSurvey {
    private var open: Int
    private var usages: [RaftGroupID: PartitionUsage] = [:]
    private var space = VolumeSpace()
    private let done: ([RaftGroupID: PartitionUsage], VolumeSpace) -> Void

    ///
    /// - Parameter open: the number of results to wait for.
    init(open: Int, done: @escaping ([RaftGroupID: PartitionUsage], VolumeSpace) -> Void) {
        self.open = open
        self.done = done
    }

    func add(_ answers: some Sequence<(RaftGroupID, PartitionUsage?)>) {
        for (group, usage) in answers { usages[group] = usage }
        count()
    }

    func add(_ space: VolumeSpace) {
        self.space = space
        count()
    }

    private func count() {
        open -= 1
        if open == 0 { done(usages, space) }
    }
}

/// The size in bytes of the volume that holds the node's data; -1 if it is unknown.
struct VolumeSpace: Sendable {
    var total: Int64 = -1
    /// The bytes that this node can still write.
    var usable: Int64 = -1

    /// May block, so call it on a worker thread.
    static func read(in environment: any NodeEnvironment) -> VolumeSpace {
        do throws(DiskError) {
            return VolumeSpace(total: try environment.disk.totalBytes(), usable: try environment.disk.freeBytes())
        } catch {
            environment.log(.warning, "cannot read the size of the disk: \(error)")
            return VolumeSpace()
        }
    }
}
