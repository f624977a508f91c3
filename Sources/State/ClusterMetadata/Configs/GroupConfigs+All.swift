// Generated from the settings' declarations. Do not edit. To update: scripts/generate/setting-tables
// swift-format-ignore-file

extension GroupConfigs {
    static let declared: [Entry] = [
        BrokerConfigs.groupConsumerHeartbeatInterval.entry,
        BrokerConfigs.groupConsumerSessionTimeout.entry,
        BrokerConfigs.groupConsumerAssignmentInterval.entry,
        StreamsConfigs.heartbeatInterval.entry,
        StreamsConfigs.sessionTimeout.entry,
        StreamsConfigs.assignmentInterval.entry,
        ShareMemberConfigs.heartbeatInterval.entry,
        ShareMemberConfigs.sessionTimeout.entry,
        ShareMemberConfigs.assignmentInterval.entry,
        Entry(config: ShareMemberConfigs.partitionMinMembers.definition),
        ShareDeliveryConfigs.lockMilliseconds.entry,
        ShareDeliveryConfigs.deliveryCountLimit.entry,
        ShareDeliveryConfigs.recordLocksMax.entry,
        Entry(config: ShareDeliveryConfigs.autoOffsetReset.definition),
        Entry(config: ShareDeliveryConfigs.isolationLevel.definition),
        Entry(config: ShareDeliveryConfigs.renewEnable.definition),
        Entry(config: ShareDeliveryConfigs.retryBackoff.definition),
        Entry(config: ShareDeliveryConfigs.retryBackoffMax.definition),
        Entry(config: ShareDeliveryConfigs.ordering.definition),
        Entry(config: ShareDeliveryConfigs.deadLetterTopic.definition),
        Entry(config: ShareDeliveryConfigs.deadLetterCopyEnable.definition),
        Entry(config: ShareDeliveryConfigs.deadLetterOwner.definition),
    ]
}
