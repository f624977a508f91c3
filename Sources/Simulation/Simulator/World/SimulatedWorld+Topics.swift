import ClusterMetadata
import Environment
import KafkaProtocol

// The initial topics and the clients.

extension SimulatedWorld {
    /// The initial topics. They are created in one decision, so their Raft group ids are known in advance.
    static func topics(_ profile: Profile, on nodes: [NodeID], using identity: inout SeededRandom) -> [TopicRecord] {
        var next = RaftGroupID.firstPartition.rawValue
        let counts = [profile.partitions] + profile.traffic.moreTopics
        return counts.enumerated().map { number, count in
            let partitions = (0..<count).map { index in
                let turned = nodes[(index % nodes.count)...] + nodes[..<(index % nodes.count)]
                return PartitionRecord(group: RaftGroupID(next + UInt64(index)), replicas: Array(turned))
            }
            next += UInt64(count)
            // Disable the check for future timestamps: node clocks jump back, but client clocks do not.
            var configs = ["segment.bytes": "\(profile.segmentBytes)", "message.timestamp.after.max.ms": "\(Int64.max)"]
            if let bytes = profile.retentionBytes { configs["retention.bytes"] = "\(bytes)" }
            if profile.traffic.isArchived {
                configs["remote.storage.enable"] = "true"
                configs["local.retention.bytes"] = "\(min(2000, profile.retentionBytes ?? 2000))"
                if number == 0 { configs["seaweedmq.topic"] = "kafka/simulated" }
            }
            if let bytes = profile.messageBytesMax(ofTopic: number) { configs["max.message.bytes"] = "\(bytes)" }
            return TopicRecord(
                name: number == 0 ? "simulated" : "simulated-\(number)", id: KafkaUUID.random(using: &identity), partitions: partitions,
                configs: configs)
        }
    }

    static func compactedTopic(
        _ profile: Profile, after topics: [TopicRecord], on nodes: [NodeID], using chance: inout SeededRandom
    ) -> TopicRecord {
        let last = topics.flatMap(\.partitions).map(\.group.rawValue).max() ?? RaftGroupID.firstPartition.rawValue
        var topic = TopicRecord(
            name: "compacted", id: KafkaUUID.random(using: &chance),
            partitions: [PartitionRecord(group: RaftGroupID(last + 1), replicas: nodes)],
            configs: [
                "cleanup.policy": "compact", "segment.bytes": "\([500, 3000].randomElement(using: &chance) ?? 500)",
                "min.cleanable.dirty.ratio": chance.chance(0.5) ? "0.01" : "0.5", "delete.retention.ms": "\(profile.traffic.tombstones)",
                "message.timestamp.after.max.ms": "\(Int64.max)",
            ])
        if profile.traffic.isArchived {
            var own = chance
            topic.configs["remote.storage.enable"] = "true"
            topic.configs["local.retention.bytes"] = ["0", "2000", "6000", "-2"].randomElement(using: &own)
        }
        return topic
    }

    static func transactionalTopic(
        _ profile: Profile, after last: TopicRecord, on nodes: [NodeID], using chance: inout SeededRandom
    ) -> TopicRecord {
        let first = last.partitions[0].group.rawValue + 1
        var topic = TopicRecord(
            name: "transactional", id: KafkaUUID.random(using: &chance),
            partitions: (0..<2).map { PartitionRecord(group: RaftGroupID(first + $0), replicas: nodes) },
            configs: [
                "segment.bytes": "\([500, 3000, 1 << 20].randomElement(using: &chance) ?? 500)",
                "message.timestamp.after.max.ms": "\(Int64.max)",
            ])
        if profile.traffic.isArchived, LateReader.isNeeded(profile) {
            topic.configs["remote.storage.enable"] = "true"
            topic.configs["local.retention.bytes"] = "2000"
        }
        return topic
    }

    /// The partitions of all `topics`, ordered by Raft group id.
    var places: [PartitionPlace] {
        topics.enumerated().flatMap { number, topic in
            topic.partitions.enumerated().map { index, partition in
                PartitionPlace(
                    topic: topic.name, topicID: topic.id, partition: Int32(index), group: partition.group,
                    messageBytesMax: profile.messageBytesMax(ofTopic: number) ?? 1_048_588)
            }
        }
    }

    /// Asks the controller to create the missing topics. Starts the clients once all topics exist.
    func createTopics() {
        for node in nodes {
            guard let alive = node.alive, node.pausedUntil <= queue.now,
                let controller = alive.cores.lazy.compactMap({ $0.gateway.controller }).first, controller.isLeading
            else { continue }
            // Each topic is a separate log entry, so a crash can leave only some of them created.
            let topics = topics + [compacted] + (transactional.map { [$0] } ?? [])
            if topics.allSatisfy({ controller.image.topics[$0.name] != nil }) { return begin() }
            let records = nodes.map(\.record)
            alive.node.gateway.inboxes[alive.node.gateway.owner(of: .metadata)].post { core in
                core.controller?.perform(
                    { image in
                        let missing = topics.filter { image.topics[$0.name] == nil }
                        guard image.nodes.count == records.count, !missing.isEmpty else { return MetadataDecision([], ()) }
                        // Register every node's endpoints here, because the clients may start before each node has done so itself.
                        return MetadataDecision(
                            records.map { .registerNode($0) } + missing.map { .createTopic($0) }, ())
                    }, done: { _ in })
            }
        }
    }

    static func rack(ofNode index: Int) -> String { "rack-\(index + 1)" }

    /// The limit per producer. Bounds the duration of a run.
    private static let batchesMax = 300
    private static let wireBatchesMax = 150
    private static let transactionsMax: UInt64 = 100

    func addClients() {
        let places = places
        let nodes = profile.nodes
        // The first topic's partitions. `Producer` clients write only to these.
        let first = places.filter { $0.topic == topics[0].name }
        for number in 0..<profile.producers {
            let isIdempotent = drawChance(0.6)
            add {
                Producer(
                    index: $0, group: first[number % first.count].group, isIdempotent: isIdempotent, batchesMax: Self.batchesMax,
                    random: $1)
            }
        }
        for number in 0..<profile.wireClients {
            let deletes = drawChance(0.3)
            add { WireClient(index: $0, place: places[number * 2 % places.count], deletes: deletes, random: $1) }
        }
        for number in 0..<profile.consumers {
            let deletes = drawChance(0.3)
            add { Consumer(index: $0, group: places[number % places.count].group, deletes: deletes, random: $1) }
        }
        for _ in 0..<profile.traffic.keyedProducers {
            add { KeyedProducer(index: $0, group: compacted.partitions[0].group, batchesMax: Self.batchesMax, random: $1) }
        }
        if let transactional {
            let groups = transactional.partitions.map(\.group)
            for _ in 0..<profile.traffic.transactors {
                add { Transactor(index: $0, groups: groups, transactionsMax: Self.transactionsMax, random: $1) }
            }
            for _ in 0..<profile.traffic.transactors {
                add { TransactionalProducer(index: $0, groups: groups, transactionsMax: Self.transactionsMax, random: $1) }
            }
            let loop = transactionHistory.addLoop()
            for _ in 0..<profile.traffic.transactors where profile.traffic.hasTransformers {
                add {
                    Transformer(
                        index: $0, loop: loop, topic: transactional, operationsMax: Int(Self.transactionsMax), nodes: nodes, random: $1)
                }
            }
            for group in groups { add { CommittedReader(index: $0, group: group, random: $1) } }
            for group in groups where LateReader.isNeeded(profile) { add { LateReader(index: $0, group: group, random: $1) } }
        }
        for _ in 0..<profile.traffic.idempotentProducers {
            add { IdempotentProducer(index: $0, places: places, nodes: nodes, batchesMax: Self.wireBatchesMax, random: $1) }
        }
        for _ in 0..<profile.traffic.sessionConsumers {
            add { SessionConsumer(index: $0, places: places, nodes: nodes, random: $1) }
        }
        for _ in 0..<profile.traffic.admins {
            add {
                TopicAdmin(
                    index: $0, nodes: nodes, operationsMax: profile.traffic.adminOperationsMax, history: topicHistory, random: $1)
            }
        }
        if nodes > 3 { add { ClusterOperator(index: $0, nodes: nodes, operationsMax: profile.traffic.movesMax, random: $1) } }
        profile.traffic.groups.addClients(to: self)
        SchemaRegistrar.add(to: self)
        for node in 0..<nodes {
            for _ in 0..<profile.traffic.watchers { add { TopicWatcher(index: $0, node: node, nodes: nodes, random: $1) } }
        }
        for rules in profile.traffic.guests > 0 ? [KeptAcls(), KeptQuotas()] as [any KeptRules] : [] {
            add { RuleKeeper(index: $0, of: rules, nodes: nodes, random: $1) }
            for node in 0..<nodes {
                for _ in 0..<profile.traffic.guests { add { Guest(index: $0, of: rules, node: node, nodes: nodes, random: $1) } }
            }
        }
        for _ in 0..<(nodes > 1 ? profile.traffic.rackConsumers : 0) {
            add { RackConsumer(index: $0, rack: Self.rack(ofNode: $0 % nodes), places: places, nodes: nodes, random: $1) }
        }
        if !profile.edgeCases.isEmpty { add { index, _ in EdgeCaseWorkload(index: index, world: self) } }
        if profile.hasReplicationWorkload { add { index, _ in ReplicationWorkload(index: index, world: self) } }
    }
}

extension Profile {
    /// nil means Kafka's default.
    func messageBytesMax(ofTopic number: Int) -> Int? { traffic.messageBytesMax[number % traffic.messageBytesMax.count] }
}
