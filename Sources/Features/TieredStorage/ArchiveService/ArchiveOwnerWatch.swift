import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import Replication
import Storage
import TieredStorage

/// Finds out whether this node's cluster owns the archive, and tells the operator if it does not. Runs on the home core.
///
/// It asks the store when the node starts and for each flush, and repeats that only while the answer is no. After a yes, `OwnedArchive`
/// asks before writes.
final class ArchiveOwnerWatch: CoreService {
    /// The latest check of the owner. Each case has why the last finished one failed, or nil.
    private enum Check {
        /// None has ended since the metadata changed.
        case due(failure: String?)
        /// - `isOutdated`: the metadata has changed since it began.
        case running(failure: String?, isOutdated: Bool)
        /// - `next`: when it may be repeated.
        case ended(failure: String?, next: Instant)

        var failure: String? {
            switch self {
            case .due(let failure), .running(let failure, _), .ended(let failure, _): failure
            }
        }

        var isRunning: Bool { if case .running = self { true } else { false } }
    }

    private static let interval: Duration = .seconds(1)
    /// How long the controller may take to claim the archive before the other nodes report that they are waiting.
    private static let claimTimeMax: Duration = .seconds(30)
    private static let problemKey = "archive owner"

    private let context: CoreContext
    private let status: ArchiveStanding
    private let health: NodeHealth
    private let store: OwnedArchive
    private let participant: Int
    private var next = Instant.origin
    private var check = Check.due(failure: nil)
    private var pause = RetryPause(ArchiveOwnerWatch.interval ... .seconds(30))
    private var hasMetadataChanged = true
    /// Since when the cluster has had a topic that writes to the archive; nil if it has none.
    private var neededSince: Instant?
    private var problem: NodeProblem?
    /// The latest flush for which a check has begun.
    private var flushSerial = 0

    init(_ context: CoreContext, status: ArchiveStanding, health: NodeHealth, store: OwnedArchive) {
        self.context = context
        self.status = status
        self.health = health
        self.store = store
        participant = status.flushes.addParticipant()
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        hasMetadataChanged = true
        if delta.brokersConfigured || delta.nodesChanged { next = .origin }
    }

    func turn(at now: Instant) -> Instant? {
        let serial = status.flushes.serial(at: now)
        let isFlushNew = serial ?? 0 > flushSerial && !check.isRunning
        guard now >= next || isFlushNew else { return next }
        next = now + (serial == nil ? Self.interval : ArchiveFlushes.interval)
        let image = context.gateway.metadata
        if hasMetadataChanged, image.clusterID != .zero { adopt(image, at: now) }
        let standing = store.standing
        switch standing {
        case .owned: pause.reset()
        // The heartbeat is read at a steady pace.
        case .unconfirmed where check.failure == nil: pause.reset()
        default: break
        }
        if isFlushNew { flushSerial = serial ?? 0 }
        if isFlushNew && neededSince != nil || isCheckDue(standing, isFlushing: serial != nil, at: now) { beginCheck() }
        report(standing, at: now)
        if serial != nil { status.flushes.note(flushProgress(image), serial: flushSerial, from: participant) }
        return next
    }

    private func isCheckDue(_ standing: OwnedArchive.Standing, isFlushing: Bool, at now: Instant) -> Bool {
        switch check {
        case .due: break
        case .running: return false
        case .ended(_, let next): guard now >= next else { return false }
        }
        switch standing {
        case .owned: return isFlushing && check.failure != nil
        case .unknown, .foreign: return neededSince != nil || !store.expected.archiveID.isEmpty
        case .misplaced: return neededSince != nil
        case .unconfirmed, .outdated: return true
        }
    }

    /// A flush must not succeed because of what an idle node remembers, or because nobody leads the settings and the offsets.
    private func flushProgress(_ image: MetadataImage) -> ArchiveFlushes.Progress {
        guard neededSince != nil else { return ArchiveFlushes.Progress() }
        guard !check.isRunning else { return ArchiveFlushes.Progress(waiting: 1) }
        if case .unconfirmed = store.standing, check.failure == nil { return ArchiveFlushes.Progress(waiting: 1) }
        let hasLeaders = context.liveCluster.leader(of: .metadata) != nil && health.leaderlessShards(image) == 0
        return ArchiveFlushes.Progress(failing: check.failure == nil && status.obstacle == nil && hasLeaders ? 0 : 1)
    }

    private func adopt(_ image: MetadataImage, at now: Instant) {
        hasMetadataChanged = false
        var expected = OwnedArchive.Expectation()
        expected.clusterID = "\(image.clusterID)"
        expected.mark = ArchiveMark(in: image)
        expected.archiveID = context.configuration.brokerSettings(in: image)[BrokerConfigs.archiveID]
        store.expect(expected)
        neededSince = image.topics.values.contains(where: \.writesToArchive) ? neededSince ?? now : nil
        // A restore takes over the archive, and then creates topics.
        check = check.isRunning ? .running(failure: check.failure, isOutdated: true) : .due(failure: check.failure)
        pause.reset()
    }

    private func beginCheck() {
        check = .running(failure: check.failure, isOutdated: false)
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { [store] _ -> String? in
            do throws(ObjectStoreError) {
                try store.check()
                return nil
            } catch {
                return "\(error)"
            }
        } done: { [weak self] (failure: String?) in
            guard let self, case .running(let former, let isOutdated) = check else { return }
            if let failure, failure != former { context.environment.log(.warning, "cannot read the archive's owner: \(failure)") }
            check = isOutdated ? .due(failure: failure) : .ended(failure: failure, next: context.environment.clock.now + pause.failed())
            next = .origin
            context.wake()
        }
    }

    // MARK: - Reporting

    private func report(_ standing: OwnedArchive.Standing, at now: Instant) {
        var obstacle = standing.refusal
        var current = neededSince == nil ? nil : problem(with: standing)
        switch standing {
        case .unknown:
            let isOverdue = neededSince.map { now - $0 >= Self.claimTimeMax } ?? false
            obstacle = check.failure ?? (isOverdue ? obstacle : nil)
        case .unconfirmed: obstacle = check.failure
        case .outdated(_, _, let isRecorded): (obstacle, current) = isRecorded ? (obstacle, problem(with: standing)) : (nil, nil)
        case .owned, .foreign, .misplaced: break
        }
        status.note(obstacle: obstacle)
        guard current != problem else { return }
        if let current {
            context.environment.log(.error, "\(current.text): \(current.remedy)")
        } else if standing.refusal == nil {
            context.environment.log(.info, "this cluster owns the archive, and writes to it again")
        }
        problem = current
        context.problems.set(Self.problemKey, current)
    }

    private func problem(with standing: OwnedArchive.Standing) -> NodeProblem? {
        let text = standing.refusal ?? ""
        switch standing {
        case .unknown, .owned, .unconfirmed: return nil
        case .foreign where store.expected.archiveID.isEmpty:
            return NodeProblem(
                .archiveNotOwned, text,
                remedy:
                    "to continue that cluster's topics here, run `martlet archive restore`; otherwise give this cluster a prefix of its own, or stop it"
            )
        case .foreign:
            return NodeProblem(
                .archiveNotOwned, text,
                remedy: "that cluster has restored the topics: move the clients there and stop this one, or undo the restore with "
                    + "`martlet archive reclaim` on this one")
        case .misplaced:
            return NodeProblem(
                .archiveMisplaced, text,
                remedy: "give every node the same archive settings, or copy the archive to the new location; "
                    + "to begin a new archive with the records on the nodes, run `martlet archive reclaim`")
        case .outdated:
            return NodeProblem(
                .archiveAhead, text,
                remedy:
                    "a copy for a drill needs nothing, and can still read; to get the archive's newer records, run `martlet archive restore` "
                    + "on a new cluster; to discard them and continue from this cluster's state, stop the other cluster and run "
                    + "`martlet archive reclaim`")
        }
    }
}
