import Authorization
import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaProtocol

/// One version of the cluster's metadata and of this node's settings, as consumer groups read them.
final class MetadataCatalog: GroupCatalog {
    let settings: ConsumerGroupSettings
    let racks: [String]
    private let image: MetadataImage
    private let broker: BrokerSettings
    /// That of a group without settings of its own.
    private let usualTiming: ConsumerTiming
    /// Nil if ACLs are not enforced.
    private let authorization: Authorizer.Settings?

    init(_ image: MetadataImage, _ broker: BrokerSettings, authorization: Authorizer.Settings?) {
        self.image = image
        self.broker = broker
        self.authorization = authorization?.isTrial == true ? nil : authorization
        let policy = broker[BrokerConfigs.groupConsumerMigrationPolicy].lowercased()
        settings = ConsumerGroupSettings(
            assignors: broker[BrokerConfigs.groupConsumerAssignors], membersMax: Int(broker[BrokerConfigs.groupConsumerMaxSize]),
            allowsUpgrade: policy == "bidirectional" || policy == "upgrade",
            allowsDowngrade: policy == "bidirectional" || policy == "downgrade")
        racks = Array(Set(image.nodes.values.compactMap(\.rack)).sorted().prefix(64))
        usualTiming = Self.timing(nil, broker)
    }

    var version: UInt64 { image.version }
    var topicCount: Int { image.topics.count }
    var partitionCount: Int { image.partitionCount }
    var topicNames: [String] { Array(image.topics.keys) }

    func timing(of group: String) -> ConsumerTiming { image.groupConfigs[group].map { Self.timing($0, broker) } ?? usualTiming }

    func shareSettings(of group: String) -> ShareMemberSettings {
        let own = image.groupConfigs[group]
        let timing = ConsumerTiming(
            sessionTimeout: ShareMemberConfigs.sessionTimeout.value(in: own, broker),
            heartbeatInterval: ShareMemberConfigs.heartbeatInterval.value(in: own, broker),
            assignmentInterval: ShareMemberConfigs.assignmentInterval.value(in: own, broker))
        return ShareMemberSettings(
            timing: timing, membersMax: broker[ShareMemberConfigs.maxSize],
            partitionMembersMin: ShareMemberConfigs.partitionMembersMin(in: own))
    }

    func streamsSettings(of group: String) -> StreamsGroupSettings {
        let own = image.groupConfigs[group]
        let timing = ConsumerTiming(
            sessionTimeout: StreamsConfigs.sessionTimeout.value(in: own, broker),
            heartbeatInterval: StreamsConfigs.heartbeatInterval.value(in: own, broker),
            assignmentInterval: StreamsConfigs.assignmentInterval.value(in: own, broker))
        return StreamsGroupSettings(
            timing: timing, membersMax: Int(broker[StreamsConfigs.maxSize]),
            standbys: Int(StreamsConfigs.value(of: StreamsConfigs.standbyReplicas, in: own, broker)),
            initialDelay: StreamsConfigs.value(of: StreamsConfigs.initialDelay, in: own, broker))
    }

    func topic(named name: String) -> AssignedTopic? {
        image.topics[name].map { AssignedTopic(id: $0.id, name: $0.name, partitionCount: Int32(clamping: $0.partitions.count)) }
    }

    func name(ofTopic id: KafkaUUID) -> String? { image.topicNames[id] }

    func replicaRacks(ofTopic name: String) -> [UInt64] {
        let bits: [NodeID: UInt64] = image.nodes.compactMapValues { node in node.rack.flatMap(racks.firstIndex).map { 1 << UInt64($0) } }
        return (image.topics[name]?.partitions ?? []).map { partition in partition.replicas.reduce(0) { $0 | (bits[$1] ?? 0) } }
    }

    func mirrorsOffsets(of group: String, in topic: String) -> Bool {
        image.mirrors.hasLinks && image.topics[topic].flatMap { image.mirrors.link(holding: group, in: $0.id) } != nil
    }

    func describable(_ topics: [String], by principal: String, at address: String) -> [String] {
        guard var authorizer = authorization.map({ Authorizer($0) }) else { return topics }
        let rights = authorizer.rights(of: Name(principal), at: address, by: image.acls, version: image.aclsVersion)
        return topics.filter { rights.allow(.describe, on: .topic, $0) }
    }

    private static func timing(_ own: [String: String]?, _ broker: BrokerSettings) -> ConsumerTiming {
        ConsumerTiming(
            sessionTimeout: BrokerConfigs.groupConsumerSessionTimeout.value(in: own, broker),
            heartbeatInterval: BrokerConfigs.groupConsumerHeartbeatInterval.value(in: own, broker),
            assignmentInterval: BrokerConfigs.groupConsumerAssignmentInterval.value(in: own, broker))
    }
}
