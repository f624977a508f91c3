import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol

// The answer of a fetch, made of what was read.

extension PendingFetch {
    /// What is to be told now: of a session only what changed since it was last told.
    func makeResponse() -> FetchResponse {
        let answers = answersToGive()
        var response = FetchResponse()
        var named: Set<FetchTarget.Key>?
        if let session {
            response.sessionId = session.id
            var byKey: [FetchTarget.Key: PartitionData] = [:]
            var known: Set<FetchTarget.Key> = []
            for (position, target) in targets.enumerated() {
                byKey[target.key] = answers[position]
                if case .success = places[position] { known.insert(target.key) }
            }
            let news = handler.shared.fetchSessions.note(session.id, byKey, known: known)
            if !isFull { named = news }
        }
        for (position, target) in targets.enumerated() where named?.contains(target.key) ?? true {
            let isSameTopic = response.responses.last.map { $0.topic == target.key.topic && $0.topicId == target.key.topicID } ?? false
            if !isSameTopic {
                response.responses.append(
                    .with {
                        $0.topic = target.key.topic
                        $0.topicId = target.key.topicID
                    })
            }
            response.responses[response.responses.count - 1].partitions.append(answers[position])
        }
        if request.version >= 16 { response.nodeEndpoints = endpoints() }
        return response
    }

    /// For a client that must rest first. Nothing of the session was told; one that was to begin never does.
    func makeEmptyResponse() -> FetchResponse {
        if isFull, let session { handler.shared.fetchSessions.close(session.id) }
        return .with { $0.sessionId = isFull ? 0 : session?.id ?? 0 }
    }

    /// What was read; but one partition is said to be led elsewhere if the client is to ask for metadata: one without records, if there is any. Who leads it
    /// is not named: the client would take that over, and not ask.
    private func answersToGive() -> [PartitionData] {
        guard request.connection.isToAskAnew else { return answers }
        var answers = answers
        let read = answers.indices.filter { if case .success = places[$0] { answers[$0].errorCode.isNone } else { false } }
        guard let position = read.first(where: { (answers[$0].records?.count ?? 0) == 0 }) ?? read.first else { return answers }
        request.connection.isToAskAnew = false
        answers[position] = .with {
            $0.partitionIndex = targets[position].key.partition
            $0.errorCode = .notLeaderOrFollower
            $0.highWatermark = -1
            $0.records = .empty
        }
        return answers
    }

    private func endpoints() -> [FetchResponse.NodeEndpoint] {
        let nodes = Set(answers.map(\.currentLeader.leaderId).filter { $0 >= 0 })
        return nodes.sorted().compactMap { id in
            guard let node = handler.cluster.metadata.nodes[NodeID(id)],
                let endpoint = node.endpoint(listener: request.context.listener.rawValue)
            else { return nil }
            return .with {
                $0.nodeId = id
                $0.host = endpoint.host
                $0.port = Int32(endpoint.port)
                $0.rack = node.rack
            }
        }
    }
}
