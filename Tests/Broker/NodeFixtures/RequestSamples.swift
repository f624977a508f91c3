import KafkaMessages
package import KafkaProtocol
import NIOCore

/// A request of so many elements, for each API that takes lists. Half of the names are known, and stand there again and again; the others
/// exist nowhere.
package enum RequestSamples {
    package typealias Make = @Sendable (Int) -> any RequestMessage

    /// With the version in which it is sent.
    package static let all: [ApiKey: (version: Int16, make: Make)] = [
        .produce: (9, produce), .fetch: (12, fetch), .listOffsets: (7, listOffsets), .offsetForLeaderEpoch: (4, offsetForLeaderEpoch),
        .deleteRecords: (2, deleteRecords), .describeProducers: (0, describeProducers), .metadata: (12, metadata),
        .createTopics: (7, createTopics), .deleteTopics: (6, deleteTopics), .createPartitions: (3, createPartitions),
        .describeTopicPartitions: (0, describeTopicPartitions), .describeConfigs: (4, describeConfigs), .alterConfigs: (2, alterConfigs),
        .incrementalAlterConfigs: (1, incrementalAlterConfigs), .listConfigResources: (1, listConfigResources),
        .describeLogDirs: (4, describeLogDirs), .findCoordinator: (4, findCoordinator), .joinGroup: (9, joinGroup),
        .syncGroup: (5, syncGroup), .leaveGroup: (5, leaveGroup), .offsetCommit: (8, offsetCommit), .offsetFetch: (9, offsetFetch),
        .offsetDelete: (0, offsetDelete), .listGroups: (5, listGroups), .describeGroups: (5, describeGroups),
        .deleteGroups: (2, deleteGroups), .electLeaders: (2, electLeaders),
        .consumerGroupHeartbeat: (1, consumerGroupHeartbeat), .consumerGroupDescribe: (1, consumerGroupDescribe),
        .streamsGroupHeartbeat: (0, streamsGroupHeartbeat), .streamsGroupDescribe: (0, streamsGroupDescribe),
        .shareGroupHeartbeat: (1, shareGroupHeartbeat), .shareGroupDescribe: (1, shareGroupDescribe),
        .describeShareGroupOffsets: (1, describeShareOffsets), .alterShareGroupOffsets: (0, alterShareOffsets),
        .deleteShareGroupOffsets: (0, deleteShareOffsets), .shareFetch: (2, shareFetch), .shareAcknowledge: (2, shareAcknowledge),
        .alterReplicaLogDirs: (2, alterReplicaLogDirs), .describeQuorum: (2, describeQuorum), .updateFeatures: (1, updateFeatures),
        .alterPartitionReassignments: (1, alterPartitionReassignments), .listPartitionReassignments: (0, listPartitionReassignments),
        .addPartitionsToTxn: (3, addPartitionsToTxn), .txnOffsetCommit: (3, txnOffsetCommit), .writeTxnMarkers: (1, writeTxnMarkers),
        .describeTransactions: (0, describeTransactions), .listTransactions: (1, listTransactions),
        .describeUserScramCredentials: (0, describeUsers), .alterUserScramCredentials: (0, alterUsers),
        .createAcls: (3, createRules), .deleteAcls: (3, deleteRules), .describeClientQuotas: (1, describeQuotas),
        .alterClientQuotas: (1, alterQuotas), .createDelegationToken: (3, createToken), .describeDelegationToken: (3, describeTokens),
    ]

    /// What is served and takes no list.
    package static let without: Set<ApiKey> = [
        .apiVersions, .initProducerId, .heartbeat, .describeCluster, .unregisterBroker, .addOffsetsToTxn, .endTxn, .describeAcls,
        .saslHandshake, .saslAuthenticate, .renewDelegationToken, .expireDelegationToken,
    ]

    /// A topic, or a group: as long as real ones are.
    static func name(_ number: Int) -> String { number % 2 == 0 ? NodeFixture.topic : "there-is-no-such-name-\(number)" }

    // MARK: - Records

    @Sendable private static func produce(_ count: Int) -> any RequestMessage {
        ProduceRequest.with {
            $0.acks = -1
            $0.timeoutMs = 1000
            $0.topicData = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitionData = [.with { $0.index = Int32(number % 4) }]
                }
            }
        }
    }

    @Sendable private static func fetch(_ count: Int) -> any RequestMessage {
        FetchRequest.with {
            $0.maxBytes = 1 << 20
            $0.topics = (0..<count).map { number in
                .with {
                    $0.topic = name(number)
                    $0.partitions = [
                        .with {
                            $0.partition = Int32(number)
                            $0.partitionMaxBytes = 1 << 20
                        }
                    ]
                }
            }
        }
    }

    @Sendable private static func listOffsets(_ count: Int) -> any RequestMessage {
        ListOffsetsRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [
                        .with {
                            $0.partitionIndex = Int32(number % 5)
                            $0.timestamp = -1
                        }
                    ]
                }
            }
        }
    }

    @Sendable private static func offsetForLeaderEpoch(_ count: Int) -> any RequestMessage {
        OffsetForLeaderEpochRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.topic = name(number)
                    $0.partitions = [.with { $0.partition = Int32(number % 5) }]
                }
            }
        }
    }

    @Sendable private static func deleteRecords(_ count: Int) -> any RequestMessage {
        DeleteRecordsRequest.with {
            $0.timeoutMs = 1000
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [.with { $0.partitionIndex = Int32(number % 5) }]
                }
            }
        }
    }

    @Sendable private static func describeProducers(_ count: Int) -> any RequestMessage {
        DescribeProducersRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitionIndexes = [Int32(number % 5)]
                }
            }
        }
    }

    // MARK: - Topics and settings

    @Sendable private static func metadata(_ count: Int) -> any RequestMessage {
        MetadataRequest.with {
            $0.allowAutoTopicCreation = false
            $0.topics = (0..<count).map { number in .with { $0.name = name(number) } }
        }
    }

    @Sendable private static func createTopics(_ count: Int) -> any RequestMessage {
        CreateTopicsRequest.with {
            $0.validateOnly = true
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.numPartitions = 1
                    $0.replicationFactor = 1
                }
            }
        }
    }

    @Sendable private static func deleteTopics(_ count: Int) -> any RequestMessage {
        DeleteTopicsRequest.with {
            $0.topics = (0..<count).map { number in .with { $0.name = "there-is-no-such-name-\(number / 2)" } }
        }
    }

    @Sendable private static func createPartitions(_ count: Int) -> any RequestMessage {
        CreatePartitionsRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.count = 2
                }
            }
        }
    }

    @Sendable private static func describeTopicPartitions(_ count: Int) -> any RequestMessage {
        DescribeTopicPartitionsRequest.with { $0.topics = (0..<count).map { number in .with { $0.name = name(number) } } }
    }

    /// Fewer of those that exist: each has tens of settings.
    @Sendable private static func describeConfigs(_ count: Int) -> any RequestMessage {
        DescribeConfigsRequest.with {
            $0.resources = (0..<count).map { number in
                .with {
                    $0.resourceType = 2
                    $0.resourceName = name(number % 50 == 0 ? 0 : 2 * number + 1)
                }
            }
        }
    }

    @Sendable private static func alterConfigs(_ count: Int) -> any RequestMessage {
        AlterConfigsRequest.with {
            $0.validateOnly = true
            $0.resources = (0..<count).map { number in
                .with {
                    $0.resourceType = 32
                    $0.resourceName = name(number)
                    $0.configs = [
                        .with {
                            $0.name = "consumer.session.timeout.ms"
                            $0.value = "46000"
                        }
                    ]
                }
            }
        }
    }

    /// A list to which as many elements are added as there is room for.
    @Sendable private static func incrementalAlterConfigs(_ count: Int) -> any RequestMessage {
        IncrementalAlterConfigsRequest.with {
            $0.validateOnly = true
            $0.resources = [
                .with {
                    $0.resourceType = 2
                    $0.resourceName = NodeFixture.topic
                    $0.configs = [
                        .with {
                            $0.name = "cleanup.policy"
                            $0.configOperation = 2
                            // Half as many, so that the largest sample stays within the limit on strings.
                            $0.value = (0..<(count + 1) / 2).map { String($0, radix: 36) }.joined(separator: ",")
                        }
                    ]
                }
            ]
        }
    }

    @Sendable private static func listConfigResources(_ count: Int) -> any RequestMessage {
        ListConfigResourcesRequest.with { $0.resourceTypes = (0..<count).map { $0 % 2 == 0 ? 2 : 32 } }
    }

    @Sendable private static func describeLogDirs(_ count: Int) -> any RequestMessage {
        DescribeLogDirsRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.topic = name(number)
                    $0.partitions = [Int32(number)]
                }
            }
        }
    }

    @Sendable private static func electLeaders(_ count: Int) -> any RequestMessage {
        ElectLeadersRequest.with {
            $0.timeoutMs = 0
            $0.topicPartitions = (0..<count).map { number in
                .with {
                    $0.topic = name(number)
                    $0.partitions = [Int32(number % 5)]
                }
            }
        }
    }

    @Sendable private static func alterPartitionReassignments(_ count: Int) -> any RequestMessage {
        AlterPartitionReassignmentsRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [
                        .with {
                            $0.partitionIndex = Int32(number % 5)
                            $0.replicas = [1]
                        }
                    ]
                }
            }
        }
    }

    @Sendable private static func listPartitionReassignments(_ count: Int) -> any RequestMessage {
        ListPartitionReassignmentsRequest.with {
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitionIndexes = [Int32(number % 5)]
                }
            }
        }
    }
}
