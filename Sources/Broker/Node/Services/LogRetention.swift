import ClusterMetadata
import Environment
import Gateway
import RecordLog
import Replication
import Storage

/// Applies retention to the partitions of a core, expires their idle producers, and has their obsolete files removed. Its rounds also show
/// the partitions to the ``HangingTransactionAborter``.
final class LogRetention: CoreService {
    /// The time between two rounds over all partitions. With very many it is longer: see `roundStretch`.
    static let roundInterval: Duration = .seconds(10)
    private static let partitionsPerInterval = 10_000
    /// How long retention runs in every round after the disk was full.
    private static let eagerTime: Duration = .seconds(300)
    /// As in Kafka, the first check comes soon after the start. Otherwise a node that restarts often would never apply retention.
    private static let firstRetention: Duration = .seconds(30)
    private static let patienceMin: Duration = .seconds(120)

    private let context: CoreContext
    private let health: NodeHealth
    private let features: PartitionFeatures
    private let featureServices: FeatureServices
    private let hangingTransactions: HangingTransactionAborter
    private let stalledTransactions: StalledTransactionWatch
    private let fullFollowers: FullFollowerRetention
    private let retentionInterval: Duration
    private let watch: JobWatch
    private var nextRound: Instant
    private var nextRetention: Instant
    /// Nil unless producers expire so soon that they need passes between the rounds.
    private var nextExpiry: Instant?
    private var eagerUntil = Instant.origin
    private var pass: Pass?
    /// The partition of the current round that is nearest to its limit on producers.
    private var producerUsage: LimitUsage?

    private struct Pass {
        var isRound: Bool
        var isRetention: Bool
        var slices: SlicedPass
    }

    init(_ context: CoreContext, health: NodeHealth, featureServices: FeatureServices, at now: Instant) {
        self.context = context
        self.health = health
        self.featureServices = featureServices
        features = context.partitionFeatures
        stalledTransactions = StalledTransactionWatch(context)
        fullFollowers = FullFollowerRetention(context)
        hangingTransactions = HangingTransactionAborter(context, stalls: stalledTransactions)
        retentionInterval = context.limits.recordLog.retentionInterval
        watch = context.environment.watch(.retention, patience: max(retentionInterval * 3, Self.patienceMin))
        nextRound = now + Self.roundInterval
        nextRetention = now + min(Self.firstRetention, retentionInterval)
        let settings = BrokerSettings(staticConfigs: context.configuration.settings)
        nextExpiry = Self.expiryInterval(for: settings[BrokerConfigs.producerIDExpiration]).map { now + $0 }
    }

    /// A producer expires up to two passes late.
    private static func expiryInterval(for expiration: Duration) -> Duration? {
        expiration / 4 < roundInterval ? max(.seconds(1), expiration / 4) : nil
    }

    func turn(at now: Instant) -> Instant? {
        let isRound = now >= nextRound
        let isRetention = now >= nextRetention
        if pass == nil, isRound || isRetention || now >= nextExpiry ?? nextRound {
            nextExpiry = Self.expiryInterval(for: producerExpiration).map { now + $0 * roundStretch }
            if isRound { nextRound = now + Self.roundInterval * roundStretch }
            if isRetention { nextRetention = now + retentionInterval }
            pass = Pass(isRound: isRound, isRetention: isRetention, slices: SlicedPass(context, at: now))
        }
        if var current = pass {
            let isRound = current.isRound
            let isRetention = current.isRetention
            let hasEnded = current.slices.step(at: now) { visit($0, isRound: isRound, isRetention: isRetention) }
            if hasEnded { endPass() } else { pass = current }
        }
        return pass?.slices.next ?? min(nextRound, nextRetention, nextExpiry ?? nextRound)
    }

    private var featuresCanFreeSpace: Bool { featureServices.observers.contains { $0.canFreeSpace } }

    /// Rounds over very many partitions are rarer, unless they may have to free disk space.
    private var roundStretch: Int {
        let stretch = context.engine.count / Self.partitionsPerInterval
        return stretch > 1 && !featuresCanFreeSpace && context.replication.hasSpaceForRecords ? stretch : 1
    }

    private func endPass() {
        if pass?.isRound == true {
            context.problems.limits.set("producers-\(context.index)", producerUsage.take().map { [$0] } ?? [])
            stalledTransactions.finishRound()
            hangingTransactions.finishRound()
            fullFollowers.runRound()
            watch.forgetGroups { context.engine.partition($0)?.isLeading == true }
            context.replication.retryFailedCheckpoints()
            if context.isHome { restockManifestReserve() }
        }
        pass = nil
        features.needingTurns = features.needingTurns.filter { !context.engine.partitions(needingTurnsOf: $0).isEmpty }
    }

    private func restockManifestReserve() {
        let reserve = context.shares.manifestReserve
        guard reserve.needsRestocking else { return }
        context.environment.backgroundLane.run { [environment = context.environment] in reserve.restock(in: environment) }
    }

    private func visit(_ groups: ArraySlice<RaftGroupID>, isRound: Bool, isRetention: Bool) {
        let wall = context.environment.clock.wallTime
        let confirmed = context.environment.clock.confirmedWallTime
        let corrections = context.environment.clock.corrections
        let now = context.environment.clock.now
        // On a full disk, retention runs in every round, because writes are rejected until it frees space.
        let isPressed = isRound && !context.replication.hasSpaceForRecords
        // The first deletion often frees just enough, while the operator is still shortening the retention of other topics.
        // It may have done so before any round of this core has seen the disk full.
        let reserve = context.limits.journal.freeBytesReserve
        if isPressed || isRound && health.diskRoomBytes ?? .max < reserve { eagerUntil = now + Self.eagerTime }
        let isEager = isRound && now < eagerUntil
        // A follower stops above the reserve, as soon as the leader's next entries do not fit.
        let isNearlyFull = isPressed || isRound && featuresCanFreeSpace && health.diskRoomBytes ?? .max < reserve / 2
        let expiration = producerExpiration
        var withFiles: [RaftGroupID] = []
        for group in groups {
            guard let partition = context.engine.partition(group) else { continue }
            if isRetention || isEager { partition.retention.enforce(at: confirmed, corrections, isPressed: isPressed, reportingTo: watch) }
            if isNearlyFull { for observer in featureServices.observers { observer.freeSpace(of: partition, at: wall) } }
            if isRound || nextExpiry != nil { partition.producers.expire(silentFor: expiration) }
            if isRound {
                producerUsage = partition.producers.usage(above: producerUsage?.ratio ?? -1) ?? producerUsage
                hangingTransactions.inspect(partition)
                stalledTransactions.inspect(partition)
                for observer in featureServices.observers { observer.inspect(partition) }
            }
            features.include(partition)
            if partition.hasFilesToRemove { withFiles.append(partition.group) }
        }
        if !withFiles.isEmpty { context.replication.checkpoint(withFiles, always: true) }
    }

    private var producerExpiration: Duration {
        context.configuration.brokerSettings(in: context.gateway.metadata)[BrokerConfigs.producerIDExpiration]
    }
}
