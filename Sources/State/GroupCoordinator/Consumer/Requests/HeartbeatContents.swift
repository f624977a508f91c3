import Environment
import GroupAssignment
import KafkaMessages
import KafkaProtocol

/// A ConsumerGroupHeartbeat whose fields are valid. A null field means that nothing has changed.
struct HeartbeatContents {
    /// The member leaves.
    static let leaveEpoch: Int32 = -1
    /// A static member leaves for a while.
    static let awayEpoch: Int32 = -2

    let request: ConsumerGroupHeartbeatRequest
    /// The compiled size of the request's regular expression.
    private var expressionSize = 0

    /// Makes the checks that do not depend on the group, in Kafka's order.
    init(_ request: ConsumerGroupHeartbeatRequest, version: Int16, _ settings: ConsumerGroupSettings, _ limits: GroupLimits)
        throws(MemberRefusal)
    {
        self.request = request
        if let problem = Self.problem(with: request, version: version, limits) { throw MemberRefusal(.invalidRequest, problem) }
        if let name = request.serverAssignor, !settings.assignors.contains(where: { $0.rawValue == name }) {
            let offered = settings.assignors.map(\.rawValue).joined(separator: ", ")
            throw MemberRefusal(.unsupportedAssignor, "Assignor '\(name.prefix(bytesMax: 100))' is not supported. Use one of: \(offered).")
        }
        guard let expression = request.subscribedTopicRegex, !expression.isEmpty, request.memberEpoch >= 0 else { return }
        do throws(TopicExpression.Invalid) {
            expressionSize = try TopicExpression(expression).size
        } catch {
            throw MemberRefusal(.invalidRegularExpression, "SubscribedTopicRegex is not a valid regular expression: \(error)")
        }
    }

    private static func problem(with request: ConsumerGroupHeartbeatRequest, version: Int16, _ limits: GroupLimits) -> String? {
        func isBlank(_ text: String?) -> Bool { text?.utf8.allSatisfy { $0 <= 0x20 } ?? false }
        let isJoin = request.memberEpoch == 0
        if version >= 1 || !isJoin, isBlank(request.memberId) { return "MemberId can't be empty." }
        if isBlank(request.groupId) { return "GroupId can't be empty." }
        if isBlank(request.instanceId) { return "InstanceId can't be empty." }
        if isBlank(request.rackId) { return "RackId can't be empty." }
        if request.memberEpoch < awayEpoch { return "MemberEpoch is invalid." }
        if request.memberEpoch == awayEpoch, request.instanceId == nil { return "Only a static member can leave with epoch -2." }
        if (request.subscribedTopicNames ?? []).reduce(0, { $0 + 2 + $1.utf8.count }) > limits.memberMetadataBytesMax {
            return "SubscribedTopicNames exceeds limits.groups.member-metadata-bytes-max."
        }
        guard isJoin else { return nil }
        if request.rebalanceTimeoutMs == -1 { return "A join must have RebalanceTimeoutMs." }
        if request.topicPartitions?.isEmpty != true { return "A join must have an empty list of TopicPartitions." }
        if request.subscribedTopicNames == nil, request.subscribedTopicRegex == nil {
            return "A join must have SubscribedTopicNames or SubscribedTopicRegex."
        }
        return nil
    }

    /// Whether the client has sent all that it knows, as it does after an error.
    var isFull: Bool {
        request.rebalanceTimeoutMs != -1 && request.topicPartitions != nil
            && (request.subscribedTopicNames != nil || request.subscribedTopicRegex != nil)
    }

    var owned: Set<GroupTopicPartition>? {
        request.topicPartitions.map { topics in
            Set(topics.flatMap { topic in topic.partitions.map { GroupTopicPartition(topic: topic.topicId, partition: $0) } })
        }
    }

    /// The member's info after this heartbeat.
    func applied(to former: ConsumerMemberInfo?, from client: GroupClient) -> ConsumerMemberInfo {
        var info = former ?? ConsumerMemberInfo()
        info.clientID = client.clientID
        info.clientHost = client.host
        info.classic = nil
        info.instanceID = request.instanceId ?? info.instanceID
        info.rackID = request.rackId ?? info.rackID
        info.assignor = request.serverAssignor ?? info.assignor
        if request.rebalanceTimeoutMs != -1 { info.rebalanceTimeoutMilliseconds = max(0, request.rebalanceTimeoutMs) }
        guard request.subscribedTopicNames != nil || request.subscribedTopicRegex != nil else { return info }
        var pattern = info.subscription.pattern
        if let text = request.subscribedTopicRegex {
            let size = Int32(clamping: expressionSize)
            pattern = text.isEmpty ? nil : TopicSubscription.Pattern(expression: Name(text), size: size, principal: Name(client.principal))
        }
        let names = request.subscribedTopicNames?.map { Name($0) } ?? info.subscription.names
        info.subscription = TopicSubscription(names: names, pattern: pattern)
        return info
    }
}
