import Environment
import NIOCore
import PeerProtocol
import Raft
import Replication
import Testing

/// Nodes of two releases talk to each other while a cluster is upgraded: what version 1 looks like on the wire never changes.
@Suite struct LayoutBytesTests {
    private static let one = VoterID(node: NodeID(1), directory: 7)
    private static let two = VoterID(node: NodeID(2), directory: 8)
    private static let last = LogPosition(index: LogIndex(5), term: Term(2))
    private static let mark = SnapshotMark(index: LogIndex(5), term: Term(2), configuration: Configuration(voters: [one]))
    private static let markBytes = hex(long(5), long(2), "14", "01", "0001", "00000001", long(7), "0000", "0000")
    private static let between = hex("00000001", long(7), "00000002", long(8))
    private static let bytes = ByteBuffer(string: "ab")

    private func expect(_ frame: PeerFrame, _ expected: String) throws {
        #expect(Texts.hex(try PeerMessage.frame(frame).bytes(version: 1)) == hex("00", expected))
    }

    @Test func version2HasVarints() throws {
        let message = RaftMessage(from: Self.one, to: Self.two, term: Term(2), kind: .appendResponse(.accepted(match: LogIndex(6))))
        let frame = PeerFrame(messages: [.init(group: RaftGroupID(4096), message: message)])
        let expected = hex("00", "00", "02", "8040", "020e", "0410", "04", "05", "00", "0c", "01", "01")
        #expect(Texts.hex(try PeerMessage.frame(frame).bytes(version: 2)) == expected)
    }

    @Test func messagesOfRaft() throws {
        let entry = LogEntry(index: LogIndex(6), term: Term(2), kind: .normal, payload: Self.bytes)
        let kinds: [(RaftMessage.Kind, String)] = [
            (.preVote(last: Self.last), hex("00", long(5), long(2))),
            (.preVoteResponse(granted: true), hex("01", "01")),
            (.vote(last: Self.last, transfer: true), hex("02", long(5), long(2), "01")),
            (.voteResponse(granted: false), hex("03", "00")),
            (
                .append(Append(previous: Self.last, commit: LogIndex(4), entries: [entry])),
                hex("04", long(5), long(2), long(4), "02", long(6), long(2), "01", "036162")
            ),
            (.appendResponse(.accepted(match: LogIndex(6))), hex("05", "00", long(6))),
            (.appendResponse(.rejected(previous: LogIndex(9), hint: Self.last)), hex("05", "01", long(9), long(5), long(2))),
            (.heartbeat(Heartbeat(commit: LogIndex(4), readRound: 3, quiesce: true)), hex("06", long(4), long(3), "01")),
            (.heartbeatResponse(readRound: 3), hex("07", long(3))),
            (.snapshotOffer(Self.mark), hex("08", Self.markBytes)),
            (.snapshotResponse(.fetching), hex("09", "00")),
            (.snapshotResponse(.failed), hex("09", "01")),
            (.timeoutNow, "0a"),
        ]
        for (kind, expected) in kinds {
            let message = RaftMessage(from: Self.one, to: Self.two, term: Term(3), kind: kind)
            try expect(
                PeerFrame(messages: [PeerFrame.Message(group: RaftGroupID(4), message: message)]),
                hex("00", "02", long(4), Self.between, long(3), expected, "01", "01"))
        }
    }

    @Test func messagesOfSnapshots() throws {
        let contents: [(SnapshotMessage.Content, String)] = [
            (.ask(.head(atLeast: LogIndex(5))), hex("00", "00", long(5))),
            (.ask(.headPart(Self.last, from: 6)), hex("00", "01", long(5), long(2), long(6))),
            (.ask(.records(from: 1, upTo: 2)), hex("00", "02", long(1), long(2))),
            (.answer(.head(Self.mark, from: 1, total: 3, bytes: Self.bytes)), hex("01", "00", Self.markBytes, long(1), long(3), "036162")),
            (.answer(.records(from: 1, bytes: Self.bytes)), hex("01", "01", long(1), "036162")),
            (.answer(.gone), hex("01", "02")),
            (.answer(.behind), hex("01", "03")),
        ]
        for (content, expected) in contents {
            let message = SnapshotMessage(group: RaftGroupID(4), from: Self.one, to: Self.two, number: 9, content: content)
            try expect(PeerFrame(.bulk, snapshots: [message]), hex("01", "01", "02", long(4), Self.between, long(9), expected, "01"))
        }
    }

    @Test func notes() throws {
        let leader = LeaderNote(group: RaftGroupID(4), leader: NodeID(1), term: Term(3))
        let notes: [(PeerNote, String)] = [
            (.leaders([leader]), hex("00", "02", long(4), "00000001", long(3))),
            (.request(number: 9, Self.bytes), hex("01", long(9), "036162")),
            (.answer(number: 9, Self.bytes), hex("02", long(9), "036162")),
        ]
        for (note, expected) in notes { try expect(PeerFrame(notes: [note]), hex("00", "01", "01", "02", expected)) }
    }

    @Test func introductionsKeepTheirEncoding() throws {
        let introduction = PeerIntroduction(voter: Self.one, cluster: 5, founders: [Self.two])
        let bytes = try PeerMessage.introduction(introduction).bytes(version: 1)
        #expect(Texts.hex(bytes) == hex("01", "00000001", long(7), long(5), "02", "00000002", long(8)))
        #expect(Texts.hex(try PeerMessage.chosen.bytes(version: 1)) == "02")
    }
}

private func hex(_ parts: String...) -> String { parts.joined() }

/// A 64-bit number.
private func long(_ value: UInt64) -> String {
    let digits = String(value, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
}
