extension BrokerConfigs {
    /// Every broker setting, in the order of the documentation.
    package static let sections: [Section] = [
        Section(title: "Node identity and listeners", configs: identity),
        Section(title: "TLS", configs: tls),
        Section(title: "Authentication", configs: authentication),
        Section(title: "Authorization", configs: authorization),
        Section(title: "Topics", configs: topics),
        Section(title: "Replication", configs: replication),
        Section(title: "Topic defaults", configs: topicDefaults + coarser),
        Section(
            title: "Tiered storage",
            configs: [archiveID.definition, archiveRestore.definition, archiveTakeoverEpoch.definition, archiveUsersEnable.definition]),
        Section(title: "Connections and requests", configs: connections),
        Section(title: "Producers and transactions", configs: producers),
        Section(title: "Consumer groups and offsets", configs: groups),
        Section(title: "The consumer group protocol (KIP-848)", configs: consumerProtocol),
        Section(title: "Members of share groups", configs: ShareMemberConfigs.ofBroker),
        Section(title: "Delivery to share groups", configs: ShareDeliveryConfigs.ofBroker),
        Section(title: "Without effect", configs: stored),
    ]

    private static let identity: [ConfigDefinition] = [
        nodeID.definition, brokerID.definition, brokerRack.definition, replicaSelectorClass.definition, listeners.definition,
        advertisedListeners.definition, singleAddressListeners.definition, listenerSecurityProtocolMap.definition, logDir.definition,
        logDirs.definition, nodeState.definition,
        nodeAllowLowerFaultTolerance.definition, proxyProtocolListeners.definition, proxyProtocolTrustedAddresses.definition,
    ]

    private static let tls: [ConfigDefinition] = [
        sslKeystoreLocation.definition, sslTruststoreLocation.definition, sslKeyPassword.definition, sslClientAuth.definition,
        sslEnabledProtocols.definition, sslCipherSuites.definition, sslPrincipalMappingRules.definition, sslKeystoreType.definition,
        sslTruststoreType.definition, sslKeystorePassword.definition, sslTruststorePassword.definition,
    ]

    private static let authentication: [ConfigDefinition] = [
        saslEnabledMechanisms.definition, connectionsMaxReauth.definition, connectionFailedAuthenticationDelay.definition,
        saslServerMaxReceiveSize.definition, saslOAuthBearerJWKSEndpointURL.definition, saslOAuthBearerJWKSEndpointTokenFile.definition,
        saslOAuthBearerJWKSEndpointRefresh.definition, saslOAuthBearerJWKSEndpointRetryBackoff.definition,
        saslOAuthBearerJWKSEndpointRetryBackoffMax.definition, saslOAuthBearerExpectedAudience.definition,
        saslOAuthBearerExpectedIssuer.definition, saslOAuthBearerExpectedScope.definition, saslOAuthBearerClockSkew.definition,
        saslOAuthBearerSubClaimName.definition, saslOAuthBearerScopeClaimName.definition, delegationTokenSecretKey.definition,
        delegationTokenMaxLifetimeMilliseconds.definition, delegationTokenExpiryTimeMilliseconds.definition,
    ]

    private static let authorization: [ConfigDefinition] = [
        authorizerClassName.definition, superUsers.definition, allowEveryoneIfNoACLFound.definition, authorizerTrial.definition,
        securityDowngradeEnable.definition, quotaWindowNum.definition, quotaWindowSize.definition,
    ]

    private static let topics: [ConfigDefinition] = [
        autoCreateTopicsEnable.definition, numPartitions.definition, defaultReplicationFactor.definition, deleteTopicEnable.definition,
        logCleanerBackoff.definition, logCleanerDedupeBufferSize.definition, logCleanerEnable.definition,
        logRetentionCheckInterval.definition,
    ]

    private static let replication: [ConfigDefinition] = [
        autoLeaderRebalanceEnable.definition,
        replicaLagTimeMax.definition, leaderThrottledRate.definition, followerThrottledRate.definition, catchUpRate.definition,
    ]

    private static let coarser: [ConfigDefinition] = [
        logRetentionHours.definition, logRetentionMinutes.definition, logRollHours.definition,
    ]

    private static let connections: [ConfigDefinition] = [
        maxConnections.definition, maxConnectionsPerIP.definition, maxConnectionsPerIPOverrides.definition, connectionsMaxIdle.definition,
        socketRequestMaxBytes.definition, fetchMaxBytes.definition, maxIncrementalFetchSessionCacheSlots.definition,
        maxRequestPartitionSizeLimit.definition,
    ]

    private static let producers: [ConfigDefinition] = [
        producerIDExpiration.definition, transactionMaxTimeoutMilliseconds.definition, transactionalIDExpirationMilliseconds.definition,
        transactionRemoveExpiredTransactionCleanupInterval.definition,
    ]

    private static let groups: [ConfigDefinition] = [
        groupMinSessionTimeoutMilliseconds.definition, groupMaxSessionTimeoutMilliseconds.definition, groupMaxSize.definition,
        groupInitialRebalanceDelay.definition, groupResetOperation.definition, offsetMetadataMaxBytes.definition,
        offsetsRetention.definition,
        offsetsRetentionCheckInterval.definition, offsetsHistoryRetention.definition,
    ]

    private static let consumerProtocol: [ConfigDefinition] = [
        groupCoordinatorRebalanceProtocols.definition, groupConsumerAssignors.definition, groupConsumerHeartbeatInterval.definition,
        groupConsumerMinHeartbeatInterval.definition, groupConsumerMaxHeartbeatInterval.definition, groupConsumerSessionTimeout.definition,
        groupConsumerMinSessionTimeout.definition, groupConsumerMaxSessionTimeout.definition, groupConsumerAssignmentInterval.definition,
        groupConsumerMinAssignmentInterval.definition, groupConsumerMaxAssignmentInterval.definition, groupConsumerMaxSize.definition,
        groupConsumerMigrationPolicy.definition,
    ]

    /// The broker settings that supply the defaults of topic settings.
    private static let topicDefaults: [ConfigDefinition] = TopicConfigs.all.compactMap { topic in
        guard let name = topic.brokerName, topic.config.effect == .honoured else { return nil }
        return topicDefault(topic, name)
    }

    static func topicDefault(_ topic: TopicConfigs.Definition, _ name: String) -> ConfigDefinition {
        var definition = topic.config
        definition.name = name
        // If it is not set, the setting in coarser units applies, and that one reports the default.
        if !topic.coarser.isEmpty || name == "log.flush.interval.ms" { definition.defaultValue = nil }
        if !topic.coarser.isEmpty {
            definition.documentation += " If not set, \(topic.coarser.map(\.name).joined(separator: ", or else ")) applies."
        }
        return definition
    }
}
