import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// The plans of the requests that partition leaders serve, except Fetch (``LeaderReads``).
///
/// The current leader epoch in a request is not checked: the request goes to the current leader, whichever one the client knows.
struct PartitionPlans {
    let request: Request
    let metadata: MetadataImage
    let localNode: LocalNode

    /// This node serves a partition that it does not know, and so reports the right error for it.
    private func destination(_ key: FetchTarget.Key) -> Destination {
        let topic = key.topicID.isZero ? metadata.topics[key.topic] : metadata.topic(id: key.topicID)
        guard let topic, topic.partitions.indices.contains(Int(key.partition)) else { return .node(localNode.id) }
        return .partition(topic.partitions[Int(key.partition)])
    }

    private static func key(_ topic: String, _ partition: Int32, id: KafkaUUID = .zero) -> FetchTarget.Key {
        FetchTarget.Key(topic: topic, topicID: id, partition: partition)
    }

    func produce(_ original: ProduceRequest) -> RequestPlan<ProduceRequest, ProduceResponse.PartitionProduceResponse>? {
        guard (-1...1).contains(original.acks) else { return nil }
        // This node needs the outcome to retry, even if the client expects no response.
        var message = original
        if original.acks == 0 {
            message.acks = 1
            message.timeoutMs = Self.unacknowledgedTimeoutMilliseconds
        }
        var plan = RequestPlan<ProduceRequest, ProduceResponse.PartitionProduceResponse>.byPartition(
            message,
            asked: TopicList(topics: \ProduceRequest.topicData, partitions: \.partitionData) {
                Self.key($0.name, $1.index, id: $0.topicId)
            },
            results: TopicList(topics: \ProduceResponse.responses, partitions: \.partitionResponses) {
                Self.key($0.name, $1.index, id: $0.topicId)
            },
            code: { $0.errorCode },
            emptyTopic: { topic in
                .with {
                    $0.name = topic.name
                    $0.topicId = topic.topicId
                }
            },
            failure: { index, code in
                .with {
                    $0.index = index
                    $0.errorCode = code
                    $0.baseOffset = -1
                }
            },
            place: { key, data in
                let isIdempotent = data.records?.buffer.map(Self.isIdempotent) ?? false
                return (destination(key), isIdempotent ? .always : .ifRejected)
            })
        // librdkafka takes NOT_LEADER_OR_FOLLOWER for proof that the batch was not written, and resends it even with retries=0.
        plan.codeInDoubt = .requestTimedOut
        plan.patience = max(PendingProduce.timeoutMin, .milliseconds(Int64(message.timeoutMs)))
        if original.acks == 0 {
            plan.outlivesConnection = true
            plan.respond = { $0.endUnacknowledged(with: $1) }
        }
        return plan
    }

    /// False also for a message set or an invalid batch. The leader reports what is wrong with it.
    private static func isIdempotent(_ records: ByteBuffer) -> Bool {
        let header = Result { () throws(RecordsError) in try RecordBatchHeader(parsing: records) }
        return if case .success(let header) = header { header.isIdempotent } else { false }
    }

    /// A request with acks=0 has no timeout of its own.
    private static let unacknowledgedTimeoutMilliseconds: Int32 = 30_000

    func listOffsets(_ original: ListOffsetsRequest) -> RequestPlan<ListOffsetsRequest, ListOffsetsResponse.ListOffsetsPartitionResponse>? {
        var message = original
        for topic in message.topics.indices {
            for partition in message.topics[topic].partitions.indices {
                message.topics[topic].partitions[partition].currentLeaderEpoch = -1
            }
        }
        return .byPartition(
            message,
            asked: TopicList(topics: \ListOffsetsRequest.topics, partitions: \.partitions) { Self.key($0.name, $1.partitionIndex) },
            results: TopicList(topics: \ListOffsetsResponse.topics, partitions: \.partitions) { Self.key($0.name, $1.partitionIndex) },
            code: { $0.errorCode }, emptyTopic: { topic in .with { $0.name = topic.name } },
            failure: { index, code in
                .with {
                    $0.partitionIndex = index
                    $0.errorCode = code
                }
            },
            place: { key, _ in (destination(key), .always) })
    }

    func offsetForLeaderEpoch(
        _ original: OffsetForLeaderEpochRequest
    ) -> RequestPlan<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse.EpochEndOffset>? {
        var message = original
        for topic in message.topics.indices {
            for partition in message.topics[topic].partitions.indices {
                message.topics[topic].partitions[partition].currentLeaderEpoch = -1
            }
        }
        return .byPartition(
            message,
            asked: TopicList(topics: \OffsetForLeaderEpochRequest.topics, partitions: \.partitions) { Self.key($0.topic, $1.partition) },
            results: TopicList(topics: \OffsetForLeaderEpochResponse.topics, partitions: \.partitions) { Self.key($0.topic, $1.partition) },
            code: { $0.errorCode }, emptyTopic: { topic in .with { $0.topic = topic.topic } },
            failure: { index, code in
                .with {
                    $0.partition = index
                    $0.errorCode = code
                }
            },
            place: { key, _ in (destination(key), .always) })
    }

    func deleteRecords(_ message: DeleteRecordsRequest) -> RequestPlan<
        DeleteRecordsRequest, DeleteRecordsResponse.DeleteRecordsPartitionResult
    >? {
        var plan = RequestPlan<DeleteRecordsRequest, DeleteRecordsResponse.DeleteRecordsPartitionResult>.byPartition(
            message,
            asked: TopicList(topics: \DeleteRecordsRequest.topics, partitions: \.partitions) { Self.key($0.name, $1.partitionIndex) },
            results: TopicList(topics: \DeleteRecordsResponse.topics, partitions: \.partitions) { Self.key($0.name, $1.partitionIndex) },
            code: { $0.errorCode }, emptyTopic: { topic in .with { $0.name = topic.name } },
            failure: { index, code in
                .with {
                    $0.partitionIndex = index
                    $0.errorCode = code
                    $0.lowWatermark = -1
                }
            },
            place: { key, _ in (destination(key), .inOrder) })
        plan.patience = DeleteRecordsHandler.timeout(of: message)
        return plan
    }

    func describeProducers(_ message: DescribeProducersRequest) -> RequestPlan<
        DescribeProducersRequest, DescribeProducersResponse.PartitionResponse
    >? {
        .byPartition(
            message,
            asked: TopicList(topics: \DescribeProducersRequest.topics, partitions: \.partitionIndexes) { Self.key($0.name, $1) },
            results: TopicList(topics: \DescribeProducersResponse.topics, partitions: \.partitions) {
                Self.key($0.name, $1.partitionIndex)
            },
            code: { $0.errorCode }, emptyTopic: { topic in .with { $0.name = topic.name } },
            failure: { index, code in
                .with {
                    $0.partitionIndex = index
                    $0.errorCode = code
                    $0.errorMessage = code.message
                }
            },
            place: { key, _ in (destination(key), .always) })
    }

    func writeTxnMarkers(_ message: WriteTxnMarkersRequest) -> RequestPlan<WriteTxnMarkersRequest, ErrorCode>? {
        // One marker for each partition. The serving node responds in the order of the request.
        let markers = message.markers.flatMap { marker in
            marker.topics.flatMap { topic in
                topic.partitionIndexes.map { index -> WriteTxnMarkersRequest.WritableTxnMarker in
                    var single = marker
                    single.topics = [
                        .with {
                            $0.name = topic.name
                            $0.partitionIndexes = [index]
                        }
                    ]
                    return single
                }
            }
        }
        return RequestPlan(
            parts: markers.map { (destination(Self.key($0.topics[0].name, $0.topics[0].partitionIndexes[0])), .ifRejected) },
            compose: { positions, _ in .with { $0.markers = positions.map { markers[$0] } } },
            extract: { response, positions in
                positions.indices.map { response.markers.dropFirst($0).first?.topics.first?.partitions.first?.errorCode }
            },
            code: { $0 }, failure: { $1 },
            assemble: { codes in
                var next = codes.makeIterator()
                return WriteTxnMarkersHandler.answer(to: message.markers) { next.next() ?? .unknownServerError }
            })
    }

    /// Clients know log directories by their paths, so each path begins with the id of its node.
    func describeLogDirs(_ message: DescribeLogDirsRequest, from nodes: [NodeID]) -> RequestPlan<
        DescribeLogDirsRequest, DescribeLogDirsResponse
    >? {
        .gathered(message, from: nodes) {
            .with { $0.results = [.with { $0.errorCode = .kafkaStorageError }] }
        } merge: { responses in
            if let rejected = responses.first(where: { !$0.errorCode.isNone }) { return rejected }
            var merged = DescribeLogDirsResponse()
            for (node, response) in zip(nodes, responses) {
                for var directory in response.results {
                    directory.logDir = "node-\(node):\(directory.logDir)"
                    merged.results.append(directory)
                }
            }
            return merged
        }
    }
}
