package import Coordination
package import KafkaMessages
import KafkaProtocol

extension OffsetManager {
    /// Serves one group of OffsetFetch. v0-v7 are passed in the per-group form. Nil topics means all committed offsets, in order.
    ///
    /// A partition without a committed offset gets -1 and no error, even if the group does not exist. A fetch creates no group. The
    /// response waits until leadership is confirmed: a -1 from a deposed coordinator would make the consumer apply `auto.offset.reset`.
    ///
    /// - Parameter requireStable: a partition with a pending offset gets UNSTABLE_OFFSET_COMMIT, and the client retries (v7, KIP-447).
    package func fetch(
        _ request: OffsetFetchRequest.OffsetFetchRequestGroup, version: Int16, requireStable: Bool,
        reply: @escaping Reply<OffsetFetchResponse.OffsetFetchResponseGroup>, _ decision: inout GroupDecision
    ) {
        var response = OffsetFetchResponse.OffsetFetchResponseGroup()
        response.groupId = request.groupId
        if let error = memberships.validateFetch(from: request.groupId, member: request.memberId, epoch: request.memberEpoch) {
            response.errorCode = error
            return decision.respond(reply, response)
        }
        let offsets = offsetTable(of: request.groupId)
        if let topics = request.topics {
            response.topics = topics.map { asked in
                Self.makeResponse(asked, offsets[asked.name].flatMap { $0.isDeleted(in: state.catalog) ? nil : $0 })
            }
        } else {
            response.topics = offsets.withoutDeletedTopics(in: state.catalog).topics.map(Self.makeResponse)
        }
        if requireStable { refuseUnstable(&response) }
        decision.respond(reply, response)
    }

    private func refuseUnstable(_ response: inout OffsetFetchResponse.OffsetFetchResponseGroup) {
        let group = response.groupId
        let open = state.image.transactional
        guard open.has(group) else { return }
        for topic in response.topics.indices {
            let name = response.topics[topic].name
            for place in response.topics[topic].partitions.indices {
                let index = response.topics[topic].partitions[place].partitionIndex
                guard open.has(group, name, index) else { continue }
                response.topics[topic].partitions[place] = Self.makeResponse(index, nil)
                response.topics[topic].partitions[place].errorCode = .unstableOffsetCommit
            }
        }
    }

    private static func makeResponse(
        _ asked: OffsetFetchRequest.OffsetFetchRequestTopics, _ topic: OffsetTable.Topic?
    ) -> OffsetFetchResponse.OffsetFetchResponseTopics {
        var response = OffsetFetchResponse.OffsetFetchResponseTopics()
        response.name = asked.name
        response.topicId = asked.topicId
        response.partitions = asked.partitionIndexes.map { partition in
            Self.makeResponse(partition, topic?.index(of: partition).flatMap { topic?.partitions[$0].offset })
        }
        return response
    }

    private static func makeResponse(_ topic: OffsetTable.Topic) -> OffsetFetchResponse.OffsetFetchResponseTopics {
        var response = OffsetFetchResponse.OffsetFetchResponseTopics()
        response.name = topic.name
        response.partitions = topic.partitions.map { Self.makeResponse($0.partition, $0.offset) }
        return response
    }

    private static func makeResponse(_ partition: Int32, _ offset: CommittedOffset?) -> OffsetFetchResponse.OffsetFetchResponsePartitions {
        var response = OffsetFetchResponse.OffsetFetchResponsePartitions()
        response.partitionIndex = partition
        response.committedOffset = offset?.offset ?? -1
        response.committedLeaderEpoch = offset?.leaderEpoch ?? -1
        response.metadata = offset?.metadata ?? ""
        return response
    }
}
