package import ClusterMetadata
package import Environment
package import KafkaProtocol

/// Who serves a part of a request.
package enum Destination {
    /// The partition's leader.
    case partition(PartitionRecord)
    /// The leader of a coordinator shard.
    case shard(RaftGroupID)
    case node(NodeID)

    /// What the client gets if the destination cannot be reached. Every client retries after it.
    var unreachableCode: ErrorCode {
        switch self {
        case .partition, .node: .notLeaderOrFollower
        case .shard: .notCoordinator
        }
    }
}

/// When a part of a request may be sent again after a leader change.
package enum RetryRule {
    /// It changes nothing, or its sequence numbers keep it from taking effect twice or out of order.
    case always
    /// Repeating it is harmless, unless a later request has taken effect meanwhile.
    case inOrder
    /// Like `inOrder`, but only if the earlier attempt is known to have had no effect.
    case ifRejected
}

/// How a request is split into parts, each with one destination, and how the response is put together from their outcomes.
package struct RequestPlan<Message: RequestMessage, Outcome> {
    var parts: [(destination: Destination, retry: RetryRule)]
    /// The request for the parts at these positions.
    var compose: (_ positions: [Int], _ isRetry: Bool) -> Message
    /// The outcomes of the parts at these positions; nil if the response lacks one.
    var extract: (Message.Response, _ positions: [Int]) -> [Outcome?]
    var code: (Outcome) -> ErrorCode
    /// The outcome of a part that has got no response.
    var failure: (_ position: Int, ErrorCode) -> Outcome
    var assemble: ([Outcome]) -> Message.Response
    var respond: (Request, Message.Response) -> Void = { $0.respond($1) }
    /// Limits the time for retries below `ForwardingLimits.retryMax`.
    var patience: Duration?
    /// What the client gets for a part that has missed its leader and may have taken effect; nil: the same as if it has not.
    var codeInDoubt: ErrorCode?
    /// Whether the request is served even if its client closes the connection without waiting for the response.
    package var outlivesConnection = false
}

extension RequestPlan where Outcome == Message.Response {
    /// A request that one destination serves whole.
    package static func whole(
        _ message: Message, to destination: Destination?, _ retry: RetryRule, code: @escaping (Outcome) -> ErrorCode,
        failure: @escaping (ErrorCode) -> Outcome
    ) -> Self? {
        guard let destination else { return nil }
        return Self(
            parts: [(destination, retry)], compose: { _, _ in message }, extract: { response, _ in [response] }, code: code,
            failure: { failure($1) }, assemble: { $0[0] })
    }

    /// The same for a response with one error code.
    package static func whole(
        _ message: Message, to destination: Destination?, _ retry: RetryRule, code: WritableKeyPath<Outcome, ErrorCode>
    )
        -> Self?
    {
        whole(message, to: destination, retry, code: { $0[keyPath: code] }, failure: { error in .with { $0[keyPath: code] = error } })
    }

    /// A request that each node serves for its own share of the cluster.
    static func gathered(
        _ message: Message, from nodes: [NodeID], failure: @escaping () -> Outcome, merge: @escaping ([Outcome]) -> Outcome
    ) -> Self {
        Self(
            parts: nodes.map { (.node($0), .always) }, compose: { _, _ in message }, extract: { response, _ in [response] },
            code: { _ in .none }, failure: { _, _ in failure() }, assemble: merge)
    }
}

extension RequestPlan where Outcome: WireStruct {
    /// A request with a list of groups or transactional ids, each of which has an element in the response.
    package static func byName<Item>(
        _ message: Message, items: WritableKeyPath<Message, [Item]>, name: @escaping (Item) -> String, shards: ShardPlacement?,
        _ retry: RetryRule, results: WritableKeyPath<Message.Response, [Outcome]>, resultName: WritableKeyPath<Outcome, String>,
        code: WritableKeyPath<Outcome, ErrorCode>
    ) -> Self? {
        guard let shards else { return nil }
        let all = message[keyPath: items]
        return Self(
            parts: all.map { (.shard(shards.group(for: name($0))), retry) },
            compose: { positions, _ in
                var part = message
                part[keyPath: items] = positions.map { all[$0] }
                return part
            },
            extract: { response, positions in
                matchResults(
                    response[keyPath: results].map { (Name($0[keyPath: resultName]), $0) }, to: positions.map { Name(name(all[$0])) })
            },
            code: { $0[keyPath: code] },
            failure: { position, error in
                .with {
                    $0[keyPath: resultName] = name(all[position])
                    $0[keyPath: code] = error
                }
            },
            assemble: { outcomes in .with { $0[keyPath: results] = outcomes } })
    }

    /// A request with a list of topics and their partitions, each of which has an element in the response.
    /// - Parameter place: the destination and the retry rule of a partition.
    static func byPartition<Topic, Item, TopicResult>(
        _ message: Message, asked: TopicList<Message, Topic, Item>, results: TopicList<Message.Response, TopicResult, Outcome>,
        code: @escaping (Outcome) -> ErrorCode, emptyTopic: @escaping (Topic) -> TopicResult,
        failure: @escaping (_ partition: Int32, ErrorCode) -> Outcome, place: (FetchTarget.Key, Item) -> (Destination, RetryRule)
    ) -> Self {
        let topics: [Topic] = message[keyPath: asked.topics]
        let all: [(topic: Int, item: Item)] = topics.enumerated().flatMap { (index: Int, topic: Topic) -> [(topic: Int, item: Item)] in
            let items: [Item] = topic[keyPath: asked.partitions]
            return items.map { (topic: index, item: $0) }
        }
        let keys = all.map { asked.key(topics[$0.topic], $0.item) }
        /// Nests the elements for the parts at `positions` in their topics.
        func nest<Outer, Inner>(
            _ positions: [Int], _ elements: [Inner], at path: WritableKeyPath<Outer, [Inner]>, topic: (Topic) -> Outer
        ) -> [Outer] {
            var nested: [Outer] = []
            var start = 0
            for end in 1...positions.count where end == positions.count || all[positions[end]].topic != all[positions[start]].topic {
                var outer = topic(topics[all[positions[start]].topic])
                outer[keyPath: path] = Array(elements[start..<end])
                nested.append(outer)
                start = end
            }
            return nested
        }
        return Self(
            parts: zip(keys, all).map { place($0, $1.item) },
            compose: { positions, _ in
                var part = message
                part[keyPath: asked.topics] = nest(positions, positions.map { all[$0].item }, at: asked.partitions) { $0 }
                return part
            },
            extract: { response, positions in
                let found = response[keyPath: results.topics].flatMap { topic in
                    topic[keyPath: results.partitions].map { (results.key(topic, $0), $0) }
                }
                return matchResults(found, to: positions.map { keys[$0] })
            },
            code: code, failure: { failure(keys[$0].partition, $1) },
            assemble: { outcomes in
                .with { $0[keyPath: results.topics] = nest(Array(all.indices), outcomes, at: results.partitions, topic: emptyTopic) }
            })
    }
}

/// Where a message has its topics and their partitions.
struct TopicList<Message, Topic, Partition> {
    var topics: WritableKeyPath<Message, [Topic]>
    var partitions: WritableKeyPath<Topic, [Partition]>
    var key: (Topic, Partition) -> FetchTarget.Key
}

/// The result for each key. A response may list its results in another order than the request, and may have one result for a repeated key.
package func matchResults<Key: Hashable, Value>(_ results: [(Key, Value)], to keys: [Key]) -> [Value?] {
    if results.elementsEqual(keys, by: { $0.0 == $1 }) { return results.map { $0.1 } }
    var byKey: [Key: [Value]] = [:]
    for (key, value) in results.reversed() { byKey[key, default: []].append(value) }
    return keys.map { key in (byKey[key]?.count ?? 0) > 1 ? byKey[key]?.popLast() : byKey[key]?.last }
}
