package import Environment

/// One partition of a subtopology's inputs, in one of two roles. An active task processes it. A standby task only follows its changelogs.
package struct StreamsTask: Hashable, Comparable, Sendable {
    /// A position in ``StreamsTopology/subtopologies``.
    var subtopology: Int32
    var partition: Int32
    var isStandby = false

    var asActive: Self { Self(subtopology: subtopology, partition: partition) }

    package static func < (a: Self, b: Self) -> Bool {
        a.isStandby == b.isStandby ? (a.subtopology, a.partition) < (b.subtopology, b.partition) : b.isStandby
    }
}

/// What a member of a streams group has told the coordinator about itself. A member is one thread of an application's process.
package struct StreamsMemberInfo: Equatable, Sendable {
    /// Where the process serves interactive queries.
    struct Endpoint: Hashable, Sendable {
        var host: String
        var port: UInt16
    }

    /// The members of a process share its state directory, so they may have each task only once.
    var processID: String
    var rackID: String?
    var clientID = ""
    /// `/` followed by the address.
    var clientHost = ""
    var rebalanceTimeoutMilliseconds: Int32 = 0
    var topologyEpoch: Int32 = 0
    var endpoint: Endpoint?
    var tags: [StreamsTopology.Property] = []
    /// Set for a static member. Since `FeatureLevel.staticStreamsMembers`.
    var instanceID: String?

    var rebalanceTimeout: Duration { .milliseconds(Int64(rebalanceTimeoutMilliseconds)) }

    /// The member in both images and in the leader's table, without its tasks.
    func footprint(id: String) -> Int {
        let names = [id, processID, rackID ?? "", clientID, clientHost, endpoint?.host ?? ""].reduce(0) { $0 + $1.utf8.count }
        let instance = instanceID.map { 128 + $0.utf8.count } ?? 0
        return tags.reduce(1792 + names + instance) { $0 + $1.footprint }
    }

    /// Whether the change from `former` starts a new group epoch.
    func needsNewTarget(after former: Self) -> Bool {
        // A static member restarts without a rebalance, even with another client id or endpoint.
        guard instanceID == nil else {
            return processID != former.processID || rackID != former.rackID || tags != former.tags || topologyEpoch != former.topologyEpoch
        }
        // Unlike in Kafka, a new address alone makes no new epoch. It can differ on every connection.
        var kept = former
        kept.clientHost = clientHost
        return kept != self
    }
}

/// The replicated state of a member of a streams group.
struct StreamsMember: Equatable, Sendable {
    var info: StreamsMemberInfo
    var progress = Reconciliation<StreamsTask>()
    /// The member's part of the group's target assignment. Sorted.
    var target: [StreamsTask] = []
    /// A static member has left with epoch -2. It keeps its tasks for a successor until its session ends.
    var isAway = false

    var assigned: [StreamsTask] { progress.assigned.map(\.item) }
    /// With the tasks that it has yet to revoke.
    var held: [StreamsTask] { progress.holdings.map(\.item) }
}

/// A replicated change to a streams group. Since `FeatureLevel.streamsGroups`.
package enum StreamsChange: Equatable, Sendable {
    package struct MemberTarget: Equatable, Sendable {
        var member: String
        /// Sorted.
        var tasks: [StreamsTask]
    }

    /// The group becomes a streams group without members. It keeps its offsets. ``ConsumerChange/ended(at:)`` makes it classic again.
    case begun(StreamsTopology, at: WallTime)
    /// Adds a member, or updates what it has told about itself. A member that was away is back.
    case member(String, StreamsMemberInfo)
    case progress(member: String, Reconciliation<StreamsTask>)
    case removed(String, at: WallTime)
    /// What the assignor is given has changed.
    case epoch(Int32)
    /// The group's topics or settings have changed, as of this ``GroupCatalog/version``.
    case inputs(StreamsInputs, metadataVersion: UInt64)
    /// The target for the current group epoch. It lists only the members whose target changes.
    case target([MemberTarget], RebalanceFact)
    /// All members have reached the target, that long after it was computed.
    case settled(milliseconds: Int64, lastMember: String)
    /// The member has asked all others to shut down.
    case shutdown(member: String)
    /// The client of a static member has stopped.
    case away(member: String)
    /// A static member that is away gets the member id of its successor.
    case replaced(member: String, by: String)

    /// The level that the cluster must have reached for this change to exist.
    var featureLevel: FeatureLevel {
        switch self {
        case .member(_, let info): info.instanceID == nil ? .streamsGroups : .staticStreamsMembers
        case .away, .replaced: .staticStreamsMembers
        case .begun, .progress, .removed, .epoch, .inputs, .target, .settled, .shutdown: .streamsGroups
        }
    }
}
