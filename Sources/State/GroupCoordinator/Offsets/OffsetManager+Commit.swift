package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

// How offsets are committed, directly (OffsetCommit) or in a transaction (TxnOffsetCommit). A consumer resumes from its committed offset,
// so an acknowledged commit must survive a failover, and a member that has lost its partitions must not overwrite newer offsets.
//
// Both requests take the same steps, so a new check usually belongs in both `commit` functions:
//
// 1. Check the request as a whole. The group's protocol says whether this member may commit (`Memberships`), and `OffsetOrigins` whether
//    the topics still exist. A failure is reported for every partition.
// 2. Check each partition's metadata, and the memory that the new offsets need.
// 3. Log the accepted offsets as one record, which changes the pending image at once.
// 4. Queue the response. The shard sends it once a majority of the replicas have the record on disk (CoordinatorShard.swift).
//
// A transaction's offsets are kept apart as *pending offsets*, until its marker applies or drops them (`endTransaction`).
//
// Invariants:
// - A partition's offset is logged if and only if the response has no error for it.
// - The accepted offsets of a request take effect together or not at all.
// - A producer has pending offsets of at most one transaction, and a transaction that has ended gets no more.
// - Limits are checked here and never in replay, so all replicas store the same offsets.

// MARK: - OffsetCommit

extension OffsetManager {
    /// Serves OffsetCommit, v0-v10. The caller handles unknown topics, and passes only existing ones, by name.
    ///
    /// - Only v1 has a commit timestamp. v2-v4 have a retention time.
    /// - v6: leader epochs (KIP-320). v7: static members (KIP-345).
    /// - v9: an unknown group is GROUP_ID_NOT_FOUND instead of ILLEGAL_GENERATION.
    /// - A standalone consumer or an admin sends a negative generation. Such a commit creates the group, and is rejected if it has members.
    /// - Parameter isRestore: the offsets come from a restore or a mirror, and not from a consumer. Every check of the group's
    ///   membership is then skipped. The limits still apply.
    package func commit(
        _ request: OffsetCommitRequest, version: Int16, from client: GroupClient, isRestore: Bool = false,
        reply: @escaping Reply<OffsetCommitResponse>,
        _ decision: inout GroupDecision
    ) {
        let committer = Committer(
            member: request.memberId, instance: request.groupInstanceId, generation: request.generationIdOrMemberEpoch, client: client)
        var refusal = memberships.validateCommit(to: request.groupId, by: committer, version: version, at: decision.now) {
            request.topics.flatMap { topic in topic.partitions.map { GroupPartition(topic: topic.name, partition: $0.partitionIndex) } }
        }
        if isRestore { refusal = nil }
        if refusal == nil, state.image.groups.count >= state.limits.groupsMax, state.image.groups[request.groupId] == nil {
            refusal = .coordinatorNotAvailable
        }

        for topic in request.topics where refusal == nil {
            // The topic was deleted after the caller checked it. The client retries on this error, and the caller then sees the deletion.
            if !origins.prepareCommit(to: topic.name, id: topic.topicId, of: request.groupId, &decision) {
                refusal = .coordinatorLoadInProgress
            }
        }
        var response = OffsetCommitResponse()
        response.topics.reserveCapacity(request.topics.count)
        var changes: [GroupRecord.OffsetChange] = []
        changes.reserveCapacity(request.topics.reduce(0) { $0 + $1.partitions.count })
        for topic in request.topics where !topic.partitions.isEmpty {
            var answer = OffsetCommitResponse.OffsetCommitResponseTopic()
            answer.name = topic.name
            answer.topicId = topic.topicId
            answer.partitions.reserveCapacity(topic.partitions.count)
            for partition in topic.partitions {
                var result = OffsetCommitResponse.OffsetCommitResponsePartition()
                result.partitionIndex = partition.partitionIndex
                if let refusal {
                    result.errorCode = refusal
                } else if isTooLong(partition.committedMetadata) {
                    result.errorCode = .offsetMetadataTooLarge
                } else {
                    changes.append(change(partition, of: topic.name, request.retentionTimeMs, version, at: decision.wallTime))
                }
                answer.partitions.append(result)
            }
            response.topics.append(answer)
        }
        invariant(refusal == nil || changes.isEmpty, "a rejected commit must change no offset")
        let table = offsetTable(of: request.groupId)
        var growth = table.growth(by: changes)
        if !state.memory.admits(growth, for: request.groupId, by: client) {
            changes = rejectGrowing(changes, of: request.groupId, in: &response)
            growth = table.growth(by: changes)
        }
        if committer.generation < 0, !changes.isEmpty {
            history.noteCommit(changes, over: table, of: request.groupId, byNonMember: client, &decision)
        }
        // The group's first offsets for a topic are followed by a record of that topic's id, their *origin*.
        let topicsWithoutOrigin = request.topics.filter { table[$0.name]?.origin == nil }
        // With a second reference, the commit would copy the table.
        _ = consume table
        if !changes.isEmpty {
            history.noteChange(decision)
            state.log(.offsets(changes, at: decision.wallTime), of: request.groupId, in: &decision)
            for topic in topicsWithoutOrigin { origins.record(topic.name, of: request.groupId, &decision) }
            if growth != 0 { state.memory.addOffsets(growth, to: request.groupId, in: state.image) }
        }
        decision.respond(reply, response)
    }

    /// Do not keep the result across a commit, which would then copy the table.
    func offsetTable(of group: String) -> OffsetTable { state.image.groups[group]?.offsets ?? OffsetTable() }

    /// At the memory limit, sets an error for each partition whose offset would need more memory.
    /// - Parameter changes: one for each partition of the response that has no error, in the same order.
    /// - Returns: the changes that need no more memory.
    private func rejectGrowing(
        _ changes: [GroupRecord.OffsetChange], of group: String, in response: inout OffsetCommitResponse
    ) -> [GroupRecord.OffsetChange] {
        let table = offsetTable(of: group)
        var remaining = changes[...]
        for topic in response.topics.indices {
            for place in response.topics[topic].partitions.indices where response.topics[topic].partitions[place].errorCode.isNone {
                guard let change = remaining.popFirst(), table.growth(by: change) > 0 else { continue }
                response.topics[topic].partitions[place].errorCode = .invalidCommitOffsetSize
            }
        }
        invariant(remaining.isEmpty, "every offset to be logged must have a partition in the response")
        return changes.filter { table.growth(by: $0) <= 0 }
    }

    private func change(
        _ partition: OffsetCommitRequest.OffsetCommitRequestPartition, of topic: String, _ retentionMilliseconds: Int64, _ version: Int16,
        at now: WallTime
    ) -> GroupRecord.OffsetChange {
        let committedAt = version == 1 && partition.commitTimestamp >= 0 ? WallTime(milliseconds: partition.commitTimestamp) : now
        let expiresAt =
            (2...4).contains(version) && retentionMilliseconds >= 0
            ? WallTime(milliseconds: now.milliseconds.saturatingAdd(retentionMilliseconds)) : nil
        return GroupRecord.OffsetChange(
            GroupPartition(topic: topic, partition: partition.partitionIndex),
            CommittedOffset(
                offset: partition.committedOffset, leaderEpoch: partition.committedLeaderEpoch, metadata: partition.committedMetadata ?? "",
                committedAt: committedAt, expiresAt: expiresAt))
    }

    /// Kafka counts UTF-16 code units. There are never more of them than UTF-8 bytes, so the cheaper byte count is checked first.
    func isTooLong(_ metadata: String?) -> Bool {
        guard let metadata, metadata.utf8.count > state.settings.offsetMetadataMax else { return false }
        return metadata.utf16.count > state.settings.offsetMetadataMax
    }
}

// MARK: - Offsets in transactions

/// A TxnOffsetCommit that arrived before the marker of its producer's previous transaction, and waits for that marker.
struct EarlyOffsets {
    /// After this time the client gets a retriable error, because the waiting request blocks its connection.
    static let waitMax: Duration = .seconds(1)

    var until: Instant
    var reply: Reply<TxnOffsetCommitResponse>
    var commit: (OffsetManager, inout GroupDecision) -> Void
}

extension OffsetManager {
    /// Serves TxnOffsetCommit, v0-v6. The offsets take effect when the transaction commits. The caller handles unknown topics.
    ///
    /// As in Kafka, a request with neither a member id nor a generation is not fenced. These fields were added in v3 (KIP-447).
    /// - Parameter transaction: the transaction as the transaction coordinator reported it.
    package func commit(
        _ request: TxnOffsetCommitRequest, version: Int16, in transaction: GroupTransaction, from client: GroupClient,
        reply: @escaping Reply<TxnOffsetCommitResponse>, _ decision: inout GroupDecision
    ) {
        if let open = state.image.transactional.open(of: transaction.producerID), open < transaction.number {
            // The previous transaction's marker has not arrived yet.
            let until = decision.now + EarlyOffsets.waitMax
            earlyOffsetsDue = earlyOffsetsDue ?? until
            return earlyOffsets[transaction.producerID, default: []].append(
                EarlyOffsets(until: until, reply: reply) { offsets, decision in
                    offsets.commit(request, version: version, in: transaction, from: client, reply: reply, &decision)
                })
        }
        var refusal =
            refusal(of: request, version: version, in: transaction, from: client, &decision) ?? limitRefusal(of: request, from: client)
        for topic in request.topics where refusal == nil {
            if !origins.prepareCommit(to: topic.name, id: topic.topicId, of: request.groupId, &decision) {
                refusal = .coordinatorLoadInProgress
            }
        }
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
            let producer = transaction.producerID
            // Offsets of another transaction replace all that the producer has pending.
            let continues = state.image.transactional.open(of: producer) == transaction.number
            let replaced = continues ? [] : state.image.transactional.groups(of: producer)
            for name in replaced { state.memory.removePendingOffsets(of: name, by: producer) }
            let growth = (continues ? pendingTable(of: request.groupId, by: producer) : OffsetTable()).growth(by: changes)
            state.log(.transactionalOffsets(changes, in: transaction, at: decision.wallTime), of: request.groupId, in: &decision)
            state.memory.addPendingOffsets(growth, to: request.groupId, by: transaction.producerID)
            for topic in request.topics where pendingTable(of: request.groupId, by: producer)[topic.name]?.origin == nil {
                origins.record(topic.name, of: request.groupId, &decision)
            }
            let overlapping = state.image.transactional.overlapping(changes, in: request.groupId)
            if !overlapping.isEmpty {
                state.log(.latestPendingOffsets(overlapping, producerID: transaction.producerID), of: request.groupId, in: &decision)
            }
        }
        decision.respond(reply, response)
    }

    private func pendingTable(of group: String, by producer: Int64) -> OffsetTable {
        state.image.transactional.offsets[group]?[producer] ?? OffsetTable()
    }

    private func refusal(
        of request: TxnOffsetCommitRequest, version: Int16, in transaction: GroupTransaction, from client: GroupClient,
        _ decision: inout GroupDecision
    ) -> ErrorCode? {
        // The transaction has already ended, so no marker would ever resolve these offsets.
        if state.image.transactional.hasEnded(transaction) { return .producerFenced }
        let committer = Committer(
            member: request.memberId, instance: request.groupInstanceId, generation: request.generationId, client: client)
        let code = memberships.validateTransactionalCommit(to: request.groupId, by: committer, at: decision.now) {
            request.topics.flatMap { topic in topic.partitions.map { GroupPartition(topic: topic.name, partition: $0.partitionIndex) } }
        }
        // These two codes were added in v6 (KIP-1319).
        return version < 6 && (code == .staleMemberEpoch || code == .groupIdNotFound) ? .illegalGeneration : code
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

    /// Applies a transaction marker to all groups of the shard at once. A repeated marker changes nothing.
    package func endTransaction(
        _ transaction: GroupTransaction, commits: Bool, reply: @escaping Reply<Void>, _ decision: inout GroupDecision
    ) {
        if !state.image.transactional.hasEnded(transaction) {
            // Offsets of an earlier transaction are pending only if an unclean election has lost its marker, which may have been an abort.
            let open = state.image.transactional.open(of: transaction.producerID) ?? transaction.number
            let commits = commits && open >= transaction.number
            let groups = state.image.transactional.groups(of: transaction.producerID).map { name in
                let changes = commits ? pendingTable(of: name, by: transaction.producerID).changes : []
                return (name: name, growth: offsetTable(of: name).growth(by: changes))
            }
            if commits, !groups.isEmpty { history.noteChange(decision) }
            state.log(.transactionEnded(transaction, commits: commits, at: decision.wallTime), of: "", in: &decision)
            for (name, growth) in groups where state.image.transactional.open(of: transaction.producerID) == nil {
                state.memory.addOffsets(growth, to: name, in: state.image)
                state.memory.removePendingOffsets(of: name, by: transaction.producerID)
            }
        }
        decision.respond(reply, ())
        for early in earlyOffsets.removeValue(forKey: transaction.producerID) ?? [] { early.commit(self, &decision) }
    }

    /// Whether the producer has pending offsets in this shard.
    package func hasOpenTransaction(of producer: Int64, reply: @escaping Reply<Bool>, _ decision: inout GroupDecision) {
        decision.respond(reply, state.image.transactional.open(of: producer) != nil)
    }

    /// - Parameter now: only requests that have timed out by then fail.
    func failEarlyOffsets(_ error: CoordinatorError, dueBy now: Instant = .distantFuture) {
        guard let due = earlyOffsetsDue, due <= now else { return }
        let unanswered = earlyOffsets.sorted { $0.key < $1.key }.flatMap(\.value).filter { $0.until <= now }
        earlyOffsets = earlyOffsets.mapValues { $0.filter { $0.until > now } }.filter { !$0.value.isEmpty }
        earlyOffsetsDue = earlyOffsets.values.joined().map(\.until).min()
        for early in unanswered { early.reply(.failure(error)) }
    }
}
