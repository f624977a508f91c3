import Environment
import NodeFixtures
import PeerCalls
import Raft
import Replication
import Testing

/// A node that has lost its disk comes back as another member. What it said in its earlier life may still be under way, and must find
/// nobody who believes it. (The simulator's seed 41146: two nodes followed a leader again that was gone with its disk, and waited for it
/// for ever.)
@Suite struct PreviousIncarnationTests {
    /// A single node also ignores the current voter, until that has reported what it remembers of the node.
    @Test func messagesFromAVoterWhoseDiskIsGoneAreIgnored() throws {
        let fixture = try NodeFixture()
        let core = try #require(fixture.cores.first { $0.replication.replica(.metadata) != nil })
        let replica = try #require(core.replication.replica(.metadata))
        let own = fixture.node.identity.voter
        let other = NodeID(own.node.rawValue + 1)
        let (former, current) = (VoterID(node: other, directory: 1), VoterID(node: other, directory: 2))
        let later = Term(replica.term.rawValue + 5)

        func say(_ voter: VoterID) {
            let heartbeat = Heartbeat(commit: .zero, readRound: 0, quiesce: false)
            let message = RaftMessage(from: voter, to: own, term: later, kind: .heartbeat(heartbeat))
            fixture.node.receive(PeerFrame(messages: [.init(group: .metadata, message: message)]), from: other)
            fixture.settle()
        }

        fixture.node.introduced(former)
        fixture.node.introduced(current)
        say(former)
        #expect(replica.term < later)
        say(current)
        #expect(replica.term < later)
        let report = HistoryReport(sender: current, own: nil, remembered: nil, retired: [], hasChecked: true, wantsReply: false)
        fixture.node.receive(PeerFrame(notes: [.request(number: 0, report.encodedRequest())]), from: other)
        fixture.settle()
        say(former)
        #expect(replica.term < later)
        say(current)
        #expect(replica.term >= later)
    }
}
