import Environment
import KafkaMessages
import KafkaProtocol

/// Fetches a group's committed offsets with a random form of OffsetFetch, and records the response in the history.
struct OffsetFetch {
    let history: GroupHistory
    /// A member of the consumer protocol sends its id and epoch, and may be rejected for them.
    var member: (id: String, epoch: Int32)?

    func ask(
        _ link: ClientLink, using random: inout SeededRandom, _ world: SimulatedWorld,
        done: @escaping (ErrorCode) throws(SimulationFailure) -> Void
    ) {
        var byTopic: [String: [Int32]] = [:]
        for place in history.places { byTopic[place.topic, default: []].append(place.partition) }
        let isBatch = member != nil || random.chance(0.5)
        let asksAll = random.chance(0.3)
        var request = OffsetFetchRequest()
        if isBatch {
            var group = OffsetFetchRequest.OffsetFetchRequestGroup()
            group.groupId = history.name
            if let member {
                group.memberId = member.id
                group.memberEpoch = member.epoch
            }
            group.topics = byTopic.sorted { $0.key < $1.key }.map { topic in
                .init(name: topic.key, partitionIndexes: topic.value)
            }
            if asksAll { group.topics = nil }
            request.groups = [group]
        } else {
            request.groupId = history.name
            request.topics = byTopic.sorted { $0.key < $1.key }.map { topic in
                .init(name: topic.key, partitionIndexes: topic.value)
            }
            if asksAll { request.topics = nil }
        }
        let invoked = world.queue.now
        let versions: ClosedRange<Int16> = member != nil ? 9...9 : isBatch ? 8...9 : asksAll ? 2...7 : 1...7
        let rejections: [ErrorCode] = [.unknownTopicOrPartition] + (member == nil ? [] : [.unknownMemberId, .staleMemberEpoch])
        link.ask(request, versions, world) { [history] (response, world) throws(SimulationFailure) in
            guard let response else { return try done(.requestTimedOut) }
            var offsets: [String: [Int32: Int64]] = [:]
            var code = isBatch ? response.groups.first?.errorCode ?? .unknownServerError : response.errorCode
            if isBatch {
                for topic in response.groups.first?.topics ?? [] {
                    for partition in topic.partitions {
                        offsets[topic.name, default: [:]][partition.partitionIndex] = partition.committedOffset
                        if partition.errorCode != .none { code = partition.errorCode }
                    }
                }
            } else {
                for topic in response.topics {
                    for partition in topic.partitions {
                        offsets[topic.name, default: [:]][partition.partitionIndex] = partition.committedOffset
                        // Version 1 has no top-level error code.
                        if partition.errorCode != .none { code = partition.errorCode }
                    }
                }
            }
            if code == .none {
                for (number, place) in history.places.enumerated() {
                    let offset = offsets[place.topic]?[place.partition]
                    guard let offset = offset ?? (asksAll ? RegisterHistory.initial : nil) else {
                        throw history.failure("\(place.topic)-\(place.partition) was asked for and is not answered")
                    }
                    let writesRepeat = world.profile.hasSingleAddress || history.hasNonMembers
                    history.fetched(offset, number, invoked: invoked, at: world.queue.now, writesRepeat: writesRepeat)
                }
                world.saw(.offsetsFetched)
            } else if !code.isOfCoordinator, !rejections.contains(code) {
                throw history.failure("a fetch of offsets is answered \(code)")
            }
            try done(code)
        }
    }
}

extension GroupHistory {
    /// The OffsetCommit request for a commit. It identifies topics by name.
    func request(_ commit: Commit) -> OffsetCommitRequest {
        var request = OffsetCommitRequest()
        request.groupId = name
        request.generationIdOrMemberEpoch = commit.generation
        request.memberId = commit.member
        request.topics = commit.partitions.map { number in
            let place = places[number]
            var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
            partition.partitionIndex = place.partition
            partition.committedOffset = commit.value
            return .init(name: place.topic, partitions: [partition])
        }
        return request
    }
}
