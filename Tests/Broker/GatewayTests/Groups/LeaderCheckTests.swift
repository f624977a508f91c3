import Environment
import PeerCalls
import Raft
import Replication
import Synchronization
import Testing

@testable import Gateway

/// Who asks for a coordinator is told of a node that says itself that it is.
@Suite struct LeaderCheckTests {
    private static let group = RaftGroupID(5)
    private let members = ScriptedMembers()
    private let fixture: GatewayFixture

    init() { fixture = GatewayFixture(partitions: 1, peerClient: members) }

    private final class Told { var leader: NodeID?? }

    private func lead(_ node: Int32, in term: UInt64) {
        fixture.leaders.announce(Self.group, LeaderTable.Leader(node: NodeID(node), term: Term(term)))
    }

    private func check() -> Told {
        let reported = Told()
        let core = fixture.cores[0]
        let deadline = core.runtime.now + .seconds(1)
        LeaderCheck(
            [Self.group], until: deadline, runtime: core.runtime, localNode: core.shared.localNode, liveCluster: core.shared.liveCluster,
            peerClient: core.shared.peerClient, leaderWaits: core.leaderWaits
        ) { [fixture] in
            reported.leader = .some(fixture.leaders.leader(of: Self.group)?.node)
        }.start()
        fixture.settle()
        return reported
    }

    /// The node says that it does not lead; a moment later it, or another, is asked anew.
    private func hearNo() {
        members.answer([])
        fixture.settle()
        fixture.advance(by: .milliseconds(2))
    }

    /// An answer is waited for in vain.
    private func pass() {
        fixture.advance(by: .milliseconds(100))
        fixture.advance(by: .milliseconds(2))
    }

    @Test func aFormerLeaderIsNotReturned() {
        lead(2, in: 3)
        let reported = check()
        #expect(members.asked == [NodeID(2)] && reported.leader == nil)
        hearNo()
        #expect(members.asked == [NodeID(2), NodeID(2)] && reported.leader == nil)
        lead(3, in: 4)
        hearNo()
        #expect(members.asked.last == NodeID(3) && reported.leader == nil)
        members.answer([Self.group])
        fixture.settle()
        #expect(reported.leader == .some(NodeID(3)))
    }

    @Test func anUnresponsiveLeaderIsEventuallyReturnedUnlessItIsLost() {
        lead(2, in: 3)
        let reported = check()
        for _ in 0..<9 { pass() }
        #expect(reported.leader == nil && members.asked.count > 5)
        for _ in 0..<2 { pass() }
        #expect(reported.leader == .some(NodeID(2)))
    }

    @Test func theNodeItselfNeedNotBeAsked() {
        lead(1, in: 3)
        #expect(check().leader == .some(NodeID(1)) && members.asked.isEmpty)
    }
}

/// Other nodes, which answer when told to.
private final class ScriptedMembers: PeerClient {
    private let state = Mutex<(asked: [NodeID], answer: (@Sendable ([RaftGroupID]) -> Void)?)>(([], nil))

    var asked: [NodeID] { state.withLock { $0.asked } }

    func answer(_ led: [RaftGroupID]) { state.withLock { $0.answer }?(led) }

    func send<Call: PeerCall>(_ call: Call, to node: NodeID, done: @escaping @Sendable (Call.Response?) -> Void) -> @Sendable () -> Void {
        guard call is LedGroupsCall else { return {} }
        state.withLock {
            $0.asked.append(node)
            $0.answer = { done($0 as? Call.Response) }
        }
        return {}
    }

    func notify(_ node: NodeID, of notification: some PeerNotification) {}
}
