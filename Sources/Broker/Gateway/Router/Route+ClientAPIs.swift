import Environment

extension Route {
    /// The APIs of producers and consumers, with the parts that each handler gets. `AdminHandlers` and the features have the others.
    package static let clientAPIs: [Route] = [
        // Connection
        Route { ApiVersionsHandler(cluster: $0.cluster, routes: $0.router.routes) },

        // Authentication
        Route { SaslAuthenticateHandler(authenticator: $0.authenticator) },
        Route { SaslHandshakeHandler(authenticator: $0.authenticator) },

        // Metadata
        Route {
            MetadataHandler(
                localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, cluster: $0.cluster, accessControl: $0.accessControl,
                leaderWaits: $0.leaderWaits,
                topicCreator: $0.topicCreator, workers: $0.workers, featureParts: $0.shared.featureParts)
        },

        // Produce
        Route {
            InitProducerIdHandler(cluster: $0.cluster, coordinatorClient: $0.coordinatorClient, producerIDs: $0.producerIDs)
        },
        Route {
            ProduceHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, cluster: $0.cluster,
                accessControl: $0.accessControl, workers: $0.workers,
                allowances: $0.allowances, partitions: $0.partitions, appendQueues: $0.appendQueues,
                transactionalAppends: $0.transactionalAppends, starter: $0)
        },

        // Fetch
        Route {
            FetchHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster,
                fetchSessions: $0.shared.fetchSessions, cluster: $0.cluster, accessControl: $0.accessControl, quotas: $0.quotas,
                workers: $0.workers, partitions: $0.partitions, fetchWaits: $0.fetchWaits)
        },

        // Records
        Route { DeleteRecordsHandler(cluster: $0.cluster, partitions: $0.partitions) },
        Route { DescribeProducersHandler(partitions: $0.partitions) },
        Route { ListOffsetsHandler(partitions: $0.partitions) },
        Route { OffsetForLeaderEpochHandler(partitions: $0.partitions) },

        // Consumer groups
        Route {
            ConsumerGroupDescribeHandler(cluster: $0.cluster, accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient)
        },
        Route {
            ConsumerGroupHeartbeatHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, peerClient: $0.shared.peerClient, cluster: $0.cluster,
                coordinatorClient: $0.coordinatorClient,
                disconnects: $0.disconnects, gate: $0.groupAdmission)
        },
        Route {
            StreamsGroupDescribeHandler(cluster: $0.cluster, accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient)
        },
        Route { DeleteGroupsHandler(coordinatorClient: $0.coordinatorClient) },
        Route { DescribeGroupsHandler(accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient) },
        Route {
            FindCoordinatorHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, peerClient: $0.shared.peerClient,
                cluster: $0.cluster, leaderWaits: $0.leaderWaits)
        },
        Route { HeartbeatHandler(localNode: $0.shared.localNode, coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects) },
        Route { JoinGroupHandler(coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects, gate: $0.groupAdmission) },
        Route {
            LeaveGroupHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, peerClient: $0.shared.peerClient,
                coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects)
        },
        Route {
            ListGroupsHandler(
                cluster: $0.cluster, accessControl: $0.accessControl, shardLister: $0.shardLister, workers: $0.workers)
        },
        Route {
            OffsetCommitHandler(
                cluster: $0.cluster, coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects, gate: $0.groupAdmission)
        },
        Route { OffsetDeleteHandler(cluster: $0.cluster, coordinatorClient: $0.coordinatorClient) },
        Route {
            OffsetFetchHandler(
                cluster: $0.cluster, accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient, gate: $0.groupAdmission,
                sources: $0.offsetSources)
        },
        Route { SyncGroupHandler(coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects) },

        // Transactions
        Route { AddOffsetsToTxnHandler(cluster: $0.cluster, transactionJoiner: $0.transactionJoiner) },
        Route { AddPartitionsToTxnHandler(cluster: $0.cluster, accessControl: $0.accessControl, transactionJoiner: $0.transactionJoiner) },
        Route {
            DescribeTransactionsHandler(cluster: $0.cluster, accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient)
        },
        Route { EndTxnHandler(coordinatorClient: $0.coordinatorClient) },
        Route {
            ListTransactionsHandler(
                runtime: $0.runtime, cluster: $0.cluster, accessControl: $0.accessControl, shardLister: $0.shardLister,
                workers: $0.workers)
        },
        Route {
            TxnOffsetCommitHandler(
                cluster: $0.cluster, coordinatorClient: $0.coordinatorClient, transactionJoiner: $0.transactionJoiner,
                disconnects: $0.disconnects, gate: $0.groupAdmission)
        },
        Route { WriteTxnMarkersHandler(partitions: $0.partitions) },
    ]
}
