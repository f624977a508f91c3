import Environment
import NIOCore
import PeerProtocol
import Raft
import Replication

/// Messages between nodes, made at random: every kind, and the ends of every number.
struct RandomFrames {
    private(set) var random: SeededRandom

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    mutating func message() -> PeerMessage {
        switch pick(8) {
        case 0: .introduction(introduction())
        case 1: .chosen
        default: .frame(frame())
        }
    }

    mutating func introduction() -> PeerIntroduction {
        PeerIntroduction(voter: voter(), cluster: number(), founders: many(4) { $0.voter() })
    }

    mutating func frame() -> PeerFrame {
        PeerFrame(
            pick(2) == 0 ? .control : .bulk, messages: many(6) { PeerFrame.Message(group: RaftGroupID($0.number()), message: $0.raft()) },
            snapshots: many(3) { $0.snapshot() }, notes: many(3) { $0.note() })
    }

    mutating func raft() -> RaftMessage {
        let kind: RaftMessage.Kind =
            switch pick(11) {
            case 0: .preVote(last: position())
            case 1: .preVoteResponse(granted: flag())
            case 2: .vote(last: position(), transfer: flag())
            case 3: .voteResponse(granted: flag())
            case 4: .append(Append(previous: position(), commit: index(), entries: many(5) { $0.entry() }))
            case 5: .appendResponse(flag() ? .accepted(match: index()) : .rejected(previous: index(), hint: position()))
            case 6: .heartbeat(Heartbeat(commit: index(), readRound: number(), quiesce: flag()))
            case 7: .heartbeatResponse(readRound: number())
            case 8: .snapshotOffer(mark())
            case 9: .snapshotResponse(flag() ? .fetching : .failed)
            default: .timeoutNow
            }
        return RaftMessage(from: voter(), to: voter(), term: Term(number()), kind: kind)
    }

    mutating func snapshot() -> SnapshotMessage {
        let content: SnapshotMessage.Content =
            switch pick(7) {
            case 0: .ask(.head(atLeast: index()))
            case 1: .ask(.headPart(position(), from: length()))
            case 2: .ask(.records(from: offset(), upTo: offset()))
            case 3: .answer(.head(mark(), from: length(), total: length(), bytes: bytes()))
            case 4: .answer(.records(from: offset(), bytes: bytes()))
            case 5: .answer(.gone)
            default: .answer(.behind)
            }
        return SnapshotMessage(group: RaftGroupID(number()), from: voter(), to: voter(), number: number(), content: content)
    }

    mutating func note() -> PeerNote {
        switch pick(4) {
        case 0: .leaders(many(5) { LeaderNote(group: RaftGroupID($0.number()), leader: $0.node(), term: Term($0.number())) })
        case 1: .request(number: number(), bytes())
        case 2:
            .forwarded(
                ForwardingPacket(
                    isFromEntry: flag(), core: pick(8), link: number(), token: number(), signal: [.plain, .probe, .gap, .reset][pick(4)],
                    acknowledged: number(), first: number(), messages: many(3) { $0.forwardingMessage() }))
        default: .answer(number: number(), bytes())
        }
    }

    private mutating func forwardingMessage() -> ForwardingMessage {
        let client = ForwardedClient(
            remote: "192.0.2.1:9", listener: "OUTSIDE", principalType: "User", principalName: "u\(pick(99))", softwareName: "",
            softwareVersion: "")
        return switch pick(3) {
        case 0: .open(channel: number(), client)
        case 1: .data(channel: number(), bytes())
        default: .close(channel: number(), isByClient: flag(), hasFetched: flag())
        }
    }

    mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }

    private mutating func entry() -> LogEntry {
        LogEntry(index: index(), term: Term(number()), kind: [.empty, .normal, .configuration][pick(3)], payload: bytes())
    }

    private mutating func mark() -> SnapshotMark {
        SnapshotMark(
            index: index(), term: Term(number()),
            configuration: Configuration(
                voters: [voter()] + many(3) { $0.voter() }, outgoing: many(2) { $0.voter() }, learners: many(2) { $0.voter() }))
    }

    /// Mostly short; some beyond what a writer copies.
    private mutating func bytes() -> ByteBuffer {
        let count = pick(8) == 0 ? pick(10_000) : pick(40)
        return ByteBuffer(repeating: UInt8(truncatingIfNeeded: random.next()), count: count)
    }

    private mutating func number() -> UInt64 { [0, 1, .max, 1 << 63, random.next(), random.next() >> 40][pick(6)] }
    private mutating func offset() -> Int64 { Int64(bitPattern: number()) }
    private mutating func length() -> Int { Int(number() >> 1) }
    private mutating func flag() -> Bool { pick(2) == 0 }
    private mutating func node() -> NodeID { NodeID(Int32(truncatingIfNeeded: number())) }
    private mutating func voter() -> VoterID { VoterID(node: node(), directory: number()) }
    private mutating func index() -> LogIndex { LogIndex(number()) }
    private mutating func position() -> LogPosition { LogPosition(index: index(), term: Term(number())) }

    private mutating func many<Value>(_ max: Int, _ make: (inout RandomFrames) -> Value) -> [Value] {
        (0..<pick(max + 1)).map { _ in make(&self) }
    }
}
