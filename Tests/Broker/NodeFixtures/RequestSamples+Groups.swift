import KafkaMessages
import KafkaProtocol
import NIOCore

// Requests of groups and transactions.

extension RequestSamples {
    @Sendable static func findCoordinator(_ count: Int) -> any RequestMessage {
        FindCoordinatorRequest.with { $0.coordinatorKeys = (0..<count).map(name) }
    }

    @Sendable static func joinGroup(_ count: Int) -> any RequestMessage {
        JoinGroupRequest.with {
            $0.groupId = "protocols-\(count)"
            $0.sessionTimeoutMs = 10_000
            $0.protocolType = "consumer"
            $0.protocols = (0..<count).map { number in .with { $0.name = "there-is-no-such-name-\(number)" } }
        }
    }

    @Sendable static func syncGroup(_ count: Int) -> any RequestMessage {
        SyncGroupRequest.with {
            $0.groupId = NodeFixture.topic
            $0.protocolType = "consumer"
            $0.protocolName = "range"
            $0.assignments = (0..<count).map { number in .with { $0.memberId = name(number) } }
        }
    }

    @Sendable static func leaveGroup(_ count: Int) -> any RequestMessage {
        LeaveGroupRequest.with {
            $0.groupId = NodeFixture.topic
            $0.members = (0..<count).map { number in .with { $0.memberId = name(number) } }
        }
    }

    @Sendable static func consumerGroupHeartbeat(_ count: Int) -> any RequestMessage {
        ConsumerGroupHeartbeatRequest.with {
            ($0.groupId, $0.memberId, $0.rebalanceTimeoutMs) = ("subscriptions-\(count)", "member", 10_000)
            ($0.subscribedTopicNames, $0.topicPartitions) = ((0..<count).map(name), [])
        }
    }

    @Sendable static func consumerGroupDescribe(_ count: Int) -> any RequestMessage {
        ConsumerGroupDescribeRequest.with { $0.groupIds = (0..<count).map(name) }
    }

    @Sendable static func streamsGroupHeartbeat(_ count: Int) -> any RequestMessage {
        var topology = StreamsGroupHeartbeatRequest.Topology()
        topology.subtopologies = [.with { ($0.subtopologyId, $0.sourceTopics) = ("0", (0..<count).map(name)) }]
        return StreamsGroupHeartbeatRequest.with {
            ($0.groupId, $0.memberId, $0.rebalanceTimeoutMs, $0.topology) = ("application-\(count)", "member", 10_000, topology)
            ($0.instanceId, $0.rackId, $0.taskOffsets, $0.taskEndOffsets) = (nil, nil, nil, nil)
        }
    }

    @Sendable static func streamsGroupDescribe(_ count: Int) -> any RequestMessage {
        StreamsGroupDescribeRequest.with { $0.groups = (0..<count).map(name) }
    }

    @Sendable static func shareGroupHeartbeat(_ count: Int) -> any RequestMessage {
        ShareGroupHeartbeatRequest.with {
            ($0.groupId, $0.memberId, $0.subscribedTopicNames) = ("workers-\(count)", "member", (0..<count).map(name))
            $0.rackId = nil
        }
    }

    @Sendable static func shareGroupDescribe(_ count: Int) -> any RequestMessage {
        ShareGroupDescribeRequest.with { $0.groupIds = (0..<count).map(name) }
    }

    @Sendable static func describeShareOffsets(_ count: Int) -> any RequestMessage {
        var group = DescribeShareGroupOffsetsRequest.Group.with { $0.groupId = "unused-queue" }
        group.topics = (0..<count).map { number in .with { ($0.topic, $0.partitions) = (name(number), [Int32(number % 5)]) } }
        return DescribeShareGroupOffsetsRequest.with { $0.groups = [group] }
    }

    @Sendable static func alterShareOffsets(_ count: Int) -> any RequestMessage {
        AlterShareGroupOffsetsRequest.with {
            $0.groupId = "queue"
            $0.topics = (0..<count).map { number in
                .with {
                    $0.topic = name(number)
                    $0.partitions = [.with { $0.partitionIndex = Int32(number % 5) }]
                }
            }
        }
    }

    @Sendable static func deleteShareOffsets(_ count: Int) -> any RequestMessage {
        DeleteShareGroupOffsetsRequest.with {
            $0.groupId = "queue"
            $0.topics = (0..<count).map { number in .with { $0.topic = name(number) } }
        }
    }

    @Sendable static func shareFetch(_ count: Int) -> any RequestMessage {
        var request = ShareFetchRequest.with { ($0.groupId, $0.memberId, $0.maxRecords) = ("queue", "member", 10) }
        request.topics = (0..<count).map { number in
            .with { ($0.topicId, $0.partitions) = (KafkaUUID(high: 1, low: .init(number)), [ShareFetchRequest.Partition()]) }
        }
        return request
    }

    @Sendable static func shareAcknowledge(_ count: Int) -> any RequestMessage {
        var request = ShareAcknowledgeRequest.with { ($0.groupId, $0.memberId, $0.shareSessionEpoch) = ("queue", "member", -1) }
        let partition = ShareAcknowledgeRequest.Partition.with { $0.acknowledgementBatches = [.with { $0.acknowledgeTypes = [1] }] }
        request.topics = (0..<count).map { number in
            .with { ($0.topicId, $0.partitions) = (KafkaUUID(high: 1, low: .init(number)), [partition]) }
        }
        return request
    }

    @Sendable static func offsetCommit(_ count: Int) -> any RequestMessage {
        OffsetCommitRequest.with {
            $0.groupId = "offsets"
            $0.generationIdOrMemberEpoch = -1
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [.with { $0.partitionIndex = Int32(number % 5) }]
                }
            }
        }
    }

    @Sendable static func offsetDelete(_ count: Int) -> any RequestMessage {
        OffsetDeleteRequest.with {
            $0.groupId = "offsets"
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [.with { $0.partitionIndex = Int32(number % 5) }]
                }
            }
        }
    }

    @Sendable static func addPartitionsToTxn(_ count: Int) -> any RequestMessage {
        AddPartitionsToTxnRequest.with {
            $0.v3AndBelowTransactionalId = "transactions"
            $0.v3AndBelowTopics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [Int32(number % 5)]
                }
            }
        }
    }

    @Sendable static func txnOffsetCommit(_ count: Int) -> any RequestMessage {
        TxnOffsetCommitRequest.with {
            $0.transactionalId = "transactions"
            $0.groupId = "offsets"
            $0.topics = (0..<count).map { number in
                .with {
                    $0.name = name(number)
                    $0.partitions = [.with { $0.partitionIndex = Int32(number % 5) }]
                }
            }
        }
    }

    @Sendable static func writeTxnMarkers(_ count: Int) -> any RequestMessage {
        WriteTxnMarkersRequest.with {
            $0.markers = (0..<count).map { number in
                .with {
                    $0.producerId = Int64(number)
                    $0.topics = [
                        .with {
                            $0.name = name(number)
                            $0.partitionIndexes = [0]
                        }
                    ]
                }
            }
        }
    }

    @Sendable static func describeTransactions(_ count: Int) -> any RequestMessage {
        DescribeTransactionsRequest.with { $0.transactionalIds = (0..<count).map(name) }
    }

    @Sendable static func listTransactions(_ count: Int) -> any RequestMessage {
        ListTransactionsRequest.with {
            $0.stateFilters = (0..<count).map(name)
            $0.producerIdFilters = (0..<count).map { Int64($0) }
        }
    }

    @Sendable static func offsetFetch(_ count: Int) -> any RequestMessage {
        OffsetFetchRequest.with {
            $0.groups = (0..<count).map { number in
                .with {
                    $0.groupId = name(number)
                    $0.topics = [
                        .with {
                            $0.name = NodeFixture.topic
                            $0.partitionIndexes = [0]
                        }
                    ]
                }
            }
        }
    }

    @Sendable static func listGroups(_ count: Int) -> any RequestMessage {
        ListGroupsRequest.with { $0.statesFilter = (0..<count).map(name) }
    }

    @Sendable static func describeGroups(_ count: Int) -> any RequestMessage {
        DescribeGroupsRequest.with { $0.groups = (0..<count).map(name) }
    }

    @Sendable static func deleteGroups(_ count: Int) -> any RequestMessage {
        DeleteGroupsRequest.with { $0.groupsNames = (0..<count).map(name) }
    }
}
