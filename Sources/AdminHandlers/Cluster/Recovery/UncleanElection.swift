import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import PeerCalls
import Raft
import Replication

/// An unclean election: groups whose majority is lost for good go on with what is left of them. Confined to the core of its request.
///
/// Kafka lets any replica that lives lead. Here one does only if too few of the others' disks are left: nothing is given up that may come back.
/// Besides topics it takes the coordinator shards as `__consumer_offsets` and the metadata as `__cluster_metadata`; no partitions named: all.
final class UncleanElection {
    struct Place {
        var topic: String
        var index: Int32
        /// nil: there is no such partition.
        var group: RaftGroupID?
        var replicas: [NodeID]

        /// For a client that named what does not exist.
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
    }

    private let runtime: CoreRuntime
    private let shared: GatewayShared
    private let cluster: ClusterState
    private let places: [Place]
    private let deadline: Instant
    private let done: ([Outcome]) -> Void
    private var reports: [MemberReport] = []
    private var present: Set<NodeID> = []
    private var asked: Set<NodeID> = []
    private var isDecided = false
    /// Cancel the requests to other nodes.
    private var cancellations: [() -> Void] = []

    /// How long nodes have to say what they have.
    private static let patience: Duration = .seconds(2)
    private static let retry: Duration = .milliseconds(50)
    private static let shards = "__consumer_offsets"
    private static let transactions = "__transaction_state"
    private static let metadata = "__cluster_metadata"

    init(
        _ places: [Place], within time: Duration, runtime: CoreRuntime, shared: GatewayShared, cluster: ClusterState,
        done: @escaping ([Outcome]) -> Void
    ) {
        (self.places, self.done) = (places, done)
        (self.runtime, self.shared, self.cluster) = (runtime, shared, cluster)
        deadline = runtime.now + time
    }

    /// - Parameter partitions: nil: all that the name has; so does an empty list, of what is no topic.
    static func places(_ topic: String, _ partitions: [Int32]?, _ image: MetadataImage) -> [Place] {
        let known: [(group: RaftGroupID, replicas: [NodeID])] =
            switch topic {
            case shards: image.shards.map { shards in shards.groups.map { ($0, shards.replicas) } } ?? []
            case transactions: image.transactionShards.map { shards in shards.groups.map { ($0, shards.replicas) } } ?? []
            case metadata: [(.metadata, image.shards?.replicas ?? image.nodes.keys.sorted())]
            default: image.topics[topic]?.partitions.map { ($0.group, $0.replicas + (image.moves[$0.group] ?? [])) } ?? []
            }
        let isTopic = ![shards, transactions, metadata].contains(topic)
        let wanted = partitions.flatMap { $0.isEmpty && !isTopic ? nil : $0 } ?? known.indices.map { Int32($0) }
        return wanted.map { index in
            let found = known.indices.contains(Int(index)) ? known[Int(index)] : nil
            return Place(topic: topic, index: index, group: found?.group, replicas: found?.replicas ?? [])
        }
    }

    func start() {
        let groups = orphans.compactMap(\.group)
        guard !groups.isEmpty else { return finish([:]) }
        asked = cluster.presence.living.union([shared.node])
        for node in asked.sorted() {
            cancellations.append(
                runtime.ask({ shared.peerClient.send(MemberReportsCall(groups: groups), to: node, done: $0) }) { [self] reports in
                    // A node that sends no reports counts as absent, not as a node without replicas.
                    if let reports { heard(reports, from: node) }
                })
        }
        _ = runtime.setTimer(at: runtime.now + Self.patience) { [self] in decide() }
    }

    private var orphans: [Place] { places.filter { place in place.group.map { shared.leaders.leader(of: $0) == nil } ?? false } }

    private func heard(_ reports: [MemberReport], from node: NodeID) {
        self.reports += reports
        present.insert(node)
        if present == asked { decide() }
    }

    private func decide() {
        guard !isDecided else { return }
        isDecided = true
        for cancel in cancellations { cancel() }
        cancellations = []
        let image = cluster.metadata
        let registered = Dictionary(uniqueKeysWithValues: image.nodes.keys.compactMap { node in image.voter(on: node).map { (node, $0) } })
        let reports = Dictionary(grouping: reports, by: \.group)
        var waits: [RaftGroupID: [NodeID]] = [:]
        for place in orphans {
            guard let group = place.group else { continue }
            let lost = LostGroup(
                places: place.replicas, reports: reports[group] ?? [], present: present, registered: registered,
                lastTerm: max(shared.leaders.lastTerm(of: group) ?? .zero, termOfNow))
            switch lost.verdict(preferring: place.replicas) {
            case .isWell: break
            case .waits(let nodes): waits[group] = nodes
            case .refound(let node, let term): shared.peerClient.notify(node, of: RefoundGroup(group: group, after: term))
            }
        }
        finish(waits)
    }

    /// Minutes of the calendar. An empty disk remembers no term, and clients refuse epochs that go back: groups elect less often than that.
    private var termOfNow: Term { Term(UInt64(max(0, runtime.environment.clock.wallTime.milliseconds / 60_000))) }

    /// Waits for those that shall have a leader now.
    /// - Parameter waits: groups that cannot have one, and the nodes that may change it.
    private func finish(_ waits: [RaftGroupID: [NodeID]], before: Set<RaftGroupID>? = nil) {
        let started = before ?? Set(orphans.compactMap(\.group))
        let open = orphans.contains { place in place.group.map { waits[$0] == nil } ?? false }
        guard !open || runtime.now >= deadline else {
            _ = runtime.setTimer(at: runtime.now + Self.retry) { [self] in finish(waits, before: started) }
            return
        }
        done(places.map { outcome(of: $0, waits, started) })
    }

    private func outcome(of place: Place, _ waits: [RaftGroupID: [NodeID]], _ started: Set<RaftGroupID>) -> Outcome {
        func made(_ code: ErrorCode, _ message: String? = nil) -> Outcome {
            Outcome(topic: place.topic, index: place.index, code: code, message: message ?? (code.isNone ? nil : code.message))
        }
        guard let group = place.group else { return made(.unknownTopicOrPartition, place.unknown(in: cluster.metadata)) }
        guard started.contains(group) else { return made(.electionNotNeeded) }
        if let nodes = waits[group] {
            let names = Set(nodes).sorted().map { "\($0)" }.joined(separator: ", ")
            return made(
                .eligibleLeadersNotAvailable,
                "node \(names) may have the missing records: start it, or start it with an empty data directory if its disk is lost")
        }
        return made(shared.leaders.leader(of: group) == nil ? .eligibleLeadersNotAvailable : .none)
    }
}
