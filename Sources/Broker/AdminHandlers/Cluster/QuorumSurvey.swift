import Environment
import Gateway
import PeerCalls
import Replication

/// Queries every live node for its replicas of some Raft groups. Confined to its core.
final class QuorumSurvey {
    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let peerClient: any PeerClient
    private let done: ([MemberReport]) -> Void
    private var reports: [MemberReport] = []
    private var open: Set<NodeID>
    /// Cancel the requests and the timer.
    private var cancellations: [() -> Void] = []

    /// How long nodes have to respond. After that the survey ends with the reports that it has.
    private static let patience: Duration = .seconds(2)

    ///
    /// - Parameter done: gets the reports, sorted by node.
    init(
        runtime: CoreRuntime, localNode: LocalNode, peerClient: any PeerClient, cluster: ClusterState,
        done: @escaping ([MemberReport]) -> Void
    ) {
        self.runtime = runtime
        self.done = done
        self.localNode = localNode
        self.peerClient = peerClient
        open = cluster.presence.living.union([localNode.id])
    }

    func survey(_ groups: [RaftGroupID]) {
        let timer = runtime.setTimer(at: runtime.now + Self.patience) { [self] in end() }
        cancellations.append { [unowned runtime] in runtime.cancelTimer(timer) }
        for node in open.sorted() {
            cancellations.append(
                runtime.ask({ peerClient.send(MemberReportsCall(groups: groups), to: node, done: $0) }) { [self] reports in
                    guard let reports else { return }
                    self.reports += reports
                    open.remove(node)
                    if open.isEmpty { end() }
                })
        }
    }

    private func end() {
        for cancel in cancellations { cancel() }
        cancellations = []
        done(reports.sorted { $0.member.node < $1.member.node })
    }
}
