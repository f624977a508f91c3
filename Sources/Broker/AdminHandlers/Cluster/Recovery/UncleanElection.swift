import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import PeerCalls
import Raft
import Replication
import Synchronization

/// An unclean election: Raft groups that have permanently lost their majority continue from their most complete remaining replica. Confined
/// to the core of its request.
///
/// Kafka lets any live replica lead. Martlet does so only if too few of the voters' disks remain, so it never discards data that may
/// return. Besides topics it accepts `__consumer_offsets` and `__transaction_state` for the coordinator shards, and `__cluster_metadata`
/// for the metadata. For these three, an empty partition list means all. If the topic `__consumer_offsets` exists, the number 0 means its
/// partition, and only the empty list includes shard 0.
final class UncleanElection {
    struct Place {
        var topic: String
        var index: Int32
        /// nil: there is no such partition.
        var group: RaftGroupID?
        var replicas: [NodeID]

        /// The error message for a topic or partition that does not exist.
        func unknown(in image: MetadataImage) -> String {
            let isKnown = image.topics[topic] != nil || topic == shards || topic == metadata
            return isKnown ? "No such partition as \(topic)-\(index)" : "No such topic as \(topic)"
        }
    }

    struct Outcome {
        var topic: String
        var index: Int32
        var code: ErrorCode
        var message: String?
        var loss: Loss?
    }

    /// What the recovery of a Raft group has lost, or would lose.
    struct Loss {
        /// Whether no replica has any entries.
        var restartsEmpty: Bool
        /// No lost record has a higher leader epoch, and every new one has. Nil for a mirror, which copies the same records again.
        var epoch: Int32?
    }

    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let liveCluster: LiveCluster
    private let peerClient: any PeerClient
    private let cluster: ClusterState
    private let places: [Place]
    /// Whether to leave the groups alone that would restart empty.
    private let refusesEmptyRestart: Bool
    private let deadline: Instant
    private let done: ([Outcome]) -> Void
    private var reports: [MemberReport] = []
    private var present: Set<NodeID> = []
    private var asked: Set<NodeID> = []
    /// The leaders that this node named before it requested the reports.
    private var presumed: [RaftGroupID: LeaderTable.Leader] = [:]
    /// Those of them that no replica knows. A leader that steps down or restarts announces nothing, so other nodes may still name it.
    private var deposed: [RaftGroupID: LeaderTable.Leader] = [:]
    /// The highest terms that other nodes have seen. This node may have lost its own memory of them.
    private var seenTerms: [RaftGroupID: Term] = [:]
    /// The nodes that have yet to report those terms.
    private var awaitedWitnesses: Set<NodeID> = []
    private var isDecided = false
    /// Whether a transaction coordinator has not confirmed that it aborted the interrupted transactions.
    private var mayCommitInPart = false
    /// The groups that have lost their majority, but whose replicas have not noticed that yet.
    private var stillLed: Set<RaftGroupID> = []
    private var losses: [RaftGroupID: Loss] = [:]
    /// The groups that wait for a replica which cannot be opened, with its node.
    private var unreadable: [RaftGroupID: NodeID] = [:]
    /// Cancel the requests to other nodes.
    private var cancellations: [() -> Void] = []

    /// How long nodes have to report their replicas.
    private static let patience: Duration = .seconds(2)
    private static let retry: Duration = .milliseconds(50)
    private static let stepDownCheck: Duration = .milliseconds(250)
    private static let shards = OffsetsTopic.name
    private static let transactions = "__transaction_state"
    private static let metadata = "__cluster_metadata"

    init(
        _ places: [Place], refusesEmptyRestart: Bool, within time: Duration, runtime: CoreRuntime, localNode: LocalNode,
        liveCluster: LiveCluster, peerClient: any PeerClient, cluster: ClusterState, done: @escaping ([Outcome]) -> Void
    ) {
        self.refusesEmptyRestart = refusesEmptyRestart
        self.places = places
        self.done = done
        self.runtime = runtime
        self.cluster = cluster
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.peerClient = peerClient
        deadline = runtime.now + time
    }

    /// - Parameter partitions: nil means all of a topic. An empty list means all Raft groups, for the three internal names.
    static func places(_ topic: String, _ partitions: [Int32]?, _ image: MetadataImage) -> [Place] {
        let ofTopic: [(group: RaftGroupID, replicas: [NodeID])] =
            image.topics[topic]?.partitions.map { ($0.group, $0.replicas + (image.moves[$0.group] ?? [])) } ?? []
        var known: [(group: RaftGroupID, replicas: [NodeID])] =
            switch topic {
            case shards: image.shards.map { shards in shards.groups.map { ($0, shards.replicas) } } ?? []
            case transactions: image.transactionShards.map { shards in shards.groups.map { ($0, shards.replicas) } } ?? []
            case metadata: [(.metadata, image.shards?.replicas ?? image.nodes.keys.sorted())]
            default: []
            }
        var wanted = partitions ?? ofTopic.indices.map { Int32($0) }
        if wanted.isEmpty { wanted = known.indices.map { Int32($0) } } else { known = ofTopic + known.dropFirst(ofTopic.count) }
        return wanted.map { index in
            let found = known.indices.contains(Int(index)) ? known[Int(index)] : nil
            return Place(topic: topic, index: index, group: found?.group, replicas: found?.replicas ?? [])
        }
    }

    func start() {
        let groups = places.compactMap(\.group)
        guard !groups.isEmpty else { return finish([:]) }
        for group in groups { presumed[group] = liveCluster.leader(of: group) }
        asked = cluster.presence.living.union([localNode.id])
        requestTerms(of: groups)
        for node in asked.sorted() {
            cancellations.append(
                runtime.ask({ peerClient.send(MemberReportsCall(groups: groups), to: node, done: $0) }) { [self] reports in
                    // A node that sends no reports counts as absent, not as a node without replicas.
                    if let reports { heard(reports, from: node) }
                })
        }
        _ = runtime.setTimer(at: runtime.now + Self.patience) { [self] in decide() }
    }

    private func requestTerms(of groups: [RaftGroupID]) {
        awaitedWitnesses = asked.subtracting([localNode.id])
        for node in awaitedWitnesses.sorted() {
            cancellations.append(
                runtime.ask({ peerClient.send(HighestTermsCall(groups: groups), to: node, done: $0) }) { [self] (terms: [Term]?) in
                    seenTerms.merge(zip(groups, terms ?? [])) { max($0, $1) }
                    awaitedWitnesses.remove(node)
                    decideIfAllHaveResponded()
                })
        }
    }

    private func hasLeader(_ group: RaftGroupID) -> Bool { liveCluster.leader(of: group).map { $0 != deposed[group] } ?? false }

    private var orphans: [Place] { places.filter { place in place.group.map { !hasLeader($0) } ?? false } }

    private func heard(_ reports: [MemberReport], from node: NodeID) {
        self.reports += reports
        present.insert(node)
        decideIfAllHaveResponded()
    }

    private func decideIfAllHaveResponded() { if present == asked, awaitedWitnesses.isEmpty { decide() } }

    private func decide() {
        guard !isDecided else { return }
        isDecided = true
        for cancel in cancellations { cancel() }
        cancellations = []
        let image = cluster.metadata
        let reports = Dictionary(grouping: reports, by: \.group)
        let running = Set(Array(liveCluster.voters.values) + [image.voter(on: localNode.id)].compactMap { $0 })
        var verdicts: [(RaftGroupID, LostGroup.Verdict)] = []
        var awaitsOpening = false
        for place in places {
            guard let group = place.group else { continue }
            // Every node has a copy of the metadata, and may have become a voter without this node's knowledge.
            let holders: [NodeID] = place.replicas + (group == .metadata ? image.nodes.keys.sorted() : [])
            let topic = group.isPartition ? image.topics[place.topic] : nil
            let lost = LostGroup(
                places: holders, reports: reports[group] ?? [], present: present, wasRemoved: image.wasRemoved,
                lastTerm: lostTermMax(of: group, in: topic, reports[group] ?? []), running: running)
            // A leader behind a broken link was not asked.
            if !lost.isLed, let leader = presumed[group], asked.contains(leader.node) { deposed[group] = leader }
            let verdict = hasLeader(group) ? .isWell : lost.verdict(preferring: place.replicas)
            if verdict == .isWell, lost.hasLostMajority || lost.isUndecided { stillLed.insert(group) }
            if verdict != .isWell, lost.awaitsOpening { awaitsOpening = true }
            if case .waits(let nodes) = verdict {
                unreadable[group] = lost.reports.filter(\.isUnreadable).map(\.member.node).filter(nodes.contains).min()
            }
            if case .refound(let node, let term) = verdict {
                let isMirror = topic.flatMap { image.mirrors[$0.id] }?.phase.followsSource ?? false
                losses[group] = Loss(restartsEmpty: lost.last(on: node).index == .zero, epoch: isMirror ? nil : term.leaderEpoch)
            }
            verdicts.append((group, verdict))
        }
        if !stillLed.isEmpty || awaitsOpening, runtime.now + Self.stepDownCheck + Self.patience < deadline { return startAgainLater() }
        var waits: [RaftGroupID: [NodeID]] = [:]
        var recovered: [RaftGroupID] = []
        for (group, verdict) in verdicts {
            switch verdict {
            case .isWell: break
            case .waits(let nodes): waits[group] = nodes
            case .refound where isRefused(group): waits[group] = []
            case .refound(let node, let term):
                if let former = deposed[group] { liveCluster.forgetLeader(former.node, of: group) }
                peerClient.notify(node, of: RefoundGroup(group: group, after: term))
                recovered.append(group)
            }
        }
        InterruptedTransactions(runtime: runtime, liveCluster: liveCluster, peerClient: peerClient) { [self] areAborted in
            mayCommitInPart = !areAborted
            finish(waits)
        }.abort(in: recovered, image)
    }

    /// The topic `__consumer_offsets` loses nothing, because it is written again.
    private func isRefused(_ group: RaftGroupID) -> Bool {
        refusesEmptyRestart && losses[group]?.restartsEmpty == true && group != cluster.metadata.partition(OffsetsTopic.name, 0)?.group
    }

    private func startAgainLater() {
        _ = runtime.setTimer(at: runtime.now + Self.stepDownCheck) { [self] in
            UncleanElection(
                places, refusesEmptyRestart: refusesEmptyRestart, within: deadline - runtime.now, runtime: runtime, localNode: localNode,
                liveCluster: liveCluster, peerClient: peerClient, cluster: cluster, done: done
            ).start()
        }
    }

    /// Clients ignore a leader whose epoch is lower than one that they know, and validate no offsets if it is the same.
    private func lostTermMax(of group: RaftGroupID, in topic: TopicRecord?, _ reports: [MemberReport]) -> Term {
        let now = runtime.environment.clock.wallTime
        let seen: Term = max(liveCluster.highestTerm(of: group), seenTerms[group] ?? .zero)
        let known: Term = reports.reduce(max(seen, cluster.metadata.loneVoters[group]?.term ?? .zero)) { max($0, $1.last.term) }
        guard known == .zero, let topic else { return Term(afterLossAt: now, known: known) }
        return Term(afterLossAt: now, known: ForgottenTerm.bound(of: group, in: topic, cluster.metadata, at: now))
    }

    /// Waits until the recoverable groups have leaders, or until the deadline.
    /// - Parameter waits: the groups that are not recovered now, with the nodes that they wait for.
    private func finish(_ waits: [RaftGroupID: [NodeID]]) {
        let open = orphans.contains { place in place.group.map { waits[$0] == nil } ?? false }
        guard !open || runtime.now >= deadline else {
            _ = runtime.setTimer(at: runtime.now + Self.retry) { [self] in finish(waits) }
            return
        }
        done(places.map { outcome(of: $0, waits) })
    }

    /// Never advises emptying a node that has responded, because its disk is not lost.
    static func describeWait(for nodes: [NodeID], present: Set<NodeID>) -> String {
        guard !nodes.isEmpty else { return "this node does not know the replicas yet: try again" }
        let absent: Set<NodeID> = Set(nodes).subtracting(present)
        let names: String = (absent.isEmpty ? Set(nodes) : absent).sorted().map { "\($0)" }.joined(separator: ", ")
        return absent.isEmpty
            ? "node \(names) has not opened its replica: try again, and read that node's log if this persists"
            : "node \(names) may have the missing records: start it, or start it with an empty data directory if its disk is lost"
    }

    private static func describeUnreadable(on node: NodeID) -> String {
        "node \(node) has the most complete replica, but cannot open it: `martlet cluster status` says why, and what to do"
    }

    private func outcome(of place: Place, _ waits: [RaftGroupID: [NodeID]]) -> Outcome {
        func made(_ code: ErrorCode, _ message: String? = nil) -> Outcome {
            Outcome(
                topic: place.topic, index: place.index, code: code, message: message ?? (code.isNone ? nil : code.message),
                loss: place.group.flatMap { losses[$0] })
        }
        guard let group = place.group else { return made(.unknownTopicOrPartition, place.unknown(in: cluster.metadata)) }
        if stillLed.contains(group) {
            return made(.eligibleLeadersNotAvailable, "has lost its majority, but its replicas have not noticed that yet: try again")
        }
        if isRefused(group) { return made(.eligibleLeadersNotAvailable, "has no replica left") }
        if let nodes = waits[group] {
            let text = unreadable[group].map(Self.describeUnreadable) ?? Self.describeWait(for: nodes, present: present)
            return made(.eligibleLeadersNotAvailable, text)
        }
        guard hasLeader(group) else { return made(.eligibleLeadersNotAvailable) }
        guard losses[group] != nil else { return made(.electionNotNeeded) }
        // The command takes any message with a success for this one (`RecoveryElection.Outcome.Status`).
        return made(.none, mayCommitInPart ? "recovered, but its open transactions may not be aborted: restart their producers" : nil)
    }
}
