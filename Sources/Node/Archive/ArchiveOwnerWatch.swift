import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import RecordLog
import Replication

/// Finds out whether this node's cluster owns the archive, and tells the operator if it does not. Runs on the home core.
///
/// It asks the store when the node starts and for each flush, and repeats that only while the answer is no. After a yes, `OwnedArchive`
/// asks before writes. A cluster below `FeatureLevel.archiveManifest` cannot own an archive, but it stops if another cluster does.
final class ArchiveOwnerWatch: CoreService {
    private static let interval: Duration = .seconds(1)
    private static let pauseMax: Duration = .seconds(30)
    /// How long the controller may take to claim the archive before the other nodes report that they are waiting.
    private static let claimTimeMax: Duration = .seconds(30)
    private static let problemKey = "archive owner"

    private let context: CoreContext
    private let store: OwnedArchive
    private var next = Instant.origin
    private var nextCheck = Instant.origin
    private var pause = ArchiveOwnerWatch.interval
    private var isChecking = false
    private var hasMetadataChanged = true
    private var archiveID = ""
    /// Since when the cluster has had a topic that writes to the archive; nil if it has none.
    private var neededSince: Instant?
    /// Why the last check failed.
    private var failure: String?
    private var problem: NodeProblem?
    private var usesManifest = false
    private var hasChecked = false
    private let participant: Int
    /// The latest flush for which a check has begun.
    private var flushSerial = 0

    init(_ context: CoreContext, store: OwnedArchive) {
        (self.context, self.store) = (context, store)
        participant = context.node.gateway.archive.flushes.addParticipant()
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        hasMetadataChanged = true
        if delta.brokersConfigured || delta.nodesChanged { next = .origin }
    }

    func turn(at now: Instant) -> Instant? {
        let serial = context.node.gateway.archive.flushes.serial(at: now)
        let isFlushNew = serial ?? 0 > flushSerial && !isChecking
        guard now >= next || isFlushNew else { return next }
        next = now + (serial == nil ? Self.interval : ArchiveFlushes.interval)
        let image = context.gateway.metadata
        if hasMetadataChanged, image.clusterID != .zero { adopt(image, at: now) }
        let standing = store.standing
        if standing.refusal == nil { pause = Self.interval }
        if isFlushNew { flushSerial = serial ?? 0 }
        if !isChecking, isFlushNew && neededSince != nil || now >= nextCheck && needsCheck(standing, isFlushing: serial != nil) { check() }
        report(standing, at: now)
        if serial != nil { context.node.gateway.archive.flushes.note(flushProgress(image), serial: flushSerial, from: participant) }
        return next
    }

    private func needsCheck(_ standing: OwnedArchive.Standing, isFlushing: Bool) -> Bool {
        switch standing {
        case .owned: isFlushing && failure != nil
        case .foreign, .misplaced: neededSince != nil
        case .unknown where usesManifest: neededSince != nil || !archiveID.isEmpty
        case .unknown: neededSince != nil && (!hasChecked || isFlushing && failure != nil)
        }
    }

    /// A flush must not succeed because of what an idle node remembers, or because nobody leads the settings and the offsets.
    private func flushProgress(_ image: MetadataImage) -> ArchiveFlushes.Progress {
        guard neededSince != nil else { return ArchiveFlushes.Progress() }
        guard !isChecking else { return ArchiveFlushes.Progress(waiting: 1) }
        let shared = context.node.gateway
        let hasLeaders = shared.leaders.leader(of: .metadata) != nil && shared.leaderlessShards(image) == 0
        return ArchiveFlushes.Progress(failing: failure == nil && shared.archive.obstacle == nil && hasLeaders ? 0 : 1)
    }

    private func adopt(_ image: MetadataImage, at now: Instant) {
        hasMetadataChanged = false
        archiveID = context.node.configuration.brokerSettings(in: image)[BrokerConfigs.archiveID]
        if !usesManifest, image.featureLevel >= FeatureLevel.archiveManifest { (usesManifest, neededSince) = (true, nil) }
        context.node.gateway.archive.expect(clusterID: "\(image.clusterID)", archiveID: archiveID)
        neededSince = image.topics.values.contains(where: \.writesToArchive) ? neededSince ?? now : nil
        // A restore takes over the archive, and then creates topics.
        (nextCheck, pause) = (now, Self.interval)
    }

    private func check() {
        isChecking = true
        let (store, asked) = (store, archiveID)
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> String? in
            do throws(ObjectStoreError) {
                try store.check()
                return nil
            } catch {
                return "\(error)"
            }
        } done: { [weak self] (failure: String?) in
            guard let self else { return }
            if let failure, failure != self.failure { context.environment.log(.warning, "cannot read the archive's owner: \(failure)") }
            (isChecking, self.failure, next) = (false, failure, .origin)
            if failure == nil { hasChecked = true }
            if asked == archiveID { (nextCheck, pause) = (context.environment.clock.now + pause, min(pause * 2, Self.pauseMax)) }
            context.wake()
        }
    }

    private func report(_ standing: OwnedArchive.Standing, at now: Instant) {
        var obstacle = standing.refusal
        if standing == .unknown {
            let isOverdue = neededSince.map { now - $0 >= Self.claimTimeMax } ?? false
            obstacle = usesManifest ? failure ?? (isOverdue ? obstacle : nil) : nil
        }
        context.node.gateway.archive.note(obstacle: obstacle)
        let current = neededSince == nil ? nil : Self.problem(with: standing)
        guard current != problem else { return }
        if let current {
            context.environment.log(.error, "\(current.text): \(current.remedy)")
        } else if standing.refusal == nil {
            context.environment.log(.info, "this cluster owns the archive, and writes to it again")
        }
        problem = current
        context.node.problems.set(Self.problemKey, current)
    }

    private static func problem(with standing: OwnedArchive.Standing) -> NodeProblem? {
        switch standing {
        case .unknown, .owned: nil
        case .foreign:
            NodeProblem(
                .archiveNotOwned, standing.refusal ?? "",
                remedy: "if the topics were restored into that cluster, move the clients there and stop this one; "
                    + "if this cluster has never used the archive, give it a prefix of its own")
        case .misplaced:
            NodeProblem(
                .archiveMisplaced, standing.refusal ?? "",
                remedy: "give every node the same archive settings, or copy the archive to the new location; "
                    + "to begin a new archive without the old one's objects, delete the cluster setting \(BrokerConfigs.archiveID.name)")
        }
    }
}
