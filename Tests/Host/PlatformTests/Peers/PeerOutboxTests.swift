import Environment
import NIOCore
import Raft
import Replication
import Testing

@testable import Platform

@Suite struct PeerOutboxTests {
    private func heartbeat(of group: UInt64) -> PeerFrame {
        let voter = VoterID(node: NodeID(2), directory: 1)
        let heartbeat = Heartbeat(commit: .zero, readRound: 0, quiesce: false)
        let message = RaftMessage(from: voter, to: voter, term: Term(1), kind: .heartbeat(heartbeat))
        return PeerFrame(messages: [PeerFrame.Message(group: RaftGroupID(group), message: message)])
    }

    private func note(bytes: Int) -> PeerFrame { PeerFrame(notes: [.request(number: 1, ByteBuffer(repeating: 0, count: bytes))]) }

    @Test func smallFramesAreJoinedUnlessAMessageWouldOvertakeANote() {
        let outbox = PeerOutbox(PeerLimits())
        let key = PeerOutbox.Key(node: NodeID(2), lane: .control)
        outbox.open(key)
        for frame in [heartbeat(of: 1), heartbeat(of: 2), note(bytes: 10), heartbeat(of: 3), note(bytes: 10_000)] {
            _ = outbox.add(frame, to: key.node)
        }
        let frames = outbox.take(key, bytesMax: .max).map { $0.frame }
        let groups: [[UInt64]] = frames.map { $0.messages.map { $0.group.rawValue } }
        let notes: [Int] = frames.map { $0.notes.count }
        #expect(groups == [[1, 2], [3], []])
        #expect(notes == [1, 0, 1])
        #expect(outbox.bytesQueued == 0)
    }
}
