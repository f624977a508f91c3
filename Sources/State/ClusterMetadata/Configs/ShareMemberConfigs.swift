/// The settings for the members of share groups. ``ShareDeliveryConfigs`` has those for their records.
package enum ShareMemberConfigs {
    // MARK: Members of share groups

    package static let heartbeatInterval = BoundedKey(
        "share.heartbeat.interval.ms", 5000, 5000...15000, ofGroup: "The heartbeat interval of this share group's members.",
        ofBroker:
            "The heartbeat interval of share group members. Java clients get a shorter one, so that they learn of partitions sooner."
    )
    package static let sessionTimeout = BoundedKey(
        "share.session.timeout.ms", 45000, 45000...60000, ofGroup: "The session timeout of this share group's members.",
        ofBroker: "The session timeout of share group members.")
    package static let assignmentInterval = BoundedKey(
        "share.assignment.interval.ms", 0, 0...15000, update: .dynamic,
        ofGroup: "The minimum time between two assignments of this share group.",
        ofBroker: "The minimum time between two assignments of a share group. Kafka's default is 1000.")
    package static let maxSize = BrokerConfigs.key(
        "group.share.max.size", .int, "2000", .atLeast(1), .atStart,
        "The maximum number of members in a share group. Kafka's default is 200.")
    static let partitionMinMembers = GroupConfigs.key(
        "share.partition.min.members", .int, "2", .atLeast(1),
        "How many members each partition is assigned to at least. With 1, as in Kafka, a slow member stalls its partitions.")

    /// - Parameter own: the group's settings.
    package static func partitionMembersMin(in own: [String: String]?) -> Int { partitionMinMembers.value(in: own ?? [:]) }
}
