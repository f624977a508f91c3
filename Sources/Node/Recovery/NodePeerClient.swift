import Coordination
import Environment
import Gateway
import KafkaMessages
import NIOCore
import Raft
import Replication

/// Reaches the members of groups here and on the other nodes, and answers those that ask.
final class NodePeerClient: PeerClient {
    private let own: NodeID
    private let environment: any NodeEnvironment
    private let peers: any PeerLinks
    private let questions: PeerRequests
    private let inboxes: [Inbox<ReplicationCore>]

    init(
        _ own: NodeID, _ environment: any NodeEnvironment, _ peers: any PeerLinks, _ questions: PeerRequests,
        _ inboxes: [Inbox<ReplicationCore>]
    ) {
        (self.own, self.environment, self.peers, self.questions, self.inboxes) = (own, environment, peers, questions, inboxes)
    }

    func askMembers(
        of groups: [RaftGroupID], on node: NodeID, _ done: @escaping @Sendable ([MemberReport]) -> Void
    ) -> @Sendable () -> Void {
        guard node != own else {
            report(groups, done)
            return {}
        }
        let number = questions.ask(node, MemberCoding.encode(.report(groups)), read: MemberCoding.reports) { reports in
            // Without them it counts as absent, not as one that has nothing.
            if let reports { done(reports) }
        }
        return { [questions] in questions.close(number) }
    }

    func askLed(among groups: [RaftGroupID], by node: NodeID, _ done: @escaping @Sendable ([RaftGroupID]) -> Void) -> @Sendable () -> Void {
        let number = questions.ask(node, MemberCoding.encode(.led(groups)), read: MemberCoding.groups) { done($0 ?? groups) }
        return { [questions] in questions.close(number) }
    }

    func askTraces(of clients: [LostClient], on node: NodeID, _ done: @escaping @Sendable ([ClientTrace]) -> Void) -> @Sendable () -> Void {
        let number = questions.ask(node, ClientTraceCoding.question(clients), read: ClientTraceCoding.traces) { done($0 ?? []) }
        return { [questions] in questions.close(number) }
    }

    func leave(_ leave: GroupLeave, on node: NodeID, _ done: @escaping @Sendable (LeaveGroupResponse?) -> Void) -> @Sendable () -> Void {
        let question = GroupLeaveCoding.question(leave)
        let number = questions.ask(node, question, endsWithNode: true, read: GroupLeaveCoding.response) { done($0 ?? nil) }
        return { [questions] in questions.close(number) }
    }

    func join(_ join: TransactionJoin, on node: NodeID, _ done: @escaping @Sendable (TransactionNumber?) -> Void) -> @Sendable () -> Void {
        let question = TransactionJoinCoding.question(join)
        let number = questions.ask(node, question, endsWithNode: true, read: TransactionJoinCoding.number) { done($0 ?? nil) }
        return { [questions] in questions.close(number) }
    }

    func refound(_ group: RaftGroupID, after term: Term, on node: NodeID) {
        guard node != own else { return refound(group, after: term) }
        // Not answered: whether it was done shows when the group has a leader.
        peers.send(PeerFrame(notes: [.request(number: 0, MemberCoding.encode(.refound(group, after: term)))]), to: node)
    }

    /// A question of another node.
    func asked(_ bytes: ByteBuffer, number: UInt64, by peer: NodeID) {
        do throws(EntryCodingError) {
            switch try MemberCoding.question(bytes) {
            case .report(let groups):
                report(groups) { [questions] reports in questions.answer(number, of: peer, MemberCoding.encode(reports)) }
            case .led(let groups):
                gather({ core in groups.filter(core.isLed) }) { [questions] in questions.answer(number, of: peer, MemberCoding.encode($0)) }
            case .refound(let group, let term): refound(group, after: term)
            }
        } catch {
            environment.log(.warning, "cannot decode a request about Raft group members from node \(peer): \(error)")
        }
    }

    private func report(_ groups: [RaftGroupID], _ done: @escaping @Sendable ([MemberReport]) -> Void) {
        gather({ core in groups.compactMap(core.memberReport) }, done)
    }

    /// Asks every core: each has only its own groups.
    private func gather<Value: Sendable>(
        _ question: @escaping @Sendable (ReplicationCore) -> [Value], _ done: @escaping @Sendable ([Value]) -> Void
    ) {
        let answers = Answers<[Value]>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in
                if let all = answers.add(question(core), at: index) { done(all.flatMap { $0 }) }
            }
        }
    }

    private func refound(_ group: RaftGroupID, after term: Term) {
        inboxes[GatewayShared.owner(of: group, cores: inboxes.count)].post { $0.refound(group, after: term) }
    }
}
