package import ClusterMetadata
package import Environment
package import Raft
package import Replication
import Synchronization

/// Which nodes are alive, lead and lag, as this node sees it. Replication and the node keep the tables up to date. Any thread.
package final class LiveCluster: Sendable {
    private let own: NodeID
    private let metadata: MetadataCell
    private let leaderTable: LeaderTable
    private let syncTable: SyncTable
    private let peerTable: PeerTable
    private let peerVoters: PeerVoters
    package let conditionTable = ConditionTable()
    let shardHomes = ShardHomes()

    /// How far further elections and recoveries may take the term of a recovery ahead of the clock.
    private static let termLeadMax: UInt64 = 200

    init(seenBy own: NodeID, metadata: MetadataCell, leaders: LeaderTable, sync: SyncTable, nodes: PeerTable, voters: PeerVoters) {
        self.own = own
        self.metadata = metadata
        leaderTable = leaders
        syncTable = sync
        peerTable = nodes
        peerVoters = voters
    }

    // MARK: - Raft groups

    package func leader(of group: RaftGroupID) -> LeaderTable.Leader? { leaderTable.leader(of: group) }

    package func leaders(of groups: some Sequence<RaftGroupID>) -> [LeaderTable.Leader?] { leaderTable.leaders(of: groups) }

    package func forgetLeader(_ node: NodeID, of group: RaftGroupID) { leaderTable.resign(group, from: node) }

    var servesAnyGroup: Bool { leaderTable.servesAnyGroup(own: own) }

    package func lastTerm(of group: RaftGroupID) -> Term? { leaderTable.lastTerm(of: group) }

    package func highestTerm(of group: RaftGroupID) -> Term { leaderTable.highestTerm(of: group) }

    /// The leader epoch of a partition on a single-address listener: that of its leader, or else of its last one.
    func latestEpoch(of group: RaftGroupID) -> Int32 { (leader(of: group)?.term ?? max(highestTerm(of: group), Term(1))).leaderEpoch }

    private func election(of group: RaftGroupID, among voters: [NodeID], _ presence: Presence) -> LeaderTable.Election? {
        leaderTable.election(of: group, among: voters, presence, patience: peerTable.extraPatience)
    }

    /// Whom to report as the leader of a group that was found without one; nil in an outage.
    ///
    /// Like Kafka, this names the former leader until there is a new one, because librdkafka caches a missing leader as an unknown
    /// partition. Failing that it names a voter, whose retriable error makes clients look again.
    private func interimLeader(of group: RaftGroupID, among voters: [NodeID], _ presence: Presence, unlisted: Set<NodeID>) -> LeaderTable
        .Leader?
    {
        guard let election = election(of: group, among: voters, presence) else { return nil }
        if let former = election.formerLeader, !unlisted.contains(former.node) { return former }
        let voter = voters.first { presence.isServing($0) && !unlisted.contains($0) }
        return voter.map { LeaderTable.Leader(node: $0, term: election.formerLeader?.term ?? Term(1)) }
    }

    /// Whom to report for a partition that was found without a leader.
    func standIn(for partition: PartitionRecord, in image: MetadataImage, _ presence: Presence, unlisted: Set<NodeID> = []) -> LeaderTable
        .Leader?
    {
        readOnlyReplica(of: partition, presence)
            ?? interimLeader(of: partition.group, among: partition.electorate(in: image), presence, unlisted: unlisted)
    }

    /// The controller, or whom to report during its election.
    func reportedController(in image: MetadataImage, unlisted: Set<NodeID> = []) -> NodeID? {
        (leader(of: .metadata) ?? interimLeader(of: .metadata, among: image.shards?.replicas ?? [], presence, unlisted: unlisted))?.node
    }

    /// Those of the groups that have no leader, and are not merely electing one.
    func unavailable(_ groups: [RaftGroupID], among voters: [NodeID], _ presence: Presence) -> [RaftGroupID] {
        zip(groups, leaders(of: groups)).filter { $1 == nil && election(of: $0, among: voters, presence) == nil }.map(\.0)
    }

    /// The same for groups of any kind, whose voters are in the metadata.
    package func unavailable(_ groups: Set<RaftGroupID>, in image: MetadataImage) -> [RaftGroupID] {
        let presence = presence
        var found = unavailable([.metadata], among: image.shards?.replicas ?? [], presence)
        for shards in image.coordinators { found += unavailable(shards.groups, among: shards.replicas, presence) }
        for topic in image.topics.values {
            for partition in topic.partitions where groups.contains(partition.group) {
                found += unavailable([partition.group], among: partition.electorate(in: image), presence)
            }
        }
        return found.filter(groups.contains).sorted()
    }

    /// On a busy machine, this looks further back.
    func shards(_ shards: [RaftGroupID], ledHereSince time: Instant) -> [RaftGroupID] {
        leaderTable.shards(shards, ledBy: own, since: time + (.zero - peerTable.extraPatience(at: time)))
    }

    /// Updates ``shardHomes``. A node stops counting on a silent peer well before any node stops advertising it.
    package func observeShardHomes(in image: MetadataImage, at now: Instant) {
        let presence = presence
        let unlisted = image.nodesServingNoClient.union(longAbsent)
        let paused = peerTable.nodes { $0.state == .silent && now - $0.heardAt <= PeerTiming.electionMax }
        shardHomes.observe(image, at: now) { !unlisted.contains($0) && (presence.isServing($0) || paused.contains($0)) }
    }

    /// The replica that serves reads of a partition that cannot elect a leader, and the term to report to clients.
    func readOnlyReplica(of partition: PartitionRecord, _ presence: Presence) -> LeaderTable.Leader? {
        guard let node = presence.readOnlyServer(of: metadata.read { partition.electorate(in: $0) }),
            let term = node == presence.own ? leaderTable.readOnlyTerm(partition.group) : lastTerm(of: partition.group)
        else { return nil }
        return LeaderTable.Leader(node: node, term: term)
    }

    /// The replicas that their leaders have reported as lagging.
    package var sync: SyncTable.View { syncTable.view }

    /// Whether any Raft group has just had an unclean election. That puts its term ahead of the minutes since 1970 for a few minutes, and
    /// for longer if it is repeated.
    package func hasJustRecovered(at time: WallTime) -> Bool {
        let highest = leaderTable.highestTermOfAll.rawValue
        let minutes = Term(afterLossAt: time).rawValue
        return highest > 0 && highest >= minutes && highest - minutes <= Self.termLeadMax
    }

    // MARK: - Other nodes

    var roundTrips: RoundTrips { peerTable.roundTrips }

    package var presence: Presence { peerTable.presence(seenBy: own) }
    package var living: [NodeID] { peerTable.living }
    /// The nodes that are known to be unreachable, unless only this node's link to them is broken.
    package var lost: Set<NodeID> {
        let lost = peerTable.lost
        return lost.isEmpty ? lost : lost.subtracting(presence.apart)
    }
    var absent: Set<NodeID> { peerTable.absent }
    var longAbsent: Set<NodeID> { peerTable.longAbsent }
    package var voters: [NodeID: VoterID] { peerVoters.all }

    /// A node is up exactly while this node hears from it.
    package func conditions(in image: MetadataImage, at now: Instant) -> NodeConditions {
        var conditions = conditionTable.current
        let presence = presence
        for node in image.nodes.keys where !presence.isHere(node) {
            let time = peerTable.downTime(of: node, at: now)
            let isDead = time > .zero && time >= peerTable.timing.metadata.healDelay
            conditions.outages[node] = isDead ? .dead : time >= PeerTiming.restartMax ? .absent : .down
        }
        conditions.inSync = inSyncVoters(in: image)
        return conditions
    }

    /// Of the partitions that healing moves. A leader that has not reported the move yet proves nothing.
    private func inSyncVoters(in image: MetadataImage) -> [RaftGroupID: [NodeID]] {
        let groups = image.moves.keys.filter { image.placement.homes[$0] != nil }
        guard !groups.isEmpty else { return [:] }
        let sync = sync
        var inSync: [RaftGroupID: [NodeID]] = [:]
        for case (let group, let leader?) in zip(groups, leaders(of: groups)) {
            guard let members = sync.members(of: group, ledBy: leader.node) else { continue }
            let lacking = sync.lacking(group, ledBy: leader.node)
            inSync[group] = members.voters.filter { !lacking.contains($0) }
        }
        return inSync
    }

    package func isLost(_ node: NodeID) -> Bool { peerTable.isLost(node) }

    /// Whether the node has stopped sending although its connections were open, as when its machine has frozen.
    func isSilent(_ node: NodeID, at now: Instant) -> Bool { peerTable.isUnresponsive(node, at: now) }
}

/// The voter id with which each peer last introduced itself. Any thread.
package final class PeerVoters: Sendable {
    private let byNode = Mutex<[NodeID: VoterID]>([:])

    package init() {}

    package var all: [NodeID: VoterID] { byNode.withLock { $0 } }

    package subscript(node: NodeID) -> VoterID? { byNode.withLock { $0[node] } }

    /// - Returns: the node's previous voter id.
    package func update(_ voter: VoterID) -> VoterID? { byNode.withLock { $0.updateValue(voter, forKey: voter.node) } }
}
