public import Coordination
import Environment
public import KafkaMessages
import KafkaProtocol
import Replication

/// Offsets that came before the outcome of their producer's last transaction.
struct EarlyOffsets {
    /// Then the client is told to come again: its connection serves nothing else meanwhile.
    static let waitMax: Duration = .seconds(1)

    var until: Instant
    var reply: Reply<TxnOffsetCommitResponse>
    var commit: (OffsetManager, inout GroupDecision) -> Void
}

extension OffsetManager {
    /// TxnOffsetCommit, v0-v5: the offsets count once the transaction is committed. Topics that do not exist were answered by the caller.
    ///
    /// Who names neither a member nor a generation is not fenced, as in Kafka: before v3 there was no way to (KIP-447).
    /// - Parameter transaction: as its coordinator knows it.
    public func commit(
        _ request: TxnOffsetCommitRequest, in transaction: GroupTransaction, from client: GroupClient,
        reply: @escaping Reply<TxnOffsetCommitResponse>, _ decision: inout GroupDecision
    ) {
        if let open = state.image.transactional.open(of: transaction.producerID), open < transaction.number {
            // The outcome of the last transaction is on its way.
            let until = decision.now + EarlyOffsets.waitMax
            earlyOffsetsDue = earlyOffsetsDue ?? until
            return earlyOffsets[transaction.producerID, default: []].append(
                EarlyOffsets(until: until, reply: reply) { offsets, decision in
                    offsets.commit(request, in: transaction, from: client, reply: reply, &decision)
                })
        }
        let refusal = refusal(of: request, in: transaction, from: client, &decision) ?? limitRefusal(of: request, from: client)
        var changes: [GroupRecord.OffsetChange] = []
        var response = TxnOffsetCommitResponse()
        response.topics = request.topics.map { topic in
            var answer = TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic()
            answer.name = topic.name
            answer.partitions = topic.partitions.map { partition in
                var result = TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition()
                result.partitionIndex = partition.partitionIndex
                result.errorCode = refusal ?? (isTooLong(partition.committedMetadata) ? .offsetMetadataTooLarge : .none)
                guard result.errorCode.isNone else { return result }
                changes.append(
                    GroupRecord.OffsetChange(
                        GroupPartition(topic: topic.name, partition: partition.partitionIndex),
                        CommittedOffset(
                            offset: partition.committedOffset, leaderEpoch: partition.committedLeaderEpoch,
                            metadata: partition.committedMetadata ?? "", committedAt: decision.wallTime)))
                return result
            }
            return answer
        }
        if !changes.isEmpty {
            if state.mutant == .offsetsCountEarly {
                state.log(.offsets(changes, at: decision.wallTime), of: request.groupId, in: &decision)
            }
            let producer = transaction.producerID
            // Offsets of another transaction replace all that the producer has pending.
            let continues = state.image.transactional.open(of: producer) == transaction.number
            let replaced = continues ? [] : state.image.transactional.groups(of: producer)
            for name in replaced { state.memory.removePendingOffsets(of: name, by: producer) }
            let growth = (continues ? pendingTable(of: request.groupId, by: producer) : OffsetTable()).growth(by: changes)
            state.log(.transactionalOffsets(changes, in: transaction, at: decision.wallTime), of: request.groupId, in: &decision)
            state.memory.addPendingOffsets(growth, to: request.groupId, by: transaction.producerID)
            let overlapping = state.image.transactional.overlapping(changes, in: request.groupId)
            if !overlapping.isEmpty, decision.featureLevel >= FeatureLevel.offsetOrder, state.mutant != .offsetsAppliedInMarkerOrder {
                state.log(.latestPendingOffsets(overlapping, producerID: transaction.producerID), of: request.groupId, in: &decision)
            }
        }
        decision.answer(reply, response)
    }

    private func pendingTable(of group: String, by producer: Int64) -> OffsetTable {
        state.image.transactional.offsets[group]?[producer] ?? OffsetTable()
    }

    private func refusal(
        of request: TxnOffsetCommitRequest, in transaction: GroupTransaction, from client: GroupClient,
        _ decision: inout GroupDecision
    ) -> ErrorCode? {
        // It came late: nobody would ever end what it begins.
        if state.image.transactional.hasEnded(transaction) { return .producerFenced }
        let committer = Committer(
            member: request.memberId, instance: request.groupInstanceId, generation: request.generationId, client: client)
        return memberships.validateTransactionalCommit(to: request.groupId, by: committer, at: decision.now)
    }

    /// Pending offsets need room of their own, and keep it if the transaction commits.
    private func limitRefusal(of request: TxnOffsetCommitRequest, from client: GroupClient) -> ErrorCode? {
        if state.image.groups.count >= state.limits.groupsMax, state.image.groups[request.groupId] == nil {
            return .coordinatorNotAvailable
        }
        let growth = request.topics.reduce(GroupFootprint.pendingTableBytes(of: request.groupId)) { sum, topic in
            topic.partitions.reduce(sum + OffsetTable.topicBytes(topic.name)) { sum, partition in
                let bytes = isTooLong(partition.committedMetadata) ? 0 : partition.committedMetadata?.utf8.count ?? 0
                return sum + OffsetTable.offsetBytes + bytes
            }
        }
        return state.memory.admits(growth, for: request.groupId, by: client) ? nil : .invalidCommitOffsetSize
    }

    /// A transaction has its outcome, of which all groups of the shard are told at once. Told again, it changes nothing.
    public func endTransaction(
        _ transaction: GroupTransaction, commits: Bool, reply: @escaping Reply<Void>, _ decision: inout GroupDecision
    ) {
        if !state.image.transactional.hasEnded(transaction) {
            let groups = state.image.transactional.groups(of: transaction.producerID).map { name in
                let changes = commits ? pendingTable(of: name, by: transaction.producerID).changes : []
                return (name: name, growth: offsetTable(of: name).growth(by: changes))
            }
            state.log(.transactionEnded(transaction, commits: commits, at: decision.wallTime), of: "", in: &decision)
            for (name, growth) in groups where state.image.transactional.open(of: transaction.producerID) == nil {
                state.memory.addOffsets(growth, to: name, in: state.image)
                state.memory.removePendingOffsets(of: name, by: transaction.producerID)
            }
        }
        decision.answer(reply, ())
        for early in earlyOffsets.removeValue(forKey: transaction.producerID) ?? [] { early.commit(self, &decision) }
    }

    /// Whether a producer has offsets here of a transaction without an outcome.
    public func hasOpenTransaction(of producer: Int64, reply: @escaping Reply<Bool>, _ decision: inout GroupDecision) {
        decision.answer(reply, state.image.transactional.open(of: producer) != nil)
    }

    /// - Parameter now: only those whose time is up by then.
    func failEarlyOffsets(_ error: CoordinatorError, dueBy now: Instant = .distantFuture) {
        guard let due = earlyOffsetsDue, due <= now else { return }
        let unanswered = earlyOffsets.sorted { $0.key < $1.key }.flatMap(\.value).filter { $0.until <= now }
        earlyOffsets = earlyOffsets.mapValues { $0.filter { $0.until > now } }.filter { !$0.value.isEmpty }
        earlyOffsetsDue = earlyOffsets.values.joined().map(\.until).min()
        for early in unanswered { early.reply(.failure(error)) }
    }
}
