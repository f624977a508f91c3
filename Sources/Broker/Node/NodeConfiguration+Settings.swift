package import ClusterMetadata
import Environment
import GroupCoordinator
import TransactionCoordinator

// Converts broker settings into the values that the node's parts are configured with.

extension NodeConfiguration {
    /// The broker settings that are in force on this node.
    package func brokerSettings(in image: MetadataImage) -> BrokerSettings { BrokerSettings(of: id, in: image, staticConfigs: settings) }
}

extension Limits {
    /// Applies the broker settings that correspond to limits. A limit whose setting is not set keeps its value.
    mutating func adopt(_ settings: BrokerSettings) {
        func adopt<Value>(_ key: BrokerKey<Value>, into limit: inout Value) {
            if let value = settings.explicit(key) { limit = value }
        }
        adopt(BrokerConfigs.socketRequestMaxBytes, into: &connections.frameBytesMax)
        adopt(BrokerConfigs.maxConnections, into: &connections.connectionsMax)
        adopt(BrokerConfigs.maxConnectionsPerIP, into: &connections.connectionsPerAddressMax)
        adopt(BrokerConfigs.fetchMaxBytes, into: &fetchBytesMax)
        adopt(BrokerConfigs.maxIncrementalFetchSessionCacheSlots, into: &fetchSessionsMax)
        adopt(BrokerConfigs.maxRequestPartitionSizeLimit, into: &metadata.describedPartitionsMax)
        adopt(BrokerConfigs.logRetentionCheckInterval, into: &recordLog.retentionInterval)
        if let lag = settings.explicit(BrokerConfigs.replicaLagTimeMax) { raft.lagTimeMax = max(.seconds(1), lag) }
        if let idle = settings.explicit(BrokerConfigs.connectionsMaxIdle) { connections.idleMax = idle < .zero ? nil : idle }
        if let overrides = settings.explicit(BrokerConfigs.maxConnectionsPerIPOverrides) {
            connections.connectionsOfAddressMax = Dictionary(
                ConfigKind.list(overrides).compactMap(ConfigRule.addressCount).map { ($0.address, $0.count) }, uniquingKeysWith: { $1 })
        }
    }
}

extension GroupSettings {
    init(_ settings: BrokerSettings) {
        let least = settings[BrokerConfigs.groupMinSessionTimeoutMilliseconds]
        self.init(
            sessionTimeoutMilliseconds: least...max(least, settings[BrokerConfigs.groupMaxSessionTimeoutMilliseconds]),
            membersMax: settings[BrokerConfigs.groupMaxSize], offsetMetadataMax: settings[BrokerConfigs.offsetMetadataMaxBytes],
            offsetsRetentionMilliseconds: settings[BrokerConfigs.offsetsRetention].components.seconds * 1000,
            historyRetentionMilliseconds: settings[BrokerConfigs.offsetsHistoryRetention].components.seconds * 1000,
            expiryInterval: settings[BrokerConfigs.offsetsRetentionCheckInterval])
        initialRebalanceDelay = settings[BrokerConfigs.groupInitialRebalanceDelay]
    }
}

extension TransactionSettings {
    init(_ settings: BrokerSettings, firstEpoch: Int16) {
        self.init(
            timeoutMillisecondsMax: settings[BrokerConfigs.transactionMaxTimeoutMilliseconds],
            expirationMilliseconds: Int64(settings[BrokerConfigs.transactionalIDExpirationMilliseconds]),
            expiryInterval: settings[BrokerConfigs.transactionRemoveExpiredTransactionCleanupInterval])
        self.firstEpoch = firstEpoch
    }
}
