import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// A Produce request whose batches are being appended. It collects the partitions' results, and responds after the last one or at the
/// timeout. Confined to the connection's core.
final class PendingProduce {
    private typealias PartitionResponse = ProduceResponse.PartitionProduceResponse

    /// A batch's partition, and the position of its result in the response.
    private struct Target {
        var group: RaftGroupID
        var place: (Int, Int)
        /// -1 unless the topic uses LogAppendTime.
        var appendTime: Int64
        /// How long a partition that forwards writes may hold the batch.
        var holdsUntil: Instant?
    }

    /// Shorter timeouts are raised to this. Some clients send 0, because they assume that an append does not wait for a disk sync.
    static let timeoutMin: Duration = .seconds(1)

    private let request: Request
    private let handler: ProduceHandler
    private let acks: Int16
    private let transactionalID: String?
    private let requestedTimeout: Duration
    private var timeout: Duration
    private var topics: [ProduceRequest.TopicProduceData]
    private var response = ProduceResponse()
    private var open = 0
    private var isDone = false
    private var timer: Timers.ID?
    private var nodesNamed: Set<NodeID> = []
    /// What is left for validation on the core.
    private var allowance = ValidationAllowance(0)
    /// The first batch that exceeded the allowance, and all after it.
    private var deferred: [(batch: WorkerValidation.Batch, target: Target)] = []

    init(_ message: ProduceRequest, _ request: Request, _ handler: ProduceHandler) {
        self.request = request
        self.handler = handler
        self.acks = message.acks
        self.transactionalID = message.transactionalId
        self.requestedTimeout = message.timeoutMs > 0 ? .milliseconds(Int64(message.timeoutMs)) : Self.timeoutMin
        self.timeout = max(Self.timeoutMin, requestedTimeout)
        // A topic without partitions is omitted from the response.
        self.topics = message.topicData.filter { !$0.partitionData.isEmpty }
        response.responses = topics.map { topic in
            .with {
                $0.name = topic.name
                $0.topicId = topic.topicId
                $0.partitionResponses = topic.partitionData.map { partition in
                    .with {
                        $0.index = partition.index
                        $0.baseOffset = -1
                    }
                }
            }
        }
    }

    /// Responds with the same error for every partition.
    func fail(_ code: ErrorCode) {
        for topic in response.responses.indices {
            for partition in response.responses[topic].partitionResponses.indices {
                response.responses[topic].partitionResponses[partition].errorCode = code.known(to: request)
            }
        }
        finish()
    }

    func start() {
        let topics = topics
        self.topics = []
        open = 1
        let access = handler.accessControl.access(of: request)
        let share = request.connection.memory.share
        allowance = handler.allowances.allowance(for: share, expectsLarge: request.connection.produces.expectsLargeBatches)
        request.connection.produces.expectsLargeBatches = false
        if acks == 0 { request.connection.servesAfterClose = true }
        let granted = allowance.left
        for (topicIndex, topic) in topics.enumerated() { append(topic, at: topicIndex, access) }
        handler.allowances.charge(granted - allowance.left, to: share)
        if deferred.isEmpty { awaitOutcomes() } else { validateDeferred() }
    }

    private func validateDeferred() {
        let batches = deferred.map(\.batch)
        let targets = deferred.map(\.target)
        deferred = []
        let validation = WorkerValidation(
            batches, of: request, handler: handler, outlivesConnection: acks == 0
        ) { [self] position, result in
            append(result, to: targets[position])
        } done: { [self] validatedCount in
            let message =
                "The request's batches decompress to more than \(request.connection.coreConnections.limits.requestDecompressedBytesMax) bytes: send fewer at a time"
            for target in targets[validatedCount...] {
                failPartition(target.place.0, target.place.1, ErrorCode.messageTooLarge)
                response.responses[target.place.0].partitionResponses[target.place.1].errorMessage = message
            }
            awaitOutcomes()
        }
        validation.start()
    }

    private func awaitOutcomes() {
        // `start` counted one extra result, so that a partition that fails at once cannot trigger the response before all have started.
        open -= 1
        if open == 0 { return finish() }
        if acks != 0 { startTimeout() }
    }

    /// Kafka starts a request's timeout only after it has responded to the earlier ones. So the timeout starts again while these finish.
    private func startTimeout() {
        let oldest = request.connection.oldestPendingSlot
        timer = handler.runtime.setTimer(at: handler.runtime.now + timeout) { [self] in
            if request.connection.isOpen, request.connection.oldestPendingSlot > oldest { startTimeout() } else { timeOut() }
        }
    }

    private func append(_ topic: ProduceRequest.TopicProduceData, at topicIndex: Int, _ access: Access) {
        let metadata = handler.cluster.metadata
        let record = request.version >= 13 ? metadata.topic(id: topic.topicId) : metadata.topics[topic.name]
        if let name = request.version >= 13 ? record?.name : topic.name, !access.allows(.write, on: .topic, name) {
            for partition in topic.partitionData.indices { failPartition(topicIndex, partition, .topicAuthorizationFailed) }
            return
        }
        guard !TopicName.isInternal(record?.name ?? topic.name) else {
            for partition in topic.partitionData.indices { failPartition(topicIndex, partition, .invalidTopic) }
            return
        }
        guard let record else {
            let code: ErrorCode = request.version >= 13 ? .unknownTopicId : .unknownTopicOrPartition
            for partition in topic.partitionData.indices { failPartition(topicIndex, partition, code) }
            return
        }
        let policy = handler.cluster.policy(of: record)
        let now = handler.runtime.environment.clock.wallTime.milliseconds
        let holdsUntil = policy.forwardsWrites ? limitSourceWaits() : nil
        for (partitionIndex, data) in topic.partitionData.enumerated() {
            guard data.index >= 0, Int(data.index) < record.partitions.count else {
                failPartition(topicIndex, partitionIndex, .unknownTopicOrPartition)
                continue
            }
            let target = Target(
                group: record.partitions[Int(data.index)].group, place: (topicIndex, partitionIndex),
                appendTime: policy.settings.timestampType == .logAppendTime ? now : -1, holdsUntil: holdsUntil)
            let batch = WorkerValidation.Batch(
                records: data.records?.buffer ?? ByteBuffer(), policy: policy.records, now: now, validator: policy.validator)
            if deferred.isEmpty, policy.validator?.needsWorker != true,
                let result = batch.validate(version: request.version, within: &allowance), !result.isUndecided
            {
                append(result, to: target)
            } else {
                deferred.append((batch, target))
            }
        }
    }

    /// Waits for a source are far longer than a disk sync, so they end at the request's own timeout. A held batch is rejected just before
    /// that: if it were written after its client has given up, each retry would be a duplicate.
    /// - Returns: when a hold must end.
    private func limitSourceWaits() -> Instant? {
        guard acks != 0 else { return nil }
        // With acks=1, Kafka never lets a write time out.
        if acks == -1 { timeout = requestedTimeout }
        return handler.runtime.now + (requestedTimeout - min(requestedTimeout / 4, .milliseconds(100)))
    }

    private func append(_ validated: BatchVerdict, to target: Target) {
        let group = target.group
        let place = target.place
        let appendTime = target.appendTime
        let holdsUntil = target.holdsUntil
        let batch: RecordBatch
        switch validated {
        case .accepted(let valid), .undecided(let valid, _): batch = valid
        case .rejected(let error):
            failPartition(place.0, place.1, error)
            if error.isOfRecords { addLogStart(of: group, at: place) }
            return
        }
        let header = batch.header
        var append = AppendBatch(
            bytes: batch.bytes, recordCount: header.recordCount, maxTimestamp: header.maxTimestamp, producerID: header.producerID,
            producerEpoch: header.producerEpoch, baseSequence: header.baseSequence,
            isTransactional: header.isTransactional, connection: request.connection.id)
        append.awaitsCopies = acks == -1
        if case .undecided(_, let message) = validated { return postpone(append, for: target, message: message) }
        open += 1
        let client = request.connection.memory.share
        guard header.isTransactional, let transactionalID else {
            return handler.appendQueues.on(handler.localNode.owner(of: group)) { [append] owner, done in
                owner.append(append, to: group, from: client, until: holdsUntil, done: done)
            } done: { [self] outcome in
                recordOutcome(place, group, outcome, appendTime: appendTime)
            }
        }
        let adds = request.version >= 12
        handler.transactionalAppends.on(handler.localNode.owner(of: group)) { [append] owner, done in
            owner.append(append, of: transactionalID, to: group, adds: adds, from: client, done: done)
        } done: { [self] (outcome: TransactionalAppends.Outcome) in
            switch outcome {
            case .success(let appended): recordOutcome(place, group, .success(appended), appendTime: appendTime)
            case .failure(.storage(let error)): recordOutcome(place, group, .failure(error), appendTime: appendTime)
            case .failure(.transaction(let error)):
                let code = ErrorCode(transaction: error, toProduce: request.version)
                failPartition(place.0, place.1, code)
                if code == .invalidTxnState {
                    response.responses[place.0].partitionResponses[place.1].errorMessage = "Partition was not added to the transaction"
                }
                closeOne()
            }
        }
    }

    /// Rejects a batch that cannot be validated now, with an error after which every client retries.
    private func postpone(_ batch: AppendBatch, for target: Target, message: String) {
        let group = target.group
        let place = target.place
        handler.partitions.post(to: handler.localNode.owner(of: group)) { $0.engine.noteRejected(batch, in: group) }
        // A node that is cut off has lost the partition too. After NOT_ENOUGH_REPLICAS a client would not look for the new leader.
        guard handler.liveCluster.leader(of: group)?.node == handler.localNode.id else {
            failPartition(place.0, place.1, .notLeaderOrFollower)
            return nameLeader(of: group, at: place)
        }
        failPartition(place.0, place.1, .notEnoughReplicas)
        response.responses[place.0].partitionResponses[place.1].errorMessage = message
    }

    /// Counts one result, and responds after the last.
    private func closeOne() {
        open -= 1
        if open == 0 { finish() }
    }

    // MARK: - Outcomes

    private func recordOutcome(_ place: (Int, Int), _ group: RaftGroupID, _ outcome: Result<AppendOutcome, StorageError>, appendTime: Int64)
    {
        switch outcome {
        case .success(let appended):
            response.responses[place.0].partitionResponses[place.1].baseOffset = appended.baseOffset
            response.responses[place.0].partitionResponses[place.1].logStartOffset = appended.logStart
            response.responses[place.0].partitionResponses[place.1].logAppendTimeMs = appended.originalTimestamp ?? appendTime
        case .failure(let error):
            failPartition(place.0, place.1, ErrorCode(error, to: request.apiKey))
            switch error {
            case .notLeader: nameLeader(of: group, at: place)
            case .outcomeUnknown: request.context.isInDoubt = true
            case .tooFewInSync, .tooFewCopies:
                response.responses[place.0].partitionResponses[place.1].errorMessage = "Fewer replicas are in sync than min.insync.replicas"
            case .notReady(let wait): response.responses[place.0].partitionResponses[place.1].errorMessage = wait.message
            case .notForwarded(_, let reason): response.responses[place.0].partitionResponses[place.1].errorMessage = reason
            case .outOfOrderSequence where transactionalID == nil, .staleProducerEpoch where transactionalID == nil:
                addLogStart(of: group, at: place)
            // With a log start offset, the Java client could take UNKNOWN_PRODUCER_ID for retention, and restart its sequence at 0.
            case .sequenceReused: break
            default: break
            }
        }
        closeOne()
    }

    /// As in Kafka, the response for a batch that the log rejects includes the log start offset.
    private func addLogStart(of group: RaftGroupID, at place: (Int, Int)) {
        open += 1
        handler.partitions.onStorage(of: group) { (engine, done: @escaping (Int64) -> Void) in
            done(engine.usage(of: group)?.logStart ?? -1)
        } done: { [self] logStart in
            response.responses[place.0].partitionResponses[place.1].logStartOffset = logStart
            closeOne()
        }
    }

    private func failPartition(_ topic: Int, _ partition: Int, _ code: ErrorCode) {
        response.responses[topic].partitionResponses[partition].errorCode = code.known(to: request)
    }

    private func failPartition(_ topic: Int, _ partition: Int, _ error: RecordsError) {
        failPartition(topic, partition, ErrorCode(error))
        response.responses[topic].partitionResponses[partition].errorMessage = error.message
        response.responses[topic].partitionResponses[partition].recordErrors = error.faults.map { fault in
            .with {
                $0.batchIndex = fault.index
                $0.batchIndexErrorMessage = fault.message
            }
        }
    }

    /// Adds the current leader and its address to the response (KIP-951). Clients of a single-address listener know no leaders.
    private func nameLeader(of group: RaftGroupID, at place: (Int, Int)) {
        guard request.version >= 10, !request.connection.isForwarded, let leader = handler.liveCluster.leader(of: group),
            let endpoint = handler.cluster.metadata.nodes[leader.node]?.endpoint(listener: request.context.listener.rawValue)
        else { return }
        response.responses[place.0].partitionResponses[place.1].currentLeader = .with {
            $0.leaderId = leader.node.rawValue
            $0.leaderEpoch = leader.term.leaderEpoch
        }
        guard nodesNamed.insert(leader.node).inserted else { return }
        response.nodeEndpoints.append(
            .with {
                $0.nodeId = leader.node.rawValue
                $0.host = endpoint.host
                $0.port = Int32(endpoint.port)
                $0.rack = handler.cluster.metadata.nodes[leader.node]?.rack
            })
    }

    /// Responds with REQUEST_TIMED_OUT for the partitions that have no result yet. Their writes may still commit.
    private func timeOut() {
        guard !isDone else { return }
        for topic in response.responses.indices {
            for partition in response.responses[topic].partitionResponses.indices {
                let known = response.responses[topic].partitionResponses[partition]
                if known.baseOffset == -1, known.errorCode == .none { failPartition(topic, partition, .requestTimedOut) }
            }
        }
        finish()
    }

    private func finish() {
        guard !isDone else { return }
        isDone = true
        if let timer { handler.runtime.cancelTimer(timer) }
        if acks != 0 { request.respond(response) } else { request.endUnacknowledged(with: response) }
    }
}

extension Request {
    /// Ends a Produce request with acks=0, which has no response.
    func endUnacknowledged(with response: ProduceResponse) {
        let failed = response.responses.lazy.flatMap(\.partitionResponses).first { !$0.errorCode.isNone }
        guard let failed else { return respondNothing() }
        connection.close(
            .server("a produce request with acks=0 failed with \(failed.errorCode); closing the connection is the only way to report that"))
    }
}
