package import Gateway

extension Route {
    /// The APIs that administer the cluster, with the parts that each handler gets.
    package static let adminAPIs: [Route] = [
        // Topics
        Route {
            CreatePartitionsHandler(
                shared: $0.shared, cluster: $0.cluster, quotas: $0.quotas, leaderWaits: $0.leaderWaits,
                controllerClient: $0.controllerClient)
        },
        Route {
            CreateTopicsHandler(
                shared: $0.shared, cluster: $0.cluster, accessControl: $0.accessControl, quotas: $0.quotas, leaderWaits: $0.leaderWaits,
                topicCreator: $0.topicCreator)
        },
        Route { DeleteTopicsHandler(cluster: $0.cluster, quotas: $0.quotas, controllerClient: $0.controllerClient) },
        Route { DescribeTopicPartitionsHandler(shared: $0.shared, cluster: $0.cluster, accessControl: $0.accessControl) },

        // Configs
        Route { AlterConfigsHandler(configAlterer: ConfigAlterer($0)) },
        Route { DescribeConfigsHandler(shared: $0.shared, cluster: $0.cluster) },
        Route { IncrementalAlterConfigsHandler(configAlterer: ConfigAlterer($0)) },
        Route { ListConfigResourcesHandler(shared: $0.shared, cluster: $0.cluster) },

        // Cluster
        Route { AlterPartitionReassignmentsHandler(cluster: $0.cluster, controllerClient: $0.controllerClient) },
        Route { AlterReplicaLogDirsHandler(shared: $0.shared, cluster: $0.cluster) },
        Route { DescribeClusterHandler(shared: $0.shared, cluster: $0.cluster, accessControl: $0.accessControl) },
        Route { DescribeLogDirsHandler(runtime: $0.runtime, shared: $0.shared, cluster: $0.cluster, partitions: $0.partitions) },
        Route { DescribeQuorumHandler(runtime: $0.runtime, shared: $0.shared, cluster: $0.cluster) },
        Route { ElectLeadersHandler(runtime: $0.runtime, shared: $0.shared, cluster: $0.cluster, leaderWaits: $0.leaderWaits) },
        Route { ListPartitionReassignmentsHandler(cluster: $0.cluster) },
        Route {
            UnregisterBrokerHandler(runtime: $0.runtime, shared: $0.shared, cluster: $0.cluster, controllerClient: $0.controllerClient)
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
                runtime: $0.runtime, shared: $0.shared, accessControl: $0.accessControl, workers: $0.workers,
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

extension ConfigAlterer {
    fileprivate init(_ core: GatewayCore) {
        self.init(shared: core.shared, accessControl: core.accessControl, controllerClient: core.controllerClient)
    }
}

extension DelegationTokens {
    fileprivate init(_ core: GatewayCore) { self.init(shared: core.shared, controllerClient: core.controllerClient) }
}
