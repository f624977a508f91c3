import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol

/// Builds the response to a fetch from what was read, and updates the fetch session (KIP-227).
struct FetchResponseBuilder {
    private typealias PartitionData = FetchResponse.PartitionData

    let sessionID: Int32?
    /// Whether the response lists every partition. An incremental response lists only those that have changed.
    let isFull: Bool
    let sessions: FetchSessions

    /// - Returns: the response, and the indices of the partitions that it omits because they have no news.
    func makeResponse(
        from partitions: FetchedPartitions, to request: Request, metadata: @autoclosure () -> MetadataImage
    ) -> (response: FetchResponse, omitted: [Int]) {
        var data = partitions.data
        if request.connection.fetches.isMetadataRefreshDue, let index = partitionToRedirect(in: partitions) {
            // The error has no leader hint: the client would follow a hint instead of refreshing its metadata.
            data[index] = partitions.emptyData(at: index, error: .notLeaderOrFollower)
            request.connection.fetches.noteMetadataRefreshSent()
        }
        for index in data.indices where !data[index].errorCode.isNone { data[index].errorCode = data[index].errorCode.known(to: request) }
        var response = FetchResponse()
        var listed: [Bool]?
        if let sessionID {
            response.sessionId = sessionID
            let changed = sessions.change(sessionID) { session in
                session.noteResponse(to: partitions.targets, data) { partitions.group(at: $0) != nil }
            }
            if !isFull { listed = changed }
        }
        for index in data.indices where listed?[index] ?? true {
            let target = partitions.targets[index]
            let isSameTopic = response.responses.last.map { $0.topic == target.key.topic && $0.topicId == target.key.topicID } ?? false
            if !isSameTopic {
                response.responses.append(
                    .with {
                        $0.topic = target.key.topic
                        $0.topicId = target.key.topicID
                    })
            }
            response.responses[response.responses.count - 1].partitions.append(data[index])
        }
        if request.version >= 16 { response.nodeEndpoints = leaderEndpoints(of: partitions.data, request.context.listener, metadata) }
        return (response, data.indices.filter { listed?[$0] == false })
    }

    /// An empty response for a client above its quota. An existing session stays unchanged, and a new one is closed.
    func makeThrottledResponse() -> FetchResponse {
        if isFull, let sessionID { sessions.close(sessionID) }
        return .with { $0.sessionId = isFull ? 0 : sessionID ?? 0 }
    }

    /// The partition that reports NOT_LEADER_OR_FOLLOWER to force a metadata refresh. One without records is preferred.
    private func partitionToRedirect(in partitions: FetchedPartitions) -> Int? {
        let healthy = partitions.data.indices.filter { partitions.group(at: $0) != nil && partitions.data[$0].errorCode.isNone }
        return healthy.first { !partitions.hasRecords(at: $0) } ?? healthy.first
    }

    /// The addresses of the leaders that the response refers to (KIP-951).
    private func leaderEndpoints(
        of data: [PartitionData], _ listener: ListenerName, _ metadata: () -> MetadataImage
    ) -> [FetchResponse.NodeEndpoint] {
        let leaders = Set(data.map(\.currentLeader.leaderId).filter { $0 >= 0 })
        return leaders.sorted().compactMap { id in
            guard let node = metadata().nodes[NodeID(id)], let endpoint = node.endpoint(listener: listener.rawValue) else { return nil }
            return .with {
                $0.nodeId = id
                $0.host = endpoint.host
                $0.port = Int32(endpoint.port)
                $0.rack = node.rack
            }
        }
    }
}
