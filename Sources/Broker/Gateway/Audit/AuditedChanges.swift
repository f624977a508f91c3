import ClusterMetadata
import KafkaMessages
import KafkaProtocol

// The audit events of this module's handlers.

extension DeleteGroupsHandler {
    static func change(in message: DeleteGroupsRequest, _ scope: AuditScope) -> AuditedChange<DeleteGroupsResponse>? {
        AuditedChange { response, event in
            let codes = ResultCodes(response?.results, name: \.groupId, code: \.errorCode)
            for group in message.groupsNames { event.add("group", group, codes[group]) }
        }
    }
}

extension OffsetCommitHandler {
    /// A commit by a non-member resets the group's offsets.
    static func change(in message: OffsetCommitRequest, _ scope: AuditScope) -> AuditedChange<OffsetCommitResponse>? {
        guard message.generationIdOrMemberEpoch < 0 else { return nil }
        func name(_ name: String, _ id: KafkaUUID) -> String { scope.version >= 10 ? scope.metadata.topicNames[id] ?? "\(id)" : name }
        return scope.reset(of: message.groupId) { response, event in
            let codes = ResultCodes(response?.topics) { topic in
                topic.partitions.map { (name(topic.name, topic.topicId), $0.partitionIndex, $0.errorCode) }
            }
            for topic in message.topics {
                let name = name(topic.name, topic.topicId)
                for partition in topic.partitions {
                    event.add(
                        "group", message.groupId, codes[name, partition.partitionIndex],
                        ["topic=\(name)", "partition=\(partition.partitionIndex)", "offset=\(partition.committedOffset)"])
                }
            }
        }
    }
}

extension TxnOffsetCommitHandler {
    static func change(in message: TxnOffsetCommitRequest, _ scope: AuditScope) -> AuditedChange<TxnOffsetCommitResponse>? {
        guard message.generationId < 0 else { return nil }
        func name(_ name: String, _ id: KafkaUUID) -> String { scope.version >= 6 ? scope.metadata.topicNames[id] ?? "\(id)" : name }
        return scope.reset(of: message.groupId) { response, event in
            let codes = ResultCodes(response?.topics) { topic in
                topic.partitions.map { (name(topic.name, topic.topicId), $0.partitionIndex, $0.errorCode) }
            }
            for topic in message.topics {
                let name = name(topic.name, topic.topicId)
                for partition in topic.partitions {
                    event.add(
                        "group", message.groupId, codes[name, partition.partitionIndex],
                        ["topic=\(name)", "partition=\(partition.partitionIndex)", "offset=\(partition.committedOffset)"])
                }
            }
        }
    }
}

extension OffsetDeleteHandler {
    static func change(in message: OffsetDeleteRequest, _ scope: AuditScope) -> AuditedChange<OffsetDeleteResponse>? {
        AuditedChange { response, event in
            let codes = ResultCodes(response?.topics, whole: response?.errorCode) { topic in
                topic.partitions.map { (topic.name, $0.partitionIndex, $0.errorCode) }
            }
            for topic in message.topics {
                for index in topic.partitions.map(\.partitionIndex) {
                    event.add("group", message.groupId, codes[topic.name, index], ["topic=\(topic.name)", "partition=\(index)"])
                }
            }
        }
    }
}

extension LeaveGroupHandler {
    /// A member that leaves on its own connection is no change. Any other request removes members.
    static func change(in message: LeaveGroupRequest, _ scope: AuditScope) -> AuditedChange<LeaveGroupResponse>? {
        let members = scope.version >= 3 ? message.members : [.with { $0.memberId = message.memberId }]
        if members.count == 1, let id = members.first?.memberId, !id.isEmpty {
            let isOwn = scope.connection.groupSession?.members.contains(GroupSession.Member(group: message.groupId, id: id)) ?? false
            if isOwn || scope.connection.forwarding?.carriesMembers ?? false { return nil }
        }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.members, whole: response?.errorCode) {
                [($0.groupInstanceId ?? $0.memberId, 0, $0.errorCode)]
            }
            for member in members {
                let code = scope.version >= 3 ? codes[member.groupInstanceId ?? member.memberId] : response?.errorCode
                event.add("group", message.groupId, code, [member.groupInstanceId.map { "instance=\($0)" } ?? "member=\(member.memberId)"])
            }
        }.ofApplicationsToo
    }
}

extension DeleteRecordsHandler {
    static func change(in message: DeleteRecordsRequest, _ scope: AuditScope) -> AuditedChange<DeleteRecordsResponse>? {
        AuditedChange { response, event in
            let codes = ResultCodes(response?.topics) { topic in topic.partitions.map { (topic.name, $0.partitionIndex, $0.errorCode) } }
            for topic in message.topics {
                for partition in topic.partitions {
                    event.add(
                        "topic", topic.name, codes[topic.name, partition.partitionIndex],
                        ["partition=\(partition.partitionIndex)", "offset=\(partition.offset)"])
                }
            }
        }
    }
}

extension InitProducerIdHandler {
    /// It fences the previous producer of a transactional id, and aborts its transaction. An administrator sends the same request as a
    /// producer that starts.
    static func change(in message: InitProducerIdRequest, _ scope: AuditScope) -> AuditedChange<InitProducerIdResponse>? {
        guard let name = message.transactionalId, message.producerId == -1 else { return nil }
        return AuditedChange { response, event in event.add("transactional id", name, response?.errorCode) }.ofApplicationsToo
    }
}

extension WriteTxnMarkersHandler {
    static func change(in message: WriteTxnMarkersRequest, _ scope: AuditScope) -> AuditedChange<WriteTxnMarkersResponse>? {
        AuditedChange { response, event in
            // The response is in the order of the request.
            var codes = (response?.markers ?? []).lazy.flatMap(\.topics).flatMap(\.partitions).map(\.errorCode).makeIterator()
            for marker in message.markers {
                let details = ["producer=\(marker.producerId)", "marker=\(marker.transactionResult ? "commit" : "abort")"]
                for topic in marker.topics {
                    for index in topic.partitionIndexes { event.add("topic", topic.name, codes.next(), ["partition=\(index)"] + details) }
                }
            }
        }
    }
}
