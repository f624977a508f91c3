import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import Raft
import Replication
import Storage
import Synchronization
import TransactionCoordinator

/// Lets the scrubbers of a node's cores take turns, so that those with work share the whole rate. Any thread.
final class ScrubPace: Sendable {
    private let reservedUntil = Mutex(Instant.origin)

    /// - Returns: when the reserved time ends.
    func reserve(_ time: Duration, at now: Instant) -> Instant {
        reservedUntil.withLock { end in
            end = max(end, now) + time
            return end
        }
    }
}

/// Verifies the files of all Raft groups of one core, at a bounded rate, so that damage is found while healthy copies still exist.
final class Scrubber {
    private let context: CoreContext
    private let disputes: ReplicaDisputes
    private let limits: ScrubLimits
    private let watch: JobWatch
    /// The Raft groups that this pass has not begun, last first.
    private var waiting: [RaftGroupID] = []
    private var current: (group: RaftGroupID, scrub: PartitionScrub)?
    private var passBegan: Instant?
    private var nextPass = Instant.origin
    /// Nil unless a partition could not be read.
    private var nextRetry: Instant?
    /// Nil while a step is running.
    private var due: Instant?

    private(set) var bytesRead: UInt64 = 0
    private(set) var passCount: UInt64 = 0
    /// Damaged manifests and checkpoints that were found. Each is written again at once.
    private(set) var rewrittenCount: UInt64 = 0

    /// Bytes that one step verifies.
    private static let stepBytes: Int64 = 1 << 20
    /// The minimum size that a step is charged for, so that many small files are also read at a bounded rate.
    private static let stepBytesMin: Int64 = 64 << 10
    private static let firstDelay: Duration = .seconds(60)
    /// A partition that could not be read is tried again after this time, in which the pass goes on.
    private static let retryInterval: Duration = .seconds(60)

    init(_ context: CoreContext, disputes: ReplicaDisputes, at now: Instant) {
        self.disputes = disputes
        self.context = context
        limits = context.limits.scrub
        watch = context.environment.watch(.scrubbing, patience: Self.retryInterval * 5)
        due = now + min(Self.firstDelay, limits.interval)
    }

    /// - Returns: when the next step is due.
    func turn(at now: Instant) -> Instant? {
        guard let due, due <= now else { return due }
        self.due = nil
        if passBegan == nil, now >= nextPass { beginPass(at: now) }
        if current == nil, let retry = nextRetry, now >= retry {
            nextRetry = nil
            watch.forgetGroups { context.engine.partition($0) != nil }
            waiting += watch.failedGroups
        }
        if let (group, scrub) = current {
            step(scrub, of: group)
        } else if let group = waiting.popLast() {
            begin(group)
        } else {
            if let began = passBegan.take() {
                passCount += 1
                nextPass = max(now + .milliseconds(1), began + limits.interval)
            }
            self.due = min(nextPass, nextRetry ?? nextPass)
        }
        return self.due
    }

    private func beginPass(at now: Instant) {
        passBegan = now
        // In a fixed order, a node that restarts more often than a pass takes would never reach the last groups.
        var random = context.environment.random(for: "scrub")
        waiting = context.replication.groups.shuffled(using: &random)
    }

    private func begin(_ group: RaftGroupID) {
        if let partition = context.engine.partition(group) {
            let scrub = PartitionScrub(partition, disputes: disputes)
            current = (group, scrub)
            return step(scrub, of: group)
        }
        watch.noteSuccess(of: .group(group))
        guard let replica = context.replication.replica(group), replica.hasCheckpoint else { return rest(after: 0) }
        let disk = context.environment.disk
        let isTransactions = context.gateway.transactions[group] != nil
        let covered = replica.checkpointedIndex
        replica.runOnWorker(on: context.environment.backgroundLane) {
            Self.checkpointFailure(of: group, through: covered, isTransactions: isTransactions, on: disk)
        } done: { [weak self] failure in
            guard let self else { return }
            if let failure, context.replication.replica(group) === replica {
                context.environment.log(.warning, "the checkpoint of Raft group \(group) is \(failure), and is written again")
                rewriteCheckpoint(of: group)
            }
            rest(after: 0)
        }
    }

    private func step(_ scrub: PartitionScrub, of group: RaftGroupID) {
        // The steps have a subject of their own, so that one which ends does not hide an earlier failure of its partition.
        let steps = JobSubject.named("a read of Raft group \(group)")
        watch.noteWork(on: steps)
        scrub.step(bytesMax: Self.stepBytes) { [weak self] outcome in
            guard let self else { return }
            watch.noteSuccess(of: steps)
            switch outcome {
            case .read(let bytes):
                bytesRead += UInt64(bytes)
                return rest(after: bytes)
            // This node reads as much for the comparisons of others, so those count toward the rate.
            case .compared(let bytes): return rest(after: bytes)
            case .manifestLost: rewriteCheckpoint(of: group)
            case .finished:
                current = nil
                watch.noteOutcome(of: .group(group), failure: scrub.failure)
                if scrub.failure != nil { nextRetry = context.environment.clock.now + Self.retryInterval }
            }
            rest(after: 0)
        }
    }

    private func rewriteCheckpoint(of group: RaftGroupID) {
        rewrittenCount += 1
        context.replication.replica(group)?.machine.noteDamagedCheckpoint()
        context.replication.checkpoint([group], always: true)
    }

    private func rest(after bytes: Int64) {
        let time = Duration.seconds(Double(max(bytes, Self.stepBytesMin)) / Double(max(1, limits.bytesPerSecond)))
        due = context.shares.scrubbing.reserve(time, at: context.environment.clock.now)
        context.wake()
    }

    /// Blocks.
    /// - Returns: nil if the checkpoint of the metadata or of a coordinator shard is intact, or cannot be opened now.
    private static func checkpointFailure(
        of group: RaftGroupID, through covered: LogIndex, isTransactions: Bool, on disk: any Disk
    ) -> String? {
        do throws(ImageCheckpointError) {
            let mark =
                if group == .metadata {
                    try MetadataCheckpoint.read(from: disk, directory: MetadataMachine.directory)?.mark
                } else if isTransactions {
                    try CoordinatorShard<Transactions>.readCheckpoint(of: group, from: disk)?.mark
                } else {
                    try CoordinatorShard<ConsumerGroups>.readCheckpoint(of: group, from: disk)?.mark
                }
            guard let mark else { return "missing" }
            return mark.index < covered ? "incomplete" : nil
        } catch {
            if case .disk(let error) = error { return error.isShortage ? nil : "unreadable (\(error))" }
            return "damaged"
        }
    }
}
