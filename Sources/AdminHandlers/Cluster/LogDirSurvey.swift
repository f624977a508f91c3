import ClusterMetadata
import Environment
import Gateway
import Storage

/// Gathers what several cores and the disk tell. Confined to the core that asks.
final class LogDirSurvey {
    private var open: Int
    private var usages: [RaftGroupID: PartitionUsage] = [:]
    private var space = VolumeSpace()
    private let done: ([RaftGroupID: PartitionUsage], VolumeSpace) -> Void

    /// - Parameter open: how many answers are expected.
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

/// How large the volume is on which the node keeps its data, in bytes; -1: it does not tell.
struct VolumeSpace: Sendable {
    var total: Int64 = -1
    /// What this node may still write.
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
