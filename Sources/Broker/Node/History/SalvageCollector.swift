import Environment
import Gateway
import PeerCalls
import Raft
import Replication

/// Carries out the unclean elections of a core's replicas, with the ``SalvagedEntries`` of all live nodes. Confined to its core.
///
/// Journals are damaged in different places, so one node may have the entries that another has lost.
final class SalvageCollector {
    private struct Election {
        var term: Term
        var found: [NodeID: [LogEntry]] = [:]
        /// The nodes that have yet to send all their entries. The first one is asked.
        var remaining: ArraySlice<NodeID>
    }

    private static let timeout: Duration = .seconds(10)

    private let context: CoreContext
    private let node: Node
    private var elections: [RaftGroupID: Election] = [:]

    init(_ context: CoreContext, node: Node) {
        self.context = context
        self.node = node
    }

    /// See ``ReplicationCore/refound(_:after:salvaged:)``.
    func refound(_ group: RaftGroupID, after term: Term) {
        guard elections[group] == nil, let replica = context.replication.replica(group), replica.leader == nil else { return }
        elections[group] = Election(term: term, remaining: context.liveCluster.living[...])
        proceed(with: group)
    }

    private func proceed(with group: RaftGroupID) {
        guard let election = elections[group] else { return }
        guard let peer = election.remaining.first else { return finish(election, of: group) }
        let call = SalvagedEntriesCall(group: group, after: election.found[peer]?.last?.index ?? .zero)
        context.gateway.runtime.ask(for: Self.timeout) {
            context.peerClient.send(call, to: peer, done: $0)
        } done: { [weak self] response in
            self?.receive(response, to: call, from: peer)
        }
    }

    /// - Parameter response: nil after a timeout. It holds nil if the peer is lost, or runs a release that salvages nothing.
    private func receive(_ response: [LogEntry]??, to call: SalvagedEntriesCall, from peer: NodeID) {
        let group = call.group
        guard let response, response != nil || context.liveCluster.living.contains(peer) else {
            elections[group] = nil
            return context.environment.log(
                .warning, "Raft group \(group) was not recovered, because node \(peer) has not sent its entries: repeat the recovery")
        }
        if let page = response, let first = page.first, first.index > call.after {
            elections[group]?.found[peer, default: []] += page
        } else {
            elections[group]?.remaining.removeFirst()
        }
        proceed(with: group)
    }

    private func finish(_ election: Election, of group: RaftGroupID) {
        elections[group] = nil
        guard let replica = context.replication.replica(group), replica.leader == nil else { return }
        ClusterEpoch(node).begin(replacing: replica.configuration)
        let others = election.found.sorted { $0.key < $1.key }.map(\.value)
        context.replication.refound(group, after: election.term, salvaged: [node.history.salvaged[group]] + others)
    }
}
