package import GroupAssignment
package import KafkaProtocol

/// What consumer groups need from one version of the cluster's metadata. It never changes, so a worker thread may read it.
package protocol GroupCatalog: Sendable {
    /// Grows with every change of the metadata, and means the same on all nodes.
    var version: UInt64 { get }
    var settings: ConsumerGroupSettings { get }
    /// The group's own settings, or else the broker's.
    func timing(of group: String) -> ConsumerTiming
    func shareSettings(of group: String) -> ShareMemberSettings
    func streamsSettings(of group: String) -> StreamsGroupSettings

    var topicCount: Int { get }
    var partitionCount: Int { get }
    /// In no order.
    var topicNames: [String] { get }
    func topic(named name: String) -> AssignedTopic?
    func name(ofTopic id: KafkaUUID) -> String?

    /// The racks of the nodes: sorted, and at most 64.
    var racks: [String] { get }
    /// For each partition of the topic, bit `i` is set if it has a replica in `racks[i]`.
    func replicaRacks(ofTopic name: String) -> [UInt64]
    /// Whether the group's offsets in the topic are copies of those on a mirror's source.
    func mirrorsOffsets(of group: String, in topic: String) -> Bool
    /// Those of the topics that the ACLs let a client describe.
    func describable(_ topics: [String], by principal: String, at address: String) -> [String]
}

/// The broker settings of consumer groups (`group.consumer.*`) that no group can override.
package struct ConsumerGroupSettings: Equatable, Sendable {
    /// Those that members may choose. The first is the default.
    package let assignors: [Assignor]
    package var membersMax: Int
    /// Whether a classic group with members may become a consumer group.
    package var allowsUpgrade: Bool
    /// Whether a consumer group with members may become a classic group.
    package var allowsDowngrade: Bool

    /// - Parameter assignors: their names, or the names of Kafka's classes. If none is known, all assignors are offered.
    package init(assignors: [String], membersMax: Int, allowsUpgrade: Bool, allowsDowngrade: Bool) {
        let known = assignors.compactMap { name in
            Assignor.allCases.first { name == $0.rawValue || name.lowercased().hasSuffix(".\($0.rawValue)assignor") }
        }
        self.assignors = known.isEmpty ? Assignor.allCases : known
        self.membersMax = membersMax
        self.allowsUpgrade = allowsUpgrade
        self.allowsDowngrade = allowsDowngrade
    }
}

/// The settings that a consumer group can override.
package struct ConsumerTiming: Equatable, Sendable {
    package var sessionTimeout: Duration
    package var heartbeatInterval: Duration
    /// The minimum time between two target assignments.
    package var assignmentInterval: Duration

    package init(sessionTimeout: Duration, heartbeatInterval: Duration, assignmentInterval: Duration) {
        self.sessionTimeout = sessionTimeout
        self.heartbeatInterval = heartbeatInterval
        self.assignmentInterval = assignmentInterval
    }
}
