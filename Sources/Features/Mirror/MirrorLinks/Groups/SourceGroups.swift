import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import Mirror

typealias CopiedOffsets = [GroupPartition: CopiedOffset]

/// A group as its coordinator on the source describes it.
struct SourceGroup: Equatable {
    /// The raw values are the types of ListGroups, in the order in which an unknown group is looked up.
    enum Kind: String, CaseIterable {
        case classic, consumer, share, streams
    }

    /// Nil if the source has no such group.
    var kind: Kind?
    /// False only in the states Empty and Dead. A group that rebalances may list no members.
    var isRunning = false
    /// Whether members have ever joined it. Consumers that assign their partitions themselves only commit.
    var hasProtocol = false
    /// Whether its members are not consumers, but for example the workers of Kafka Connect.
    var hidesTopics = false
    var members: [String] = []
    var subscription: [String] = []
    /// They were read after the members, so they are final if the group does not run.
    var offsets: CopiedOffsets = [:]
    /// The partitions whose offsets wait for a transaction, or cannot be read.
    var unsettled: [GroupPartition] = []
    /// The topics of a share group, also those in which it has no start offset.
    var shareTopics: [String] = []
}

/// Reads and writes the groups of a source.
struct SourceGroups {
    typealias Done<Value> = (Result<Value, SourceFailure>) -> Void

    let client: SourceClient

    /// - Parameter done: gets the groups of the brokers that have responded, and the failure of one that has not.
    func list(done: @escaping (NameTable<SourceGroup.Kind>, SourceFailure?) -> Void) {
        client.metadata(topics: []) { result in
            if case .failure(let failure) = result { return done(NameTable(), failure) }
            let parts = Collector<Result<ListGroupsResponse, SourceFailure>>(count: client.brokerIDs.count) { parts in
                var kinds = NameTable<SourceGroup.Kind>()
                var failure = SourceFailure?.none
                for part in parts {
                    switch part {
                    case .failure(let error): failure = error
                    case .success(let response):
                        if !response.errorCode.isNone { failure = Self.failure(response.errorCode) }
                        for group in response.groups { kinds[group.groupId] = .init(rawValue: group.groupType.lowercased()) ?? .classic }
                    }
                }
                done(kinds, failure)
            }
            for (position, broker) in client.brokerIDs.enumerated() {
                client.send(ListGroupsRequest(), to: broker) { parts.set(position, $0) }
            }
        }
    }

    /// - Parameter likely: the kind to try first.
    func read(_ name: String, likely: SourceGroup.Kind?, done: @escaping Done<SourceGroup>) {
        // Another cluster at the link's address would know no such group.
        guard client.clusterID != nil else {
            return client.metadata(topics: []) { result in
                if case .failure(let failure) = result { done(.failure(failure)) } else { find(name, likely: likely, done: done) }
            }
        }
        find(name, likely: likely, done: done)
    }

    func commit(_ offsets: CopiedOffsets, of name: String, isShareGroup: Bool, done: @escaping Done<Void>) {
        let topics = Dictionary(grouping: offsets.sorted { $0.key.partition < $1.key.partition }, by: \.key.topic).sorted {
            $0.key < $1.key
        }
        func finish(_ codes: Result<[ErrorCode], SourceFailure>) {
            done(codes.flatMap { $0.first { !$0.isNone }.map { .failure(rejection($0, of: name)) } ?? .success(()) })
        }
        if isShareGroup {
            var request = AlterShareGroupOffsetsRequest.with { $0.groupId = name }
            for (topic, entries) in topics {
                request.topics.append(.with { $0.topic = topic })
                request.topics[request.topics.count - 1].partitions = entries.map { key, value in
                    .with {
                        $0.partitionIndex = key.partition
                        $0.startOffset = value.offset
                    }
                }
            }
            return client.send(request, toCoordinatorOf: name) { result in
                finish(result.map { [$0.errorCode] + $0.topics.flatMap(\.partitions).map(\.errorCode) })
            }
        }
        var request = OffsetCommitRequest.with { $0.groupId = name }
        for (topic, entries) in topics {
            request.topics.append(.with { $0.name = topic })
            request.topics[request.topics.count - 1].partitions = entries.map { key, value in
                .with {
                    $0.partitionIndex = key.partition
                    $0.committedOffset = value.offset
                    $0.committedMetadata = value.metadata
                }
            }
        }
        client.send(request, toCoordinatorOf: name, versions: 5...8) { finish($0.map { $0.topics.flatMap(\.partitions).map(\.errorCode) }) }
    }

    // MARK: - Members

    private func find(_ name: String, likely: SourceGroup.Kind?, done: @escaping Done<SourceGroup>) {
        let kinds = SourceGroup.Kind.allCases
        find(name, among: (kinds.filter { $0 == likely } + kinds.filter { $0 != likely })[...], done: done)
    }

    /// Each API describes only the groups of its own kind.
    private func find(_ name: String, among kinds: ArraySlice<SourceGroup.Kind>, done: @escaping Done<SourceGroup>) {
        guard let kind = kinds.first else { return addOffsets(to: SourceGroup(), name, done: done) }
        describe(name, as: kind) { result in
            let next = { find(name, among: kinds.dropFirst(), done: done) }
            switch result {
            case .failure(let failure): if failure.kind == .unsupported, kind != .classic { next() } else { done(.failure(failure)) }
            case .success(nil): done(.failure(SourceFailure(.invalidResponse, "the source has not described the group")))
            case .success(let found?):
                if found.code == .groupIdNotFound || found.code == .unsupportedVersion { return next() }
                guard found.code.isNone else { return done(.failure(rejection(found.code, of: name))) }
                guard found.state.lowercased() != "dead" else { return next() }
                let group = SourceGroup(
                    kind: kind, isRunning: !found.members.isEmpty || found.state.lowercased() != "empty", hasProtocol: found.hasProtocol,
                    hidesTopics: found.hidesTopics,
                    members: found.members.map { "\($0.0) at \($0.1.drop { $0 == "/" })" }, subscription: Set(found.topics).sorted())
                addOffsets(to: group, name, done: done)
            }
        }
    }

    private struct Description {
        var code: ErrorCode
        var state: String
        /// Client ids and hosts.
        var members: [(String, String)]
        var topics: [String] = []
        var hasProtocol = true
        var hidesTopics = false
    }

    private func describe(_ name: String, as kind: SourceGroup.Kind, done: @escaping Done<Description?>) {
        func send<Message: RequestMessage>(_ request: Message, _ read: @escaping (Message.Response) -> Description?) {
            client.send(request, toCoordinatorOf: name) { done($0.map(read)) }
        }
        switch kind {
        case .classic:
            send(DescribeGroupsRequest.with { $0.groups = [name] }) { response in
                guard let group = response.groups.first else { return nil }
                return Description(
                    code: group.errorCode, state: group.groupState, members: group.members.map { ($0.clientId, $0.clientHost) },
                    topics: group.members.flatMap {
                        MirroredOffsets.subscribedTopics(in: $0.memberMetadata, protocolType: group.protocolType)
                    },
                    hasProtocol: !group.protocolType.isEmpty, hidesTopics: MirroredOffsets.hidesTopics(protocolType: group.protocolType))
            }
        case .consumer:
            send(ConsumerGroupDescribeRequest.with { $0.groupIds = [name] }) { response in
                guard let group = response.groups.first else { return nil }
                return Description(
                    code: group.errorCode, state: group.groupState, members: group.members.map { ($0.clientId, $0.clientHost) },
                    topics: group.members.flatMap { $0.subscribedTopicNames + $0.assignment.topicPartitions.map(\.topicName) })
            }
        case .share:
            send(ShareGroupDescribeRequest.with { $0.groupIds = [name] }) { response in
                guard let group = response.groups.first else { return nil }
                return Description(
                    code: group.errorCode, state: group.groupState, members: group.members.map { ($0.clientId, $0.clientHost) },
                    topics: group.members.flatMap(\.subscribedTopicNames))
            }
        case .streams:
            send(StreamsGroupDescribeRequest.with { $0.groups = [name] }) { response in
                guard let group = response.groups.first else { return nil }
                return Description(
                    code: group.errorCode, state: group.state, members: group.members.map { ($0.clientId, $0.clientHost) },
                    topics: (group.topology?.subtopologies ?? []).flatMap(\.sourceTopics))
            }
        }
    }

    // MARK: - Offsets

    private func addOffsets(to group: SourceGroup, _ name: String, done: @escaping Done<SourceGroup>) {
        var group = group
        func add(_ topic: String, _ partition: Int32, _ code: ErrorCode, _ value: CopiedOffset) {
            let key = GroupPartition(topic: topic, partition: partition)
            if !code.isNone { group.unsettled.append(key) } else if value.offset >= 0 { group.offsets[key] = value }
        }
        func finish(_ code: Result<ErrorCode, SourceFailure>) {
            done(code.flatMap { $0.isNone || $0 == .groupIdNotFound ? .success(group) : .failure(rejection($0, of: name)) })
        }
        guard group.kind != .share else {
            let request = DescribeShareGroupOffsetsRequest.with {
                $0.groups = [
                    .with {
                        $0.groupId = name
                        $0.topics = nil
                    }
                ]
            }
            return client.send(request, toCoordinatorOf: name) { result in
                finish(
                    result.map { response in
                        for topic in response.groups.flatMap(\.topics) {
                            group.shareTopics.append(topic.topic)
                            for item in topic.partitions {
                                add(topic.topic, item.partitionIndex, item.errorCode, CopiedOffset(item.startOffset))
                            }
                        }
                        return response.groups.first?.errorCode ?? .unknownServerError
                    })
            }
        }
        let request = OffsetFetchRequest.with {
            $0.groupId = name
            $0.topics = nil
            $0.requireStable = true
        }
        client.send(request, toCoordinatorOf: name, versions: 7...7) { result in
            finish(
                result.map { response in
                    for topic in response.topics {
                        for item in topic.partitions {
                            add(
                                topic.name, item.partitionIndex, item.errorCode,
                                CopiedOffset(item.committedOffset, metadata: item.metadata ?? ""))
                        }
                    }
                    return response.errorCode
                })
        }
    }

    private func rejection(_ code: ErrorCode, of group: String) -> SourceFailure {
        if code == .notCoordinator || code == .coordinatorNotAvailable { client.forgetCoordinator(of: group) }
        return Self.failure(code)
    }

    private static func failure(_ code: ErrorCode) -> SourceFailure {
        SourceFailure(code == .groupAuthorizationFailed ? .denied : .unreachable, "the source responds with \(code)")
    }
}
