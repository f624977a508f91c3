package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

extension OffsetManager {
    /// Serves OffsetCommit, v0-v10. The caller handles unknown topics, and passes only existing ones, by name.
    ///
    /// - Only v1 has a commit timestamp. v2-v4 have a retention time.
    /// - v6: leader epochs (KIP-320). v7: static members (KIP-345).
    /// - v9: an unknown group is GROUP_ID_NOT_FOUND instead of ILLEGAL_GENERATION.
    /// - A standalone consumer or an admin sends a negative generation. Such a commit creates the group, and is rejected if it has members.
    /// - Parameter isRestore: the offsets come from the archive. They are accepted although the group has members, which wait for them.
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
            // The retry is validated against the new metadata.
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
        let table = offsetTable(of: request.groupId)
        var growth = table.growth(by: changes)
        if !state.memory.admits(growth, for: request.groupId, by: client) {
            changes = rejectGrowing(changes, of: request.groupId, in: &response)
            growth = table.growth(by: changes)
        }
        if committer.generation < 0, !changes.isEmpty {
            history.noteCommit(changes, over: table, of: request.groupId, byNonMember: client, &decision)
        }
        let unidentified = request.topics.filter { table[$0.name]?.origin == nil }
        // With a second reference, the commit would copy the table.
        _ = consume table
        if !changes.isEmpty {
            history.noteChange(decision)
            state.log(.offsets(changes, at: decision.wallTime), of: request.groupId, in: &decision)
            for topic in unidentified { origins.record(topic.name, of: request.groupId, &decision) }
            if growth != 0 { state.memory.addOffsets(growth, to: request.groupId, in: state.image) }
        }
        decision.respond(reply, response)
    }

    /// Do not keep the result across a commit, which would then copy the table.
    func offsetTable(of group: String) -> OffsetTable { state.image.groups[group]?.offsets ?? OffsetTable() }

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
