import Environment
import PeerCalls
import Replication

/// Asks every node that lives what it has of some Raft groups. Confined to its core.
final class QuorumSurvey {
    private unowned let core: GatewayCore
    private let done: ([MemberReport]) -> Void
    private var reports: [MemberReport] = []
    private var open: Set<NodeID>
    /// Gives up the questions asked.
    private var giveUp: [() -> Void] = []

    /// How long nodes have to answer. Then those count that did.
    private static let patience: Duration = .seconds(2)

    private init(on core: GatewayCore, _ done: @escaping ([MemberReport]) -> Void) {
        (self.core, self.done) = (core, done)
        open = core.presence.living.union([core.shared.node])
    }

    /// - Parameter done: gets the reports in order of nodes.
    static func begin(of groups: [RaftGroupID] = [.metadata], on core: GatewayCore, _ done: @escaping ([MemberReport]) -> Void) {
        QuorumSurvey(on: core, done).ask(groups)
    }

    private func ask(_ groups: [RaftGroupID]) {
        let timer = core.setTimer(at: core.now + Self.patience) { [self] in end() }
        giveUp.append { [unowned core] in core.cancelTimer(timer) }
        for node in open.sorted() {
            giveUp.append(
                core.ask({ core.shared.peerClient.send(MemberReportsCall(groups: groups), to: node, done: $0) }) { [self] reports in
                    guard let reports else { return }
                    self.reports += reports
                    open.remove(node)
                    if open.isEmpty { end() }
                })
        }
    }

    private func end() {
        for question in giveUp { question() }
        giveUp = []
        done(reports.sorted { $0.member.node < $1.member.node })
    }
}
