/// The settings of streams groups (KIP-1071).
package enum StreamsConfigs {
    // MARK: Streams groups (KIP-1071)

    package static let heartbeatInterval = BoundedKey(
        "streams.heartbeat.interval.ms", 5000, 5000...15000,
        ofGroup: "The heartbeat interval of this streams group's members.",
        ofBroker: "The heartbeat interval of streams group members. Kafka Streams gets a shorter one, so that it learns of tasks sooner.")
    package static let sessionTimeout = BoundedKey(
        "streams.session.timeout.ms", 45000, 45000...60000, ofGroup: "The session timeout of this streams group's members.",
        ofBroker: "The session timeout of streams group members.")
    package static let assignmentInterval = BoundedKey(
        "streams.assignment.interval.ms", 0, 0...15000, update: .dynamic,
        ofGroup: "The minimum time between two target assignments of this streams group.",
        ofBroker: "The minimum time between two target assignments of a streams group. Kafka's default is 1000.")
    package static let initialDelay = BrokerConfigs.key(
        "group.streams.initial.rebalance.delay.ms", .milliseconds(.int), "3000", .atLeast(0), .atStart,
        "How long an empty streams group waits for further members after the first one joins, before it assigns tasks.")
    package static let standbyReplicas = BrokerConfigs.key(
        "group.streams.num.standby.replicas", .int, "0", .atLeast(0), .atStart,
        "The number of standby tasks for each task that has a changelog.")
    static let standbyReplicasMax = BrokerConfigs.key(
        "group.streams.max.standby.replicas", .int, "2", .atLeast(0), .atStart,
        "The maximum streams.num.standby.replicas that a group may set.")
    package static let maxSize = BrokerConfigs.key(
        "group.streams.max.size", .int, "2147483647", .atLeast(1), .atStart,
        "The maximum number of members in a streams group. Further members are rejected.")

    /// The group settings that are not declared as keys.
    static let groupEntries = [
        entry(overriding: initialDelay, high: nil, "How long this streams group, when it is empty, waits for further members."),
        entry(overriding: standbyReplicas, high: standbyReplicasMax.name, "The number of standby replicas of this streams group."),
        stored("streams.assignor.name", .string, "sticky", .oneOf(["sticky"]), "In Kafka, the task assignor of this streams group."),
        // Kafka 4.4 accepts these, but its only assignor ignores tags, and its coordinator assigns no warm-up tasks.
        stored(
            "streams.rack.aware.assignment.tags", .list, "", .any, "In Kafka, the client tags that a custom assignor may use."),
        stored("streams.num.warmup.replicas", .int, "2", .atLeast(0), "In Kafka, reserved for the number of warm-up tasks."),
        stored(
            "streams.acceptable.recovery.lag", .long, "10000", .atLeast(0),
            "In Kafka, reserved for the lag at which a warm-up task has caught up."),
        stored(
            "streams.task.offset.interval.ms", .int, "60000", .atLeast(1),
            "In Kafka, how often members report the offsets of their tasks."),
    ]

    /// The name under which a group overrides a broker setting.
    package static func groupName<Value>(of key: BrokerKey<Value>) -> String { String(key.name.dropFirst("group.".count)) }

    /// The group's own value, or else the broker's.
    package static func value<Value>(of key: BrokerKey<Value>, in own: [String: String]?, _ broker: BrokerSettings) -> Value {
        key.parse(own?[groupName(of: key)]) ?? broker[key]
    }

    /// A group setting that has no effect. DescribeConfigs lists it only if it is set.
    private static func stored(
        _ name: String, _ kind: ConfigKind, _ value: String, _ rule: ConfigRule, _ documentation: String
    ) -> GroupConfigs.Entry {
        var config = ConfigDefinition(name, kind, value, rule, .stored, .dynamic, documentation)
        config.isListedOnlyWhenSet = true
        return GroupConfigs.Entry(config: config)
    }

    private static func entry<Value>(overriding key: BrokerKey<Value>, high: String?, _ documentation: String) -> GroupConfigs.Entry {
        let value = key.definition.defaultValue ?? ""
        let own = GroupConfigs.key(groupName(of: key), key.type, value, .atLeast(0), isListed: true, documentation)
        return GroupConfigs.Entry(config: own.definition, broker: (key.name, nil, high))
    }
}
