import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Replication
import Synchronization

/// Requests what the live nodes have of some Raft groups, and wakes the core for each response.
struct QuarantinePoll {
    private final class Responses: Sendable {
        /// Nil for a node whose call has failed.
        let byNode = Mutex<[(node: NodeID, histories: [ReplicaHistory]?)]>([])
    }

    let groups: [RaftGroupID]
    let deadline: Instant
    private let responses = Responses()
    private let cancellations: [@Sendable () -> Void]

    init(of groups: [RaftGroupID], until deadline: Instant, gate: PeerGate, _ context: CoreContext) {
        self.groups = groups
        self.deadline = deadline
        let call = ReplicaHistoriesCall(sender: context.voter, groups: groups)
        let responses = responses
        let cores = context.environment.cores
        let core = context.index
        // A peer that has not been checked may have lost history without knowing it.
        let peers = context.liveCluster.living.filter { !gate.expectsReports || gate.hasCleared($0) }
        cancellations = peers.map { node in
            context.peerClient.send(call, to: node) { histories in
                responses.byNode.withLock { $0.append((node, histories)) }
                cores.wake(core: core)
            }
        }
    }

    var isComplete: Bool { responses.byNode.withLock { $0.count } == cancellations.count }

    /// Stops waiting, and passes what has arrived to the quarantine.
    /// - Parameter image: nil while the node's metadata may be outdated.
    /// - Returns: what the other nodes have of each group.
    func finish(_ quarantine: Quarantine, _ image: MetadataImage?) -> [RaftGroupID: [ReplicaHistory]] {
        for cancel in cancellations { cancel() }
        let received = responses.byNode.withLock { $0 }.filter { $0.histories != nil }
        let histories = Dictionary(grouping: received.flatMap { $0.histories ?? [] }, by: \.group)
        let responded = Set(received.map(\.node))
        let grants = image.map { image in { (group: RaftGroupID) in image.loneVoters[group] } }
        for group in groups { quarantine.decide(group, others: histories[group] ?? [], responded: responded, grants: grants) }
        return histories
    }
}
