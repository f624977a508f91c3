import Environment
import KafkaMessages
import KafkaProtocol
import Storage

/// ListOffsets, v0-v11.
///
/// - v0: at most N offsets before a timestamp, newest first. Kafka 4 has dropped this version; Martlet serves it for old clients.
/// - v1: one offset, with its timestamp. v2: isolation level. v4: leader epochs. v6: flexible.
/// - v7: -3, the record with the largest timestamp (KIP-734). v8: -4, the local log start (KIP-405).
/// - v9: -5, the last tiered offset (KIP-1005). v10: timeout. v11: -6, the earliest offset not yet tiered (KIP-1023).
///
/// A duplicate partition gets one result, INVALID_REQUEST. An unknown isolation level gets UNKNOWN_SERVER_ERROR, as in Kafka.
struct ListOffsetsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...11
    static let forwarding = ForwardingRule { $0.start($0.partitions.listOffsets) }

    /// With this replica id, a tool inspects a follower.
    private static let debuggingReplicaID: Int32 = -2

    let partitions: PartitionClient

    private struct Item: Sendable {
        var topic: String
        var index: Int32
        var timestamp: Int64
        var epoch: Int32
        var countMax: Int32

        var place: Place { Place(topic: topic, index: index) }
        /// By timestamp, or for the largest timestamp.
        var isSearch: Bool { timestamp >= 0 || timestamp == -3 }
    }

    private struct Place: Hashable {
        var topic: String
        var index: Int32

        static func == (one: Place, other: Place) -> Bool { one.index == other.index && one.topic.hasSameBytes(as: other.topic) }
    }

    static func admit(_ message: inout ListOffsetsRequest, for access: Access) -> Admission<ListOffsetsResponse> {
        .without(access.withhold(from: &message.topics, .describe, on: .topic, name: \.name)) { answer, withheld in
            answer.topics += withheld.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitions.map { partition in
                        .with {
                            $0.partitionIndex = partition.partitionIndex
                            $0.errorCode = .topicAuthorizationFailed
                        }
                    }
                }
            }
        }
    }

    func handle(_ message: ListOffsetsRequest, _ request: Request) {
        let version = request.version
        let isolation = message.isolationLevel
        let mayFollow = message.replicaId == Self.debuggingReplicaID
        let (items, repeated) = Self.distinctPartitions(of: message)
        partitions.fanOut(items, for: request, partition: { ($0.topic, $0.index) }, isSearch: \.isSearch) { engine, group, item, done in
            Self.look(engine, group, item, committedOnly: isolation == 1, mayFollow: mayFollow, done)
        } done: { (outcomes: [PartitionOutcome<OffsetOutcome>]) in
            // librdkafka passes these errors to an application that reads watermarks, so each pause would fail a reader of lag.
            if !mayFollow, let relay = request.context.relay, outcomes.contains(where: Self.hasMissedLeader) {
                let hasOutage = items.contains { relay.hasOutage(topic: $0.topic, partition: $0.index) }
                if !hasOutage, relay.takesOver(request) { return }
            }
            var response = ListOffsetsResponse()
            for (item, outcome) in zip(items, outcomes) {
                if response.topics.last?.name.hasSameBytes(as: item.topic) != true {
                    response.topics.append(.with { $0.name = item.topic })
                }
                var outcome = outcome
                if case .success = outcome, !(0...1).contains(isolation) { outcome = .unknown(.unknownServerError) }
                if repeated.contains(item.place) { outcome = .unknown(.invalidRequest) }
                response.topics[response.topics.count - 1].partitions.append(Self.answer(item, outcome, version))
            }
            request.respond(response)
        }
    }

    private static func hasMissedLeader(_ outcome: PartitionOutcome<OffsetOutcome>) -> Bool {
        guard case .failure(let error) = outcome else { return false }
        switch error {
        case .notLeader, .outcomeUnknown, .fencedLeaderEpoch, .unknownLeaderEpoch: return true
        default: return false
        }
    }

    /// The distinct partitions in request order, and those that occur more than once.
    private static func distinctPartitions(of message: ListOffsetsRequest) -> ([Item], repeated: Set<Place>) {
        var seen: Set<Place> = []
        var repeated: Set<Place> = []
        var items: [Item] = []
        for topic in message.topics {
            for partition in topic.partitions {
                let item = Item(
                    topic: topic.name, index: partition.partitionIndex, timestamp: partition.timestamp,
                    epoch: partition.currentLeaderEpoch, countMax: partition.maxNumOffsets)
                if seen.insert(item.place).inserted { items.append(item) } else { repeated.insert(item.place) }
            }
        }
        return (items, repeated)
    }

    private static func look(
        _ engine: any StorageEngine, _ group: RaftGroupID, _ item: Item, committedOnly: Bool, mayFollow: Bool,
        _ done: @escaping (Result<OffsetOutcome, StorageError>) -> Void
    ) {
        let kind: OffsetQuery.Kind =
            switch item.timestamp {
            case -1: .latest
            case -2: .earliest
            case -3: .maxTimestamp
            case -4: .earliestLocal
            case -5: .latestArchived
            case -6: .earliestOnlyLocal
            case let timestamp: .atOrAfter(timestamp: timestamp)
            }
        // Unlike in Fetch, only -1 means "no epoch". Other negative values are compared.
        var query = OffsetQuery(kind, currentLeaderEpoch: item.epoch == -1 ? nil : item.epoch)
        query.committedOnly = committedOnly
        query.mayFollow = mayFollow
        engine.offset(query, in: group, done: done)
    }

    private static func answer(
        _ item: Item, _ outcome: PartitionOutcome<OffsetOutcome>, _ version: Int16
    ) -> ListOffsetsResponse.ListOffsetsPartitionResponse {
        .with {
            $0.partitionIndex = item.index
            guard isServed(item.timestamp, version) else {
                $0.errorCode = .unsupportedVersion
                return
            }
            guard case .success(let found) = outcome else {
                // Clients know OFFSET_NOT_AVAILABLE from v5 (KIP-207).
                $0.errorCode = outcome.code.known(to: .listOffsets, version: version)
                return
            }
            $0.timestamp = found.timestamp
            $0.offset = found.offset
            $0.leaderEpoch = found.leaderEpoch
            // v0 expects a list. Return only the one offset that was found.
            if version == 0, found.offset >= 0, item.countMax > 0 { $0.oldStyleOffsets = [found.offset] }
        }
    }

    /// Whether the request's version supports a special timestamp.
    private static func isServed(_ timestamp: Int64, _ version: Int16) -> Bool {
        switch timestamp {
        case -3: version >= 7
        case -4: version >= 8
        case -5: version >= 9
        case -6: version >= 11
        case ..<(-6): false
        default: true
        }
    }
}
