public import Environment

/// The metrics of the groups on one core.
public struct ReplicationReport: Sendable {
    public struct Counts: Sendable {
        /// Groups that this node leads.
        public var led = 0
        /// Groups that another node leads.
        public var followed = 0
        /// Groups with no known leader.
        public var leaderless = 0
        /// Groups that this node leads and in which a replica is unreachable or out of sync.
        public var underReplicated = 0
        /// How often this node has become a group's leader.
        public var electionsWon: UInt64 = 0
        /// The highest term of any group.
        public var termMax: UInt64 = 0
        /// From proposing an entry here to having applied it.
        public var commits = DurationHistogram()

        public init() {}

        public static func += (a: inout Counts, b: Counts) {
            a.led += b.led
            a.followed += b.followed
            a.leaderless += b.leaderless
            a.underReplicated += b.underReplicated
            a.electionsWon += b.electionsWon
            a.termMax = max(a.termMax, b.termMax)
            a.commits += b.commits
        }
    }

    public var counts = Dictionary(uniqueKeysWithValues: GroupKind.allCases.map { ($0, Counts()) })
    /// For each node, its largest lag in entries in any group that this node leads.
    public var lag: [NodeID: UInt64] = [:]
    /// Snapshots that are being fetched.
    public var snapshotsComing = 0
    /// Snapshots that were installed.
    public var snapshotsInstalled: UInt64 = 0
    /// Snapshot bytes sent to other nodes.
    public var snapshotBytesSent: UInt64 = 0
}

/// The counters that a core updates as events happen.
struct ReplicationTally {
    var electionsWon: [GroupKind: UInt64] = [:]
    var commits: [GroupKind: DurationHistogram] = [:]
    var snapshotsInstalled: UInt64 = 0
    var snapshotBytesSent: UInt64 = 0
}

extension ReplicationReport {
    /// Takes a core's counters. ``count(_:of:)`` adds its groups.
    public init(countersOf core: ReplicationCore) {
        snapshotsComing = core.fetching.count
        snapshotsInstalled = core.tally.snapshotsInstalled
        snapshotBytesSent = core.tally.snapshotBytesSent
        for (kind, count) in core.tally.electionsWon { counts[kind]?.electionsWon = count }
        for (kind, durations) in core.tally.commits { counts[kind]?.commits = durations }
    }

    /// Adds groups of the core by their roles. Those that it no longer has are skipped.
    public mutating func count(_ groups: ArraySlice<RaftGroupID>, of core: ReplicationCore) {
        let lost = core.nodes.lost
        for kind in GroupKind.allCases {
            var found = Counts()
            for group in groups where GroupKind(group) == kind {
                guard let replica = core.replicas[group] else { continue }
                let look = replica.raft.look()
                found.termMax = max(found.termMax, look.term.rawValue)
                if case .leader = replica.announcedRole {
                    found.led += 1
                    // No member of a sleeping group lags.
                    let isKnown = !look.needsTicks && lost.isEmpty && lag.count >= core.presence.living.count
                    if !isKnown && noteLag(of: replica, lost: lost) || core.lacking[group] != nil { found.underReplicated += 1 }
                } else if let leader = look.leader, leader != core.voter, !lost.contains(leader.node) {
                    found.followed += 1
                } else {
                    found.leaderless += 1
                }
            }
            counts[kind]? += found
        }
    }

    /// Updates each node's `lag` from a group that is led here.
    /// - Returns: whether a voter is unreachable.
    private mutating func noteLag(of replica: Replica, lost: Set<NodeID>) -> Bool {
        let last = replica.last.rawValue
        var isBehind = false
        for member in replica.members {
            let lacks = last - min(last, member.match.rawValue)
            lag[member.id.node] = max(lag[member.id.node] ?? 0, lacks)
            if member.isVoter, lost.contains(member.id.node) { isBehind = true }
        }
        return isBehind
    }
}

/// What a Raft group replicates.
public enum GroupKind: String, CaseIterable, Sendable {
    case metadata, coordinator, partition

    public init(_ group: RaftGroupID) {
        self = group == .metadata ? .metadata : group.isPartition ? .partition : .coordinator
    }
}
