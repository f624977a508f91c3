package import Coordination
package import KafkaMessages
import KafkaProtocol

extension OffsetManager {
    /// Serves OffsetDelete, v0 (KIP-496). The caller handles unknown topics and partitions. A partition without an offset is not an error.
    ///
    /// A consumer group keeps the offsets of topics that it subscribes to. A group of another protocol type must have no members, since its
    /// subscription is unknown. Deleting the last offset does not delete the group: the next expiry scan does.
    package func deleteOffsets(
        _ request: OffsetDeleteRequest, from client: GroupClient? = nil, reply: @escaping Reply<OffsetDeleteResponse>,
        _ decision: inout GroupDecision
    ) {
        var response = OffsetDeleteResponse()
        if request.groupId.isEmpty {
            response.errorCode = .invalidGroupId
            return decision.respond(reply, response)
        }
        if let error = memberships.validateOffsetDeletion(in: request.groupId) {
            response.errorCode = error
            return decision.respond(reply, response)
        }
        let group = state.image.groups[request.groupId] ?? GroupImage()
        let subscription = group.membership.subscription
        var removed: [GroupPartition] = []
        for topic in request.topics {
            var answer = OffsetDeleteResponse.OffsetDeleteResponseTopic()
            answer.name = topic.name
            let isSubscribed = subscription.includes(topic.name)
            answer.partitions = topic.partitions.map { partition in
                var result = OffsetDeleteResponse.OffsetDeleteResponsePartition()
                result.partitionIndex = partition.partitionIndex
                if isSubscribed {
                    result.errorCode = .groupSubscribedToTopic
                } else if group.offsets[topic.name, partition.partitionIndex] != nil {
                    removed.append(GroupPartition(topic: topic.name, partition: partition.partitionIndex))
                }
                return result
            }
            response.topics.append(answer)
        }
        history.noteRemoval(.deleted, of: removed, from: request.groupId, by: client, &decision)
        if !removed.isEmpty { state.log(.offsetsRemoved(removed), of: request.groupId, in: &decision) }
        decision.respond(reply, response)
    }
}
