import Environment
import KafkaProtocol

/// Which handler serves which API: the one place that knows all of them. ApiVersions and the check of versions in `RequestHead` are derived from it.
enum Router {
    static func serve(_ request: Request, on core: GatewayCore) {
        guard let handler = handler(for: request.apiKey) else { violated("the connection must reject unsupported APIs") }
        if core.shared.recovery.intercepts(request, on: core) { return }
        handler.serve(request, on: core)
    }

    static func versions(of apiKey: ApiKey) -> ClosedRange<Int16>? { handler(for: apiKey)?.versions }

    /// Exhaustive: a new API does not build until it stands here. nil: not served (yet); ApiVersions does not offer it.
    private static func handler(for apiKey: ApiKey) -> (any RequestHandler.Type)? {
        switch apiKey {
        case .apiVersions: ApiVersionsHandler.self
        case .produce: ProduceHandler.self
        case .initProducerId: InitProducerIdHandler.self
        case .fetch: FetchHandler.self
        case .listOffsets: ListOffsetsHandler.self
        case .offsetForLeaderEpoch: OffsetForLeaderEpochHandler.self
        case .deleteRecords: DeleteRecordsHandler.self
        case .describeProducers: DescribeProducersHandler.self
        case .metadata: MetadataHandler.self
        case .createTopics: CreateTopicsHandler.self
        case .deleteTopics: DeleteTopicsHandler.self
        case .createPartitions: CreatePartitionsHandler.self
        case .describeTopicPartitions: DescribeTopicPartitionsHandler.self
        case .describeConfigs: DescribeConfigsHandler.self
        case .alterConfigs: AlterConfigsHandler.self
        case .incrementalAlterConfigs: IncrementalAlterConfigsHandler.self
        case .listConfigResources: ListConfigResourcesHandler.self
        case .describeCluster: DescribeClusterHandler.self
        case .describeLogDirs: DescribeLogDirsHandler.self
        // Consumer groups.
        case .findCoordinator: FindCoordinatorHandler.self
        case .joinGroup: JoinGroupHandler.self
        case .syncGroup: SyncGroupHandler.self
        case .heartbeat: HeartbeatHandler.self
        case .leaveGroup: LeaveGroupHandler.self
        case .offsetCommit: OffsetCommitHandler.self
        case .offsetFetch: OffsetFetchHandler.self
        case .offsetDelete: OffsetDeleteHandler.self
        case .listGroups: ListGroupsHandler.self
        case .describeGroups: DescribeGroupsHandler.self
        case .deleteGroups: DeleteGroupsHandler.self
        case .consumerGroupHeartbeat, .consumerGroupDescribe: nil
        // Transactions.
        case .addPartitionsToTxn: AddPartitionsToTxnHandler.self
        case .addOffsetsToTxn: AddOffsetsToTxnHandler.self
        case .txnOffsetCommit: TxnOffsetCommitHandler.self
        case .endTxn: EndTxnHandler.self
        case .writeTxnMarkers: WriteTxnMarkersHandler.self
        case .describeTransactions: DescribeTransactionsHandler.self
        case .listTransactions: ListTransactionsHandler.self
        // Security.
        case .saslHandshake: SaslHandshakeHandler.self
        case .saslAuthenticate: SaslAuthenticateHandler.self
        case .describeUserScramCredentials: DescribeUserScramCredentialsHandler.self
        case .alterUserScramCredentials: AlterUserScramCredentialsHandler.self
        case .describeAcls: DescribeAclsHandler.self
        case .createAcls: CreateAclsHandler.self
        case .deleteAcls: DeleteAclsHandler.self
        case .describeClientQuotas: DescribeClientQuotasHandler.self
        case .alterClientQuotas: AlterClientQuotasHandler.self
        case .createDelegationToken: CreateDelegationTokenHandler.self
        case .renewDelegationToken: RenewDelegationTokenHandler.self
        case .expireDelegationToken: ExpireDelegationTokenHandler.self
        case .describeDelegationToken: DescribeDelegationTokenHandler.self
        // Cluster operations.
        case .electLeaders: ElectLeadersHandler.self
        case .alterPartitionReassignments: AlterPartitionReassignmentsHandler.self
        case .listPartitionReassignments: ListPartitionReassignmentsHandler.self
        case .unregisterBroker: UnregisterBrokerHandler.self
        case .describeQuorum: DescribeQuorumHandler.self
        case .updateFeatures: UpdateFeaturesHandler.self
        case .alterReplicaLogDirs: AlterReplicaLogDirsHandler.self
        // Telemetry, share groups, streams groups.
        case .getTelemetrySubscriptions, .pushTelemetry, .shareGroupHeartbeat, .shareGroupDescribe, .shareFetch, .shareAcknowledge,
            .streamsGroupHeartbeat, .streamsGroupDescribe, .describeShareGroupOffsets, .alterShareGroupOffsets, .deleteShareGroupOffsets:
            nil
        }
    }
}
