package import Environment

/// The per-group settings (KIP-848 and its successors). The `streams.*` settings have no effect. Broker settings supply their
/// defaults and bounds.
package enum GroupConfigs {
    /// A duration that a group may set for itself.
    package struct Key: Sendable {
        package let name: String
        let value: BrokerKey<Duration>
        let low: BrokerKey<Duration>
        let high: BrokerKey<Duration>

        /// The group's own value, or else the broker's.
        package func value(in own: [String: String]?, _ broker: BrokerSettings) -> Duration { value.parse(own?[name]) ?? broker[value] }
    }

    package static let heartbeatInterval = Key(
        name: "consumer.heartbeat.interval.ms", value: BrokerConfigs.groupConsumerHeartbeatInterval,
        low: BrokerConfigs.groupConsumerMinHeartbeatInterval, high: BrokerConfigs.groupConsumerMaxHeartbeatInterval)
    package static let sessionTimeout = Key(
        name: "consumer.session.timeout.ms", value: BrokerConfigs.groupConsumerSessionTimeout,
        low: BrokerConfigs.groupConsumerMinSessionTimeout, high: BrokerConfigs.groupConsumerMaxSessionTimeout)
    package static let assignmentInterval = Key(
        name: "consumer.assignment.interval.ms", value: BrokerConfigs.groupConsumerAssignmentInterval,
        low: BrokerConfigs.groupConsumerMinAssignmentInterval, high: BrokerConfigs.groupConsumerMaxAssignmentInterval)

    private struct Entry: Sendable {
        var config: ConfigDefinition
        /// The names of the broker settings that hold the default, the minimum and the maximum.
        var broker: (value: String, low: String, high: String)?
    }

    /// All definitions as one node sees them, sorted by name.
    package static func all(in image: MetadataImage, node: NodeID, staticConfigs: [String: String]) -> [ConfigDefinition] {
        entries.map { resolved($0, image, node, staticConfigs) }
    }

    package static func definition(
        _ name: String, in image: MetadataImage, node: NodeID, staticConfigs: [String: String]
    ) -> ConfigDefinition? {
        entries.first { $0.config.name == name }.map { resolved($0, image, node, staticConfigs) }
    }

    /// Checks the constraints between a group's settings. Returns nil if they hold.
    package static func problem(together configs: [String: String]) -> ConfigProblem? {
        for kind in ["consumer", "share", "streams"] {
            guard let session = configs["\(kind).session.timeout.ms"].flatMap({ Int64($0) }),
                let heartbeat = configs["\(kind).heartbeat.interval.ms"].flatMap({ Int64($0) }), heartbeat >= session
            else { continue }
            return ConfigProblem(
                "\(kind).heartbeat.interval.ms", String(heartbeat), allowed: "less than \(kind).session.timeout.ms (\(session))")
        }
        return ShareDeliveryConfigs.problem(in: configs)
    }

    private static func resolved(
        _ entry: Entry, _ image: MetadataImage, _ node: NodeID, _ staticConfigs: [String: String]
    ) -> ConfigDefinition {
        guard let broker = entry.broker else { return entry.config }
        let settings = BrokerSettings(of: node, in: image, staticConfigs: staticConfigs)
        func number(_ name: String) -> Int64? { settings.text(name).flatMap { Int64($0) } }
        var config = entry.config
        if let value = number(broker.value) { config.defaultValue = String(value) }
        if let low = number(broker.low), let high = number(broker.high), low <= high { config.rule = .within(low, high) }
        return config
    }

    private static let entries = (ofMembership + ofDelivery).sorted { $0.config.name < $1.config.name }

    private static let ofDelivery: [Entry] =
        ShareDeliveryConfigs.ofGroup.map { Entry(config: $0, broker: nil) }
        + ShareDeliveryConfigs.bounded.map { Entry(config: $0.own.definition, broker: ($0.value.name, $0.low.name, $0.high.name)) }

    private static let ofMembership: [Entry] = [
        duration(assignmentInterval, "The minimum time between two target assignments of this consumer group.", isListedOnlyWhenSet: true),
        duration(heartbeatInterval, "The heartbeat interval of this consumer group's members."),
        duration(sessionTimeout, "The session timeout of this consumer group's members."),
        duration(
            ShareMemberConfigs.assignmentInterval, "The minimum time between two assignments of this share group.",
            isListedOnlyWhenSet: true),
        Entry(config: ShareMemberConfigs.partitionMinMembers.definition, broker: nil),
        duration(ShareMemberConfigs.heartbeatInterval, "The heartbeat interval of this share group's members."),
        duration(ShareMemberConfigs.sessionTimeout, "The session timeout of this share group's members."),
        stored(
            "streams.heartbeat.interval.ms", .int, "5000", .within(5000, 15000), "The heartbeat interval of this streams group's members."),
        stored(
            "streams.initial.rebalance.delay.ms", .int, "3000", .atLeast(0),
            "How long a new streams group waits for members before its first rebalance."),
        stored("streams.num.standby.replicas", .int, "0", .within(0, 2), "The number of standby replicas of this streams group."),
        stored("streams.session.timeout.ms", .int, "45000", .within(45000, 60000), "The session timeout of this streams group's members."),
    ]

    private static func duration(_ key: Key, _ documentation: String, isListedOnlyWhenSet: Bool = false) -> Entry {
        var config = ConfigDefinition(key.name, .int, nil, .atLeast(1), .honoured, .dynamic, documentation)
        config.isListedOnlyWhenSet = isListedOnlyWhenSet
        return Entry(config: config, broker: (key.value.name, key.low.name, key.high.name))
    }

    private static func stored(
        _ name: String, _ kind: ConfigKind, _ value: String, _ rule: ConfigRule, _ documentation: String
    ) -> Entry {
        Entry(config: ConfigDefinition(name, kind, value, rule, .stored, .dynamic, documentation), broker: nil)
    }
}
