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

extension ReplicationCore {
    /// Collects the metrics in one pass over the groups.
    public func report() -> ReplicationReport {
        var report = ReplicationReport()
        report.snapshotsComing = fetching.count
        report.snapshotsInstalled = tally.snapshotsInstalled
        report.snapshotBytesSent = tally.snapshotBytesSent
        for (kind, count) in tally.electionsWon { report.counts[kind]?.electionsWon = count }
        for (kind, durations) in tally.commits { report.counts[kind]?.commits = durations }
        let lost = nodes.lost
        for kind in GroupKind.allCases {
            var counts = ReplicationReport.Counts()
            for (group, replica) in replicas where GroupKind(group) == kind {
                let look = replica.raft.look()
                counts.termMax = max(counts.termMax, look.term.rawValue)
                if case .leader = replica.announcedRole {
                    counts.led += 1
                    // No member of a sleeping group lags.
                    let isKnown = !look.needsTicks && lost.isEmpty && report.lag.count >= presence.living.count
                    if !isKnown && isBehind(replica, lost, &report.lag) || lacking[group] != nil { counts.underReplicated += 1 }
                } else if let leader = look.leader, leader != voter, !lost.contains(leader.node) {
                    counts.followed += 1
                } else {
                    counts.leaderless += 1
                }
            }
            report.counts[kind]? += counts
        }
        return report
    }

    /// Whether a voter of a group led here is unreachable or lags by more than `lagMax`. Also updates each node's `lag`.
    private func isBehind(_ replica: Replica, _ lost: Set<NodeID>, _ lag: inout [NodeID: UInt64]) -> Bool {
        let last = replica.raft.last.index.rawValue
        var isBehind = false
        for member in replica.raft.replicas {
            let lacks = last - min(last, member.match.rawValue)
            lag[member.id.node] = max(lag[member.id.node] ?? 0, lacks)
            if member.isVoter, lost.contains(member.id.node) || lacks > Self.lagMax { isBehind = true }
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
