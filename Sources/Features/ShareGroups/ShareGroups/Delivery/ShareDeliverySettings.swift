import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import ShareDelivery

/// The settings that are in force for one share group.
struct ShareDeliverySettings: Equatable {
    var rules = DeliveryRules()
    let offsetReset: ShareOffsetReset
    let committedOnly: Bool
    let deadLetterTopic: String
    let copiesDeadLetters: Bool
    let deadLetterOwner: ConfigOwner

    /// Fewer ranges than this are not worth the log entries that move them.
    private static let parkedRangesMax = 4096

    init(of group: Name, in cluster: ClusterState, limits: ShareLimits) {
        let own = cluster.metadata.groupConfigs[group.text] ?? [:]
        let broker = cluster.settings
        // Releases without share groups stored any text.
        offsetReset = ShareOffsetReset(ShareDeliveryConfigs.autoOffsetReset.value(in: own)) ?? .latest
        committedOnly = ShareDeliveryConfigs.isolationLevel.value(in: own) == "read_committed"
        deadLetterTopic = ShareDeliveryConfigs.deadLetterTopic.value(in: own)
        copiesDeadLetters = ShareDeliveryConfigs.deadLetterCopyEnable.value(in: own)
        deadLetterOwner = ConfigOwner(setting: ShareDeliveryConfigs.deadLetterOwner.value(in: own))
        rules.lockDuration = .milliseconds(Self.lockMilliseconds(of: group, in: cluster))
        rules.deliveryCountLimit = Self.deliveryCountLimit(of: group, in: cluster)
        rules.locksMax = ShareDeliveryConfigs.recordLocksMax.value(in: own, broker)
        rules.allowsRenewal = ShareDeliveryConfigs.renewEnable.value(in: own)
        rules.backoff = ShareDeliveryConfigs.retryBackoff.value(in: own)
        rules.backoffMax = ShareDeliveryConfigs.retryBackoffMax.value(in: own)
        rules.ordersByKey = ShareDeliveryConfigs.ordering.value(in: own) == "key"
        rules.readsCommitted = committedOnly
        rules.writesDeadLetters = !deadLetterTopic.isEmpty
        rules.parkedRangesMax = max(2, min(Self.parkedRangesMax, limits.orderedRecordsMax / 32, limits.unfinishedRangesMax / 4))
    }

    static func deliveryCountLimit(of group: Name, in cluster: ClusterState) -> Int {
        ShareDeliveryConfigs.deliveryCountLimit.value(in: cluster.metadata.groupConfigs[group.text] ?? [:], cluster.settings)
    }

    static func lockMilliseconds(of group: Name, in cluster: ClusterState) -> Int32 {
        Int32(clamping: ShareDeliveryConfigs.lockMilliseconds.value(in: cluster.metadata.groupConfigs[group.text] ?? [:], cluster.settings))
    }
}
