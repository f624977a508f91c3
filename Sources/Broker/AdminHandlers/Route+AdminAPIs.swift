import Environment
package import Gateway

extension Route {
    /// The APIs that administer the cluster, with the parts that each handler gets.
    package static let adminAPIs: [Route] = [
        // Topics
        Route {
            CreatePartitionsHandler(
                localNode: $0.shared.localNode, cluster: $0.cluster, quotas: $0.quotas, leaderWaits: $0.leaderWaits,
                controllerClient: $0.controllerClient)
        },
        Route {
            CreateTopicsHandler(
                localNode: $0.shared.localNode, cluster: $0.cluster, accessControl: $0.accessControl, quotas: $0.quotas,
                leaderWaits: $0.leaderWaits,
                topicCreator: $0.topicCreator)
        },
        Route {
            DeleteTopicsHandler(
                cluster: $0.cluster, quotas: $0.quotas, controllerClient: $0.controllerClient, accessControl: $0.accessControl,
                servesRegistry: $0.shared.servesRegistry)
        },
        Route {
            DescribeTopicPartitionsHandler(
                localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, cluster: $0.cluster, accessControl: $0.accessControl)
        },
        Route {
            StreamsGroupHeartbeatHandler(
                localNode: $0.shared.localNode, cluster: $0.cluster, accessControl: $0.accessControl, quotas: $0.quotas,
                topicCreator: $0.topicCreator, coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects, gate: $0.groupAdmission
            )
        },

        // Configs
        Route { AlterConfigsHandler(configAlterer: ConfigAlterer($0)) },
        Route { DescribeConfigsHandler(localNode: $0.shared.localNode, cluster: $0.cluster) },
        Route { IncrementalAlterConfigsHandler(configAlterer: ConfigAlterer($0)) },
        Route { ListConfigResourcesHandler(localNode: $0.shared.localNode, cluster: $0.cluster) },

        // Cluster
        Route { AlterPartitionReassignmentsHandler(cluster: $0.cluster, controllerClient: $0.controllerClient) },
        Route { AlterReplicaLogDirsHandler(localNode: $0.shared.localNode, cluster: $0.cluster) },
        Route {
            DescribeClusterHandler(
                cluster: $0.cluster, accessControl: $0.accessControl, released: ReleasedOperations(administration: $0.administration))
        },
        Route {
            DescribeLogDirsHandler(runtime: $0.runtime, localNode: $0.shared.localNode, cluster: $0.cluster, partitions: $0.partitions)
        },
        Route {
            DescribeQuorumHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, peerClient: $0.shared.peerClient,
                recovery: $0.shared.recovery, cluster: $0.cluster)
        },
        Route {
            ElectLeadersHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, peerClient: $0.shared.peerClient,
                cluster: $0.cluster, leaderWaits: $0.leaderWaits)
        },
        Route { ListPartitionReassignmentsHandler(liveCluster: $0.shared.liveCluster, cluster: $0.cluster) },
        Route {
            UnregisterBrokerHandler(
                runtime: $0.runtime, localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, peerClient: $0.shared.peerClient,
                cluster: $0.cluster, controllerClient: $0.controllerClient)
        },
        Route { UpdateFeaturesHandler(controllerClient: $0.controllerClient) },

        // ACLs
        Route { CreateAclsHandler(accessControl: $0.accessControl, controllerClient: $0.controllerClient) },
        Route { DeleteAclsHandler(cluster: $0.cluster, accessControl: $0.accessControl, controllerClient: $0.controllerClient) },
        Route { DescribeAclsHandler(cluster: $0.cluster, accessControl: $0.accessControl) },

        // Quotas
        Route { AlterClientQuotasHandler(controllerClient: $0.controllerClient) },
        Route { DescribeClientQuotasHandler(cluster: $0.cluster) },

        // SCRAM credentials
        Route { AlterUserScramCredentialsHandler(controllerClient: $0.controllerClient) },
        Route { DescribeUserScramCredentialsHandler(cluster: $0.cluster) },

        // Delegation tokens
        Route {
            CreateDelegationTokenHandler(
                runtime: $0.runtime, limitRejections: $0.shared.limitRejections, accessControl: $0.accessControl, workers: $0.workers,
                controllerClient: $0.controllerClient, delegationTokens: DelegationTokens($0))
        },
        Route {
            DescribeDelegationTokenHandler(
                runtime: $0.runtime, cluster: $0.cluster, accessControl: $0.accessControl, delegationTokens: DelegationTokens($0))
        },
        Route { ExpireDelegationTokenHandler(delegationTokens: DelegationTokens($0)) },
        Route { RenewDelegationTokenHandler(delegationTokens: DelegationTokens($0)) },
    ]
}

extension AdminRoute {
    package static let describeNode = AdminRoute {
        DescribeNodeHandler(
            localNode: $0.shared.localNode, liveCluster: $0.shared.liveCluster, meter: $0.shared.quotas, refusals: $0.shared.refusals,
            featureParts: $0.shared.featureParts, health: $0.shared.health, cluster: $0.cluster, accessControl: $0.accessControl)
    }

    package static let balanceCluster = AdminRoute {
        BalanceClusterHandler(
            cluster: $0.cluster, accessControl: $0.accessControl, controllerClient: $0.controllerClient,
            survey: MoveSurvey(runtime: $0.runtime, peerClient: $0.shared.peerClient))
    }
}

extension ConfigAlterer {
    fileprivate init(_ core: GatewayCore) {
        self.init(localNode: core.shared.localNode, accessControl: core.accessControl, controllerClient: core.controllerClient)
    }
}

extension DelegationTokens {
    fileprivate init(_ core: GatewayCore) { self.init(localNode: core.shared.localNode, controllerClient: core.controllerClient) }
}
