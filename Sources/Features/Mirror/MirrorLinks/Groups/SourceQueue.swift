import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import Mirror

/// Reads the delivery state of a share group that has stopped on the source.
struct SourceQueue {
    typealias Positions = [GroupPartition: QueuePosition]
    private typealias Described = DescribeShareGroupOffsetsResponse

    private static let unfinishedRangesMax: Int32 = 1000
    /// FindCoordinator's key type for a share coordinator.
    private static let shareKeyType: Int8 = 2

    let client: SourceClient
    let group: String
    let isMartlet: Bool

    func read(_ topics: [String], done: @escaping SourceGroups.Done<Positions>) {
        SourceEnds(client: client).read(topics) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let ends): describe(ends, done: done)
            }
        }
    }

    private func describe(_ ends: SourceEnds.Offsets, done: @escaping SourceGroups.Done<Positions>) {
        var asked = DescribeShareGroupOffsetsRequest.Group()
        asked.groupId = group
        asked.topics = nil
        asked.includeDelivery = isMartlet
        asked.unfinishedMax = isMartlet ? Self.unfinishedRangesMax : 0
        client.send(DescribeShareGroupOffsetsRequest.with { $0.groups = [asked] }, toCoordinatorOf: group) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let response):
                let code = response.groups.first?.errorCode ?? .unknownServerError
                guard code.isNone else { return done(.failure(Self.failure(code))) }
                locate(in: response.groups[0].topics, ends, done: done)
            }
        }
    }

    private func locate(in topics: [Described.Topic], _ ends: SourceEnds.Offsets, done: @escaping SourceGroups.Done<Positions>) {
        var partitions: [(key: GroupPartition, topic: Described.Topic, state: Described.Partition, end: Int64)] = []
        for topic in topics {
            for state in topic.partitions {
                let key = GroupPartition(topic: topic.topic, partition: state.partitionIndex)
                if let end = ends[key] { partitions.append((key, topic, state, end)) }
            }
        }
        let results = Collector<Result<QueuePosition, SourceFailure>>(count: partitions.count) { [keys = partitions.map(\.key)] results in
            var positions = Positions()
            for (key, result) in zip(keys, results) {
                switch result {
                case .failure(let failure): return done(.failure(failure))
                case .success(let position): positions[key] = position
                }
            }
            done(.success(positions))
        }
        for (index, partition) in partitions.enumerated() {
            locate(partition.state, of: partition.topic, end: partition.end) { results.set(index, $0) }
        }
    }

    private func locate(
        _ state: Described.Partition, of topic: Described.Topic, end: Int64, done: @escaping SourceGroups.Done<QueuePosition>
    ) {
        guard state.errorCode.isNone else { return done(.failure(Self.failure(state.errorCode))) }
        guard state.startOffset >= 0 else { return done(.success(QueuePosition(unstartedWithEnd: end))) }
        guard !isMartlet else { return done(.success(QueuePosition(state, end: end))) }
        // A queue that is worked off needs no ClusterAction, which managed services do not grant.
        guard state.lag != 0 else { return done(.success(QueuePosition(start: max(state.startOffset, end)))) }
        var request = ReadShareGroupStateRequest()
        request.group = group
        request.topicID = topic.topicId
        request.partition = state.partitionIndex
        request.leaderEpoch = state.leaderEpoch
        send(request, in: topic.topic) { done(.success($0)) }
    }

    private func send(
        _ request: ReadShareGroupStateRequest, in name: String, mayRepeat: Bool = true, done: @escaping (QueuePosition) -> Void
    ) {
        func fail(_ failure: SourceFailure) { done(QueuePosition(doubt: .unreadable(reason: "\(failure)"))) }
        func refuse(_ code: ErrorCode) {
            guard code == .fencedLeaderEpoch, mayRepeat else { return done(QueuePosition(refusal: code)) }
            repeatInCurrentEpoch(request, in: name, done: done)
        }
        var search = FindCoordinatorRequest()
        search.keyType = Self.shareKeyType
        search.coordinatorKeys = ["\(group):\(request.topicID):\(request.partition)"]
        client.sendToAny(search, versions: 6...6) { result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let found):
                let code = found.coordinators.first?.errorCode ?? .unknownServerError
                guard code.isNone else { return refuse(code) }
                client.send(request, to: found.coordinators[0].nodeId) { result in
                    switch result {
                    case .failure(let failure): fail(failure)
                    case .success(let state): if state.errorCode.isNone { done(QueuePosition(state)) } else { refuse(state.errorCode) }
                    }
                }
            }
        }
    }

    /// After a reset of the group's offsets, Kafka reports epoch 0, but still demands that of the last leader that it has served.
    private func repeatInCurrentEpoch(_ request: ReadShareGroupStateRequest, in name: String, done: @escaping (QueuePosition) -> Void) {
        client.metadata(topics: [name]) { result in
            guard case .success(let metadata) = result, let topic = metadata.topics.first, topic.topicId == request.topicID,
                let partition = topic.partitions.first(where: { $0.partitionIndex == request.partition })
            else { return done(QueuePosition(refusal: .fencedLeaderEpoch)) }
            var current = request
            current.leaderEpoch = partition.leaderEpoch
            send(current, in: name, mayRepeat: false, done: done)
        }
    }

    private static func failure(_ code: ErrorCode) -> SourceFailure {
        SourceFailure(.unreachable, "the source does not report the group's delivery state: \(code)")
    }
}
