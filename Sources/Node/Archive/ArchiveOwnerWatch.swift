import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import RecordLog

/// Finds out whether this node's cluster owns the archive, and tells the operator if it does not. Runs on the home core.
///
/// It asks the store when the node starts, and repeats that only while the answer is no. After a yes, `OwnedArchive` asks before writes.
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

    init(_ context: CoreContext, store: OwnedArchive) { (self.context, self.store) = (context, store) }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        hasMetadataChanged = true
        if delta.brokersConfigured { next = .origin }
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return next }
        next = now + Self.interval
        let image = context.gateway.metadata
        guard image.featureLevel >= FeatureLevel.archiveManifest else { return next }
        if hasMetadataChanged { adopt(image, at: now) }
        let standing = store.standing
        if standing.refusal == nil {
            (failure, pause) = (nil, Self.interval)
        } else if !isChecking, now >= nextCheck, neededSince != nil || !archiveID.isEmpty && standing == .unknown {
            check()
        }
        report(standing, at: now)
        return next
    }

    private func adopt(_ image: MetadataImage, at now: Instant) {
        hasMetadataChanged = false
        archiveID = context.node.configuration.brokerSettings(in: image)[BrokerConfigs.archiveID]
        store.expect(clusterID: "\(image.clusterID)", archiveID: archiveID)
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
            if asked == archiveID { (nextCheck, pause) = (context.environment.clock.now + pause, min(pause * 2, Self.pauseMax)) }
            context.wake()
        }
    }

    private func report(_ standing: OwnedArchive.Standing, at now: Instant) {
        let isClaimRecent = standing == .unknown && neededSince.map { now - $0 < Self.claimTimeMax } ?? true
        context.node.gateway.archive.note(
            obstacle: standing == .unknown ? failure ?? (isClaimRecent ? nil : standing.refusal) : standing.refusal)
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
                    + "otherwise give this cluster a prefix of its own")
        case .misplaced:
            NodeProblem(
                .archiveMisplaced, standing.refusal ?? "",
                remedy: "give every node the same archive settings, or copy the archive to the new location; "
                    + "to begin a new archive instead, delete the cluster setting \(BrokerConfigs.archiveID.name)")
        }
    }
}
