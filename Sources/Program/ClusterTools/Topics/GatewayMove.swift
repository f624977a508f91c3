import ClusterMetadata
import Environment
package import KafkaClient
import KafkaMessages

/// Finds what would differ for a group's application if it moved between this cluster and SeaweedFS's Kafka gateway, in either direction.
package struct GatewayMove {
    package enum Kind: String, CaseIterable, Encodable, Sendable {
        case setup, running, waiting
        case onlyHere = "only-here"
        case onlyThere = "only-there"
        case keys
        case emptyValues = "empty-values"
        case headers, timestamps, offsets, name
        case groupProtocol = "protocol"
        case settings, requests

        /// The others prevent the comparison, so accepting them would hide differences.
        package var isAcceptable: Bool { ![.setup, .running, .waiting].contains(self) }
    }

    package struct Difference: Encodable, Sendable {
        package var kind: Kind
        package var text: String
    }

    /// Records before the committed offset that are inspected too, because a group that has caught up has no others.
    private static let sampleMax: Int64 = 1000
    /// The gateway returns no error for records that it cannot read.
    private static let silenceMax: Duration = .seconds(10)
    /// `DYNAMIC_TOPIC_CONFIG`
    private static let setOnTopic: Int8 = 1

    private let topic: String
    private let group: String
    private let here: KafkaClient
    private let there: KafkaClient
    private var found: [Difference] = []

    /// In the order of ``Kind``. It changes nothing at the gateway.
    package static func differences(
        of group: String, in topic: String, _ client: KafkaClient, gateway: KafkaClient
    ) async throws(KafkaClientError) -> [Difference] {
        var move = GatewayMove(topic: topic, group: group, here: client, there: gateway)
        try await move.check()
        return Kind.allCases.flatMap { kind in move.found.filter { $0.kind == kind } }
    }

    private init(topic: String, group: String, here: KafkaClient, there: KafkaClient) {
        self.topic = topic
        self.group = group
        self.here = here
        self.there = there
    }

    private mutating func note(_ kind: Kind, _ text: String) { found.append(Difference(kind: kind, text: text)) }

    private mutating func check() async throws(KafkaClientError) {
        guard let selection = TopicSelection(argument: topic), selection.partitions == nil else {
            throw .invalid("expected the name of a topic, without partitions")
        }
        let positions = try await PublishedPositions(of: selection, here)
        let name = NamespacedName(positions.destination)?.name ?? topic
        if name != topic { note(.name, "the topic is called \(name) at the gateway") }
        note(
            .requests,
            "the gateway lacks transactions, idempotence, security, cooperative rebalancing, search by timestamp and most admin requests")
        try await checkSettings()
        try await checkGroup()
        guard found.allSatisfy(\.kind.isAcceptable) else { return }
        // A request that names a missing topic could create it there.
        let gateway = try await there.cluster(topics: nil)
        guard try await here.cluster().clusterID != gateway.clusterID else {
            return note(.setup, "--gateway names a node of this cluster: give the address of weed mq.kafka.gateway")
        }
        let count = gateway.topic(name)?.partitions.count ?? 0
        guard count == positions.partitions.count else {
            return note(.waiting, "the gateway has \(count) partitions of \(name), not \(positions.partitions.count): check again later")
        }
        let numbers = positions.partitions.map(\.partition)
        let own = try await here.committedOffsets(of: group, numbers.map { TopicPartition(topic, $0) }, stable: true)
        let copied = try await there.committedOffsets(of: group, numbers.map { TopicPartition(name, $0) })
        guard !own.isEmpty || !copied.isEmpty else { return note(.setup, "the group has no committed offset in \(topic), here or there") }
        for row in positions.partitions {
            let place = TopicPartition(name, row.partition)
            try await compare(row, from: own[TopicPartition(topic, row.partition)]?.offset, with: place, from: copied[place]?.offset)
        }
    }

    private mutating func checkSettings() async throws(KafkaClientError) {
        let configs = try await here.topicConfigs(topic)
        func value(_ name: String) -> String? { configs.first { $0.name == name }?.value }
        let copying = TopicConfigs.seaweedmqOffsetsEnable.name
        if value(copying)?.lowercased() != "true" { note(.setup, "offsets are not copied: set \(copying)=true") }
        if let format = value("seaweedmq.format"), format != PublishingFormat.raw.rawValue {
            note(.setup, "the gateway does not deliver the values of seaweedmq.format=\(format): publish as raw to another seaweedmq.topic")
        }
        let own = configs.filter { $0.configSource == Self.setOnTopic && !$0.name.hasPrefix("seaweedmq.") }.map(\.name).sorted()
        if !own.isEmpty { note(.settings, "the gateway does not apply \(own.joined(separator: ", "))") }
    }

    private mutating func checkGroup() async throws(KafkaClientError) {
        if !PublishedCommit.isCopied(group: group) { note(.setup, "the group's id is not a valid file name, which the gateway needs") }
        guard let described = try await here.describeGroups([group]).first else { return }
        if !described.members.isEmpty { note(.running, "the group has members here: stop them") }
        if described.isShare { note(.setup, "the gateway has no share groups") }
        if described.type == "consumer" || described.isStreams { note(.groupProtocol, "the gateway needs group.protocol=classic") }
    }

    /// - Parameters:
    ///   - own: the group's committed offset here.
    ///   - copied: that at the gateway.
    private mutating func compare(
        _ row: PublishedPositions.Partition, from own: Int64?, with target: TopicPartition, from copied: Int64?
    ) async throws(KafkaClientError) {
        let place = TopicPartition(topic, row.partition)
        if let own, own > row.position || copied == nil {
            return note(.waiting, "the offset \(own) of \(place) has not reached the gateway: check again in a minute")
        }
        // In this order, each published record is before the end there, and each record there is before the end here.
        let endThere = try await there.offset(of: .latest, in: target.topic, partition: target.partition)
        let end = try await here.offsets(of: .latest, in: [place], committedOnly: true)[place] ?? row.end
        var records = UnreadRecords(start: max(own ?? 0, row.start), published: row.position)
        let first = max(row.start, records.start - Self.sampleMax)
        guard try await Self.read(place, from: first, to: end, here, { records.noteHere($0) }) else {
            throw .invalid("partition \(place) has returned no records for \(Self.silenceMax)")
        }
        // What the gateway fails to deliver is reported as missing.
        _ = try await Self.read(target, from: copied ?? 0, to: endThere, there) { records.noteThere($0) }
        if let copied, copied > endThere { note(.onlyHere, "the gateway would skip the next \(copied - endThere) records of \(place)") }
        let differences = records.differences
        // A group that has caught up has no record that would show it.
        if let own, let copied, own != copied, [Kind.offsets, .onlyHere, .onlyThere].allSatisfy({ differences[$0] == nil }) {
            note(.offsets, "the offset \(own) of \(place) is \(copied) at the gateway")
        }
        if let own, let copied, copied < own, differences[.onlyThere] != nil {
            note(.onlyThere, "the offset \(own) of \(place) is \(copied) at the gateway: if it stays lower, restart the gateway")
        }
        for (kind, records) in differences {
            note(kind, "\(Self.meaning(of: kind)) (\(records.count) in \(place), from offset \(records.first) on)")
        }
    }

    private static func meaning(of kind: Kind) -> String {
        switch kind {
        case .onlyHere: "unread records that the group would skip at the gateway, or read again here"
        case .onlyThere: "records at the gateway that the group would read again there, or never here"
        case .keys: "records without a key, which have their offset as the key at the gateway"
        case .emptyValues: "empty values, which are null at the gateway"
        case .headers: "records with headers, which the gateway drops"
        case .timestamps: "records that have another timestamp at the gateway"
        case .offsets: "records that have another offset at the gateway"
        case .setup, .running, .waiting, .name, .groupProtocol, .settings, .requests: kind.rawValue
        }
    }

    /// - Returns: whether it has reached the end.
    private static func read(
        _ place: TopicPartition, from start: Int64, to end: Int64, _ client: KafkaClient, _ visit: (ConsumerRecord) -> Void
    ) async throws(KafkaClientError) -> Bool {
        var options = ConsumerOptions()
        options.retryTimeout = client.options.retryTimeout
        let consumer = try KafkaConsumer(client, partitions: [place], options: options)
        var position = start
        do throws(KafkaClientError) {
            try await consumer.seek(place, to: start)
            var deadline = ContinuousClock.now + silenceMax
            while position < end, ContinuousClock.now < deadline {
                for record in try await consumer.poll() where record.offset < end { visit(record) }
                guard let next = await consumer.positions[place], next > position else { continue }
                position = next
                deadline = .now + silenceMax
            }
        } catch {
            await consumer.close()
            throw error
        }
        await consumer.close()
        return position >= end
    }
}
