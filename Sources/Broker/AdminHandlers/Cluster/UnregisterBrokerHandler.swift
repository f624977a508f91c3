import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import PeerCalls
import Replication

/// UnregisterBroker, v0: removes a decommissioned node from the cluster's metadata. The node must hold no replicas.
struct UnregisterBrokerHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule.never

    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let cluster: ClusterState
    let controllerClient: ControllerClient

    static func admit(_ message: inout UnregisterBrokerRequest, for access: Access) -> Admission<UnregisterBrokerResponse> {
        access.toCluster(.alter) { code in
            .with {
                $0.errorCode = code
                $0.errorMessage = code.message
            }
        }
    }

    func handle(_ message: UnregisterBrokerRequest, _ request: Request) {
        let node = NodeID(message.brokerId)
        // The metadata has only the target placement of the coordinators. Their Raft groups change membership later, and need the node
        // until then. The same holds for a partition whose reassignment was cancelled: its Raft group may already have moved to the former
        // target.
        let moving: [RaftGroupID] = cluster.metadata.moves.keys.sorted()
        let groups: [RaftGroupID] = [RaftGroupID.metadata] + cluster.metadata.coordinators.flatMap(\.groups) + moving
        QuorumSurvey(runtime: runtime, localNode: localNode, peerClient: peerClient, cluster: cluster) { reports in
            let reports = Dictionary(grouping: reports, by: \.group)
            let votes = zip(groups, liveCluster.leaders(of: groups)).count { group, leader in
                guard let leader, let reports = reports[group] else { return true }
                return !reports.provesNoVote(of: node, leader: leader.node)
            }
            unregister(node, votes: votes, request)
        }.survey(groups)
    }

    private func unregister(_ node: NodeID, votes: Int, _ request: Request) {
        controllerClient.perform(within: .adminTimeout, { image in image.unregister(node, votes: votes) }) { result in
            request.respond(
                UnregisterBrokerResponse.with {
                    switch result {
                    case .success(nil): $0.errorMessage = nil
                    case .success(let error?):
                        $0.errorCode = ErrorCode(error.kind)
                        $0.errorMessage = error.message
                    case .failure(let error):
                        $0.errorCode = ErrorCode(error)
                        $0.errorMessage = ErrorCode(error).message
                    }
                })
        }
    }
}
