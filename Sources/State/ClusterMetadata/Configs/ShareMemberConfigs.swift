/// The settings for the members of share groups. ``ShareDeliveryConfigs`` has those for their records.
package enum ShareMemberConfigs {
    package static let heartbeatInterval = duration(
        "heartbeat.interval.ms", 5000, 5000...15000,
        "The heartbeat interval of share group members. Java and librdkafka get a shorter one, so that they learn of partitions sooner.")
    package static let sessionTimeout = duration("session.timeout.ms", 45000, 45000...60000, "The session timeout of share group members.")
    package static let assignmentInterval = duration(
        "assignment.interval.ms", 0, 0...15000, "The minimum time between two assignments of a share group. Kafka's default is 1000.")
    package static let maxSize = key(
        "group.share.max.size", .int, 2000, least: 1, "The maximum number of members in a share group. Kafka's default is 200.")
    static let partitionMinMembers = key(
        "share.partition.min.members", .int, 2, least: 1, update: .dynamic,
        "How many members each partition is assigned to at least. With 1, as in Kafka, a slow member stalls its partitions.")

    static let ofBroker: [ConfigDefinition] =
        [heartbeatInterval, sessionTimeout, assignmentInterval].flatMap { [$0.value.definition, $0.low.definition, $0.high.definition] }
        + [maxSize.definition]

    /// - Parameter own: the group's settings.
    package static func partitionMembersMin(in own: [String: String]?) -> Int { partitionMinMembers.value(in: own ?? [:]) }

    private static func duration(_ name: String, _ value: Int, _ bounds: ClosedRange<Int>, _ text: String) -> GroupConfigs.Key {
        let least = min(1, bounds.lowerBound)
        return GroupConfigs.Key(
            name: "share.\(name)", value: key("group.share.\(name)", .milliseconds(.int), value, least: least, text),
            low: key("group.share.min.\(name)", .milliseconds(.int), bounds.lowerBound, least: least, "The minimum that a group may set."),
            high: key("group.share.max.\(name)", .milliseconds(.int), bounds.upperBound, least: least, "The maximum that a group may set."))
    }

    private static func key<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: Int, least: Int, update: ConfigDefinition.Update = .atStart, _ text: String
    ) -> BrokerKey<Value> {
        var config = ConfigDefinition(name, type.kind, "\(value)", .atLeast(Int64(least)), .honoured, update, text)
        // The only dynamic one is a group setting that Kafka does not have.
        config.isListedOnlyWhenSet = update == .dynamic
        return BrokerKey<Value>(config, config, type)
    }
}
