import Environment
import KafkaMessages
import KafkaProtocol

/// A StreamsGroupHeartbeat whose fields are valid. A null field means that nothing has changed.
struct StreamsHeartbeatContents {
    let request: StreamsGroupHeartbeatRequest
    /// Set in a join, and only there.
    let topology: StreamsTopology?

    /// Makes the checks that do not depend on the group.
    init(_ request: StreamsGroupHeartbeatRequest, _ limits: GroupLimits) throws(MemberRefusal) {
        if let problem = Self.unsupportedPart(of: request) ?? Self.problem(with: request) { throw MemberRefusal(.invalidRequest, problem) }
        self.request = request
        topology = request.topology.map { StreamsTopology($0) }
        // The footprint counts each name and setting twice, and about as much again for their tables.
        let bytes = (topology?.footprint ?? 0) / 4 + (request.clientTags ?? []).reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
        guard bytes <= limits.memberMetadataBytesMax else {
            throw MemberRefusal(.invalidRequest, "Topology and ClientTags exceed limits.groups.member-metadata-bytes-max.")
        }
        if let problem = topology?.problem { throw MemberRefusal(.streamsInvalidTopology, problem) }
    }

    /// Version 0 has fields for these. Kafka Streams sends task offsets and warm-up tasks only in version 1, and Kafka 4.4 rejects regular
    /// expressions too.
    private static func unsupportedPart(of request: StreamsGroupHeartbeatRequest) -> String? {
        if request.taskOffsets != nil { return "TaskOffsets are not supported." }
        if request.taskEndOffsets != nil { return "TaskEndOffsets are not supported." }
        if request.warmupTasks?.isEmpty == false { return "WarmupTasks are not supported." }
        guard request.topology?.subtopologies.contains(where: { !$0.sourceTopicRegex.isEmpty }) == true else { return nil }
        return "Regular expressions for source topics are not supported in streams groups. Use group.protocol=classic."
    }

    private static func problem(with request: StreamsGroupHeartbeatRequest) -> String? {
        func isBlank(_ text: String?) -> Bool { text?.utf8.allSatisfy { $0 <= 0x20 } ?? false }
        if isBlank(request.memberId) { return "MemberId can't be empty." }
        if isBlank(request.groupId) { return "GroupId can't be empty." }
        if isBlank(request.rackId) { return "RackId can't be empty." }
        if isBlank(request.instanceId) { return "InstanceId can't be empty." }
        if request.memberEpoch < HeartbeatContents.awayEpoch { return "MemberEpoch must be -2 or more." }
        if request.memberEpoch == HeartbeatContents.awayEpoch, request.instanceId == nil { return "InstanceId can't be null." }
        let lists = [("ActiveTasks", request.activeTasks), ("StandbyTasks", request.standbyTasks), ("WarmupTasks", request.warmupTasks)]
        guard request.memberEpoch == 0 else {
            if request.topology != nil { return "Only a join may have a Topology." }
            return lists.count { $0.1 == nil } % lists.count == 0 ? nil : "The three lists of tasks must all be null, or none of them."
        }
        if request.rebalanceTimeoutMs == -1 { return "A join must have RebalanceTimeoutMs." }
        if let (name, _) = lists.first(where: { $0.1?.isEmpty != true }) { return "A join must have an empty list of \(name)." }
        return request.topology == nil ? "A join must have a Topology." : nil
    }

    var isJoin: Bool { request.memberEpoch == 0 }

    /// The tasks that the member runs; nil if it does not say. Those of an unknown subtopology have the position -1.
    func owned(in topology: StreamsTopology) -> Set<StreamsTask>? {
        guard let active = request.activeTasks, let standby = request.standbyTasks else { return nil }
        var owned: Set<StreamsTask> = []
        for (list, isStandby) in [(active, false), (standby, true)] {
            for entry in list {
                let position = Int32(topology.position(of: entry.subtopologyId) ?? -1)
                owned.formUnion(entry.partitions.map { StreamsTask(subtopology: position, partition: $0, isStandby: isStandby) })
            }
        }
        return owned
    }

    /// The member's info after this heartbeat.
    func applied(to former: StreamsMemberInfo?, from client: GroupClient) -> StreamsMemberInfo {
        var info = former ?? StreamsMemberInfo(processID: request.memberId)
        if isJoin { info.instanceID = request.instanceId }
        info.clientID = client.clientID
        info.clientHost = client.host
        info.processID = request.processId ?? info.processID
        info.rackID = request.rackId ?? info.rackID
        info.topologyEpoch = topology?.epoch ?? info.topologyEpoch
        if request.rebalanceTimeoutMs != -1 { info.rebalanceTimeoutMilliseconds = max(0, request.rebalanceTimeoutMs) }
        if let endpoint = request.userEndpoint { info.endpoint = StreamsMemberInfo.Endpoint(host: endpoint.host, port: endpoint.port) }
        if let tags = request.clientTags {
            info.tags = tags.map { StreamsTopology.Property(key: $0.key, value: $0.value) }.sorted { Name($0.key) < Name($1.key) }
        }
        return info
    }
}
