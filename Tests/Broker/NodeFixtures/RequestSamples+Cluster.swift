import KafkaMessages
import KafkaProtocol
import NIOCore

// Requests about the cluster and its users.

extension RequestSamples {
    @Sendable static func alterReplicaLogDirs(_ count: Int) -> any RequestMessage {
        AlterReplicaLogDirsRequest.with {
            $0.dirs = [
                .with {
                    $0.path = "/elsewhere"
                    $0.topics = (0..<count).map { number in
                        .with {
                            $0.name = name(number)
                            $0.partitions = [Int32(number)]
                        }
                    }
                }
            ]
        }
    }

    @Sendable static func describeQuorum(_ count: Int) -> any RequestMessage {
        DescribeQuorumRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.topicName = name(number)
                    $0.partitions = [.with { $0.partitionIndex = Int32(number) }]
                }
            }
        }
    }

    @Sendable static func describeUsers(_ count: Int) -> any RequestMessage {
        DescribeUserScramCredentialsRequest.with { $0.users = (0..<count).map { number in .with { $0.name = name(number) } } }
    }

    @Sendable static func alterUsers(_ count: Int) -> any RequestMessage {
        AlterUserScramCredentialsRequest.with {
            $0.deletions = (0..<count).map { number in .with { ($0.name, $0.mechanism) = (name(number), 1) } }
        }
    }

    @Sendable static func updateFeatures(_ count: Int) -> any RequestMessage {
        UpdateFeaturesRequest.with {
            $0.featureUpdates = (0..<count).map { number in
                .with {
                    $0.feature = name(number)
                    $0.maxVersionLevel = 1
                }
            }
        }
    }

    @Sendable static func createRules(_ count: Int) -> any RequestMessage {
        CreateAclsRequest.with {
            $0.creations = (0..<count).map { number in
                .with {
                    ($0.resourceType, $0.resourceName, $0.principal, $0.host) = (2, name(number), "User:\(number)", "*")
                    ($0.operation, $0.permissionType) = (3, 3)
                }
            }
        }
    }

    @Sendable static func deleteRules(_ count: Int) -> any RequestMessage {
        DeleteAclsRequest.with {
            $0.filters = (0..<count).map { number in
                .with {
                    ($0.resourceTypeFilter, $0.resourceNameFilter, $0.patternTypeFilter) = (2, name(number), 3)
                    ($0.principalFilter, $0.hostFilter, $0.operation, $0.permissionType) = ("User:\(number)", nil, 1, 1)
                }
            }
        }
    }

    @Sendable static func describeQuotas(_ count: Int) -> any RequestMessage {
        DescribeClientQuotasRequest.with {
            $0.components = (0..<count).map { number in
                .with { ($0.entityType, $0.matchType, $0.match) = (name(number), 0, "x") }
            }
        }
    }

    @Sendable static func alterQuotas(_ count: Int) -> any RequestMessage {
        AlterClientQuotasRequest.with {
            $0.entries = (0..<count).map { number in
                .with {
                    $0.entity = [.with { ($0.entityType, $0.entityName) = ("user", name(number)) }]
                    $0.ops = [.with { ($0.key, $0.value) = ("producer_byte_rate", 1000) }]
                }
            }
        }
    }

    @Sendable static func createToken(_ count: Int) -> any RequestMessage {
        CreateDelegationTokenRequest.with {
            $0.renewers = (0..<count).map { number in .with { ($0.principalType, $0.principalName) = ("User", name(number)) } }
        }
    }

    @Sendable static func describeTokens(_ count: Int) -> any RequestMessage {
        DescribeDelegationTokenRequest.with {
            $0.owners = (0..<count).map { number in .with { ($0.principalType, $0.principalName) = ("User", name(number)) } }
        }
    }
}
