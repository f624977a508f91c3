package import ClusterMetadata
import Environment
import KafkaMessages
package import KafkaProtocol

/// The plans of the requests that group and transaction coordinators serve. A plan is nil if this node's own handler is to respond.
///
/// Most of these requests are retried even if their outcome is unknown, because their clients would do the same after NOT_COORDINATOR.
package struct CoordinatorPlans {
    package typealias Whole<Message: RequestMessage> = RequestPlan<Message, Message.Response>

    let request: Request
    package let metadata: MetadataImage
    let workers: RequestWorkers

    package func group(_ name: String) -> Destination? { metadata.shards.map { .shard($0.group(for: name)) } }

    private func transaction(_ name: String?) -> Destination? {
        guard let name, let shards = metadata.transactionShards else { return nil }
        return .shard(shards.group(for: name))
    }

    /// The code that stands for a response with an error for each partition.
    private static func code(of codes: [ErrorCode]) -> ErrorCode {
        codes.contains(.notCoordinator) ? .notCoordinator : codes.first { !$0.isNone } ?? .none
    }

    /// Joins the lists of all nodes. Two of them may list a shard whose leadership is moving.
    /// - Parameter unreachable: the error if a node does not respond.
    private func list<Message>(
        _ message: Message, from nodes: [NodeID], code: WritableKeyPath<Message.Response, ErrorCode>, unreachable: ErrorCode
    ) -> Whole<Message> where Message.Response: NameListResponse {
        var plan = Whole<Message>.gathered(message, from: nodes) {
            .with { $0[keyPath: code] = unreachable }
        } merge: { responses in
            var merged = responses.first { !$0[keyPath: code].isNone } ?? responses[0]
            merged.entries = responses.flatMap(\.entries)
            return merged
        }
        plan.respond = { [workers] request, response in response.sendSorted(to: request, on: workers) }
        return plan
    }

    // MARK: - Members

    func joinGroup(_ message: JoinGroupRequest) -> Whole<JoinGroupRequest>? {
        .whole(
            message, to: group(message.groupId), .inOrder, code: { $0.errorCode },
            failure: { code in
                .with {
                    $0.errorCode = code
                    $0.memberId = message.memberId
                }
            })
    }

    func syncGroup(_ message: SyncGroupRequest) -> Whole<SyncGroupRequest>? {
        .whole(message, to: group(message.groupId), .inOrder, code: \.errorCode)
    }

    func heartbeat(_ message: HeartbeatRequest) -> Whole<HeartbeatRequest>? {
        .whole(message, to: group(message.groupId), .always, code: \.errorCode)
    }

    func leaveGroup(_ message: LeaveGroupRequest) -> Whole<LeaveGroupRequest>? {
        var plan = Whole<LeaveGroupRequest>.whole(message, to: group(message.groupId), .inOrder, code: \.errorCode)
        plan?.outlivesConnection = true
        return plan
    }

    /// A heartbeat omits the fields that have not changed. After an unknown outcome the member must send all of them (KIP-848), so that the
    /// coordinator repeats the assignment and accepts the previous epoch. The retry does that in the member's place.
    func consumerGroupHeartbeat(_ message: ConsumerGroupHeartbeatRequest, in session: ForwardingSession) -> Whole<
        ConsumerGroupHeartbeatRequest
    >? {
        var full = message
        if let known = session.fullHeartbeat, message.memberEpoch > 0, known.groupId.hasSameBytes(as: message.groupId),
            known.memberId.hasSameBytes(as: message.memberId)
        {
            if full.rebalanceTimeoutMs < 0 { full.rebalanceTimeoutMs = known.rebalanceTimeoutMs }
            full.instanceId = full.instanceId ?? known.instanceId
            full.rackId = full.rackId ?? known.rackId
            full.subscribedTopicNames = full.subscribedTopicNames ?? known.subscribedTopicNames
            full.subscribedTopicRegex = full.subscribedTopicRegex ?? known.subscribedTopicRegex
            full.serverAssignor = full.serverAssignor ?? known.serverAssignor
            full.topicPartitions = full.topicPartitions ?? known.topicPartitions
        }
        let isFull = message.memberEpoch >= 0 && !full.memberId.isEmpty && full.rebalanceTimeoutMs >= 0 && full.topicPartitions != nil
        session.fullHeartbeat = isFull && request.body.readableBytes <= Self.rememberedHeartbeatBytesMax ? full : nil
        var plan = Whole<ConsumerGroupHeartbeatRequest>.whole(
            message, to: group(message.groupId), isFull ? .inOrder : .ifRejected, code: \.errorCode)
        plan?.compose = { [full] _, isRetry in isRetry && isFull ? full : message }
        plan?.outlivesConnection = message.memberEpoch < 0
        return plan
    }

    /// A member with a larger heartbeat gets NOT_COORDINATOR after a failover, and repeats the heartbeat itself.
    private static let rememberedHeartbeatBytesMax = 16 << 10

    // MARK: - Offsets

    func offsetCommit(_ message: OffsetCommitRequest) -> Whole<OffsetCommitRequest>? {
        OffsetCommitHandler.refreshStaleMetadata(of: request, message, metadata)
        // On a direct listener, a member's commit takes effect at most once. Another client would repeat its commit after later ones.
        let isRepeated = request.connection.forwarding != nil || message.memberId.isEmpty
        let retry: RetryRule = isRepeated ? .inOrder : .ifRejected
        return .whole(message, to: group(message.groupId), retry) { response in
            Self.code(of: response.topics.flatMap { $0.partitions.map(\.errorCode) })
        } failure: { code in
            var response = OffsetCommitResponse()
            response.topics = message.topics.map { topic in
                .with {
                    $0.name = topic.name
                    $0.topicId = topic.topicId
                    $0.partitions = topic.partitions.map { asked in
                        .with {
                            $0.partitionIndex = asked.partitionIndex
                            $0.errorCode = code
                        }
                    }
                }
            }
            return response
        }
    }

    func txnOffsetCommit(_ message: TxnOffsetCommitRequest) -> Whole<TxnOffsetCommitRequest>? {
        .whole(message, to: group(message.groupId), .inOrder) { response in
            Self.code(of: response.topics.flatMap { $0.partitions.map(\.errorCode) })
        } failure: { code in
            var response = TxnOffsetCommitResponse()
            response.topics = message.topics.map { topic in
                .with {
                    $0.name = topic.name
                    $0.topicId = topic.topicId
                    $0.partitions = topic.partitions.map { asked in
                        .with {
                            $0.partitionIndex = asked.partitionIndex
                            $0.errorCode = code
                        }
                    }
                }
            }
            return response
        }
    }

    func offsetDelete(_ message: OffsetDeleteRequest) -> Whole<OffsetDeleteRequest>? {
        .whole(message, to: group(message.groupId), .ifRejected, code: \.errorCode)
    }

    /// Up to v7.
    func offsetFetchOfOneGroup(_ message: OffsetFetchRequest) -> Whole<OffsetFetchRequest>? {
        .whole(message, to: group(message.groupId), .always) { response in
            Self.code(of: [response.errorCode] + response.topics.flatMap { $0.partitions.map(\.errorCode) })
        } failure: { [version = request.version] code in
            OffsetFetchHandler.failure(of: message, code, version)
        }
    }

    func offsetFetch(_ message: OffsetFetchRequest) -> RequestPlan<OffsetFetchRequest, OffsetFetchResponse.OffsetFetchResponseGroup>? {
        .byName(
            message, items: \.groups, name: { $0.groupId }, shards: metadata.shards, .always, results: \.groups, resultName: \.groupId,
            code: \.errorCode)
    }

    // MARK: - Administering groups

    func describeGroups(_ message: DescribeGroupsRequest) -> RequestPlan<DescribeGroupsRequest, DescribeGroupsResponse.DescribedGroup>? {
        .byName(
            message, items: \.groups, name: { $0 }, shards: metadata.shards, .always, results: \.groups, resultName: \.groupId,
            code: \.errorCode)
    }

    func consumerGroupDescribe(
        _ message: ConsumerGroupDescribeRequest
    ) -> RequestPlan<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse.DescribedGroup>? {
        .byName(
            message, items: \.groupIds, name: { $0 }, shards: metadata.shards, .always, results: \.groups, resultName: \.groupId,
            code: \.errorCode)
    }

    func streamsGroupDescribe(
        _ message: StreamsGroupDescribeRequest
    ) -> RequestPlan<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse.Group>? {
        .byName(
            message, items: \.groups, name: { $0 }, shards: metadata.shards, .always, results: \.groups, resultName: \.groupId,
            code: \.errorCode)
    }

    func deleteGroups(_ message: DeleteGroupsRequest) -> RequestPlan<DeleteGroupsRequest, DeleteGroupsResponse.DeletableGroupResult>? {
        .byName(
            message, items: \.groupsNames, name: { $0 }, shards: metadata.shards, .ifRejected, results: \.results, resultName: \.groupId,
            code: \.errorCode)
    }

    func listGroups(_ message: ListGroupsRequest, from nodes: [NodeID]) -> Whole<ListGroupsRequest>? {
        list(message, from: nodes, code: \.errorCode, unreachable: .coordinatorNotAvailable)
    }

    // MARK: - Transactions

    func initProducerID(_ message: InitProducerIdRequest) -> Whole<InitProducerIdRequest>? {
        .whole(
            message, to: transaction(message.transactionalId), .inOrder, code: { $0.errorCode },
            failure: { code in
                .with {
                    $0.errorCode = code
                    $0.producerEpoch = -1
                }
            })
    }

    /// Only brokers send v4 and later, and they choose the coordinator themselves.
    func addPartitionsToTxn(_ message: AddPartitionsToTxnRequest) -> Whole<AddPartitionsToTxnRequest>? {
        .whole(message, to: request.version < 4 ? transaction(message.v3AndBelowTransactionalId) : nil, .inOrder) { response in
            Self.code(of: response.resultsByTopicV3AndBelow.flatMap { $0.resultsByPartition.map(\.partitionErrorCode) })
        } failure: { code in
            .with { $0.resultsByTopicV3AndBelow = AddPartitionsToTxnHandler.results(message.v3AndBelowTopics) { _, _ in code } }
        }
    }

    func addOffsetsToTxn(_ message: AddOffsetsToTxnRequest) -> Whole<AddOffsetsToTxnRequest>? {
        .whole(message, to: transaction(message.transactionalId), .inOrder, code: \.errorCode)
    }

    func endTxn(_ message: EndTxnRequest) -> Whole<EndTxnRequest>? {
        .whole(message, to: transaction(message.transactionalId), .inOrder, code: \.errorCode)
    }

    func describeTransactions(
        _ message: DescribeTransactionsRequest
    ) -> RequestPlan<DescribeTransactionsRequest, DescribeTransactionsResponse.TransactionState>? {
        .byName(
            message, items: \.transactionalIds, name: { $0 }, shards: metadata.transactionShards, .always, results: \.transactionStates,
            resultName: \.transactionalId, code: \.errorCode)
    }

    func listTransactions(_ message: ListTransactionsRequest, from nodes: [NodeID]) -> Whole<ListTransactionsRequest>? {
        // Java retries this request only after COORDINATOR_LOAD_IN_PROGRESS.
        list(message, from: nodes, code: \.errorCode, unreachable: .coordinatorLoadInProgress)
    }
}
