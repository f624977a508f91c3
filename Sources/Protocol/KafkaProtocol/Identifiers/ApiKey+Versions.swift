extension ApiKey {
    /// The first version with compact encodings and tagged fields (KIP-482), for both requests and responses; `Int16.max` if there is none.
    ///
    /// This repeats the schemas, because the header's version depends on it and is needed before the message is validated.
    public var firstFlexibleVersion: Int16 {
        switch self {
        case .saslHandshake, .offsetDelete: Int16.max
        case .alterPartitionReassignments, .listPartitionReassignments, .describeUserScramCredentials,
            .alterUserScramCredentials, .describeQuorum, .updateFeatures, .describeCluster, .describeProducers, .unregisterBroker,
            .describeTransactions, .listTransactions, .consumerGroupHeartbeat, .consumerGroupDescribe,
            .getTelemetrySubscriptions, .pushTelemetry, .listConfigResources, .describeTopicPartitions,
            .shareGroupHeartbeat, .shareGroupDescribe, .shareFetch, .shareAcknowledge, .streamsGroupHeartbeat,
            .streamsGroupDescribe, .describeShareGroupOffsets, .alterShareGroupOffsets, .deleteShareGroupOffsets:
            0
        case .writeTxnMarkers, .incrementalAlterConfigs, .describeClientQuotas, .alterClientQuotas: 1
        case .deleteRecords, .initProducerId, .describeAcls, .createAcls, .deleteAcls, .alterConfigs,
            .alterReplicaLogDirs, .describeLogDirs, .saslAuthenticate, .createPartitions, .createDelegationToken,
            .renewDelegationToken, .expireDelegationToken, .describeDelegationToken, .deleteGroups, .electLeaders:
            2
        case .findCoordinator, .listGroups, .apiVersions, .addPartitionsToTxn, .addOffsetsToTxn, .endTxn,
            .txnOffsetCommit:
            3
        case .heartbeat, .leaveGroup, .syncGroup, .deleteTopics, .offsetForLeaderEpoch, .describeConfigs: 4
        case .describeGroups, .createTopics: 5
        case .listOffsets, .offsetFetch, .joinGroup: 6
        case .offsetCommit: 8
        case .produce, .metadata: 9
        case .fetch: 12
        }
    }

    /// The request header version for this API and version: 2 for flexible versions, otherwise 1.
    public func requestHeaderVersion(_ version: Int16) -> Int16 {
        version >= firstFlexibleVersion ? 2 : 1
    }

    /// The response header version. ApiVersions always uses version 0, so that a client can read the response even if the server does not
    /// support the version of its request (KIP-511).
    public func responseHeaderVersion(_ version: Int16) -> Int16 {
        self != .apiVersions && version >= firstFlexibleVersion ? 1 : 0
    }
}
