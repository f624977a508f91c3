import Environment
import Foundation
import KafkaProtocol
import NIOCore
import PeerProtocol
import Raft
import Replication
import Testing

/// Times, not laws: `MARTLET_MEASURE=<rounds> swift test -c release --filter PeerProtocolTests.MeasurementTests` prints them. Without the
/// variable a few rounds run, so that this keeps working.
@Suite(.serialized) struct MeasurementTests {
    private static let rounds = ProcessInfo.processInfo.environment["MARTLET_MEASURE"].flatMap { Int($0) } ?? 100

    @Test func anAppendOfTenEntries() throws {
        let entries = (1...10 as ClosedRange<UInt64>).map {
            LogEntry(index: LogIndex($0), term: Term(1), kind: .normal, payload: ByteBuffer(repeating: 7, count: 1024))
        }
        let append = RaftMessage.Kind.append(Append(previous: .zero, commit: .zero, entries: entries))
        try Self.measure("an append of 10 entries of 1 KiB", PeerFrame(.bulk, messages: [Self.message(.firstPartition, append)]))
    }

    @Test func heartbeatsOfFiftyGroups() throws {
        let heartbeat = RaftMessage.Kind.heartbeat(Heartbeat(commit: LogIndex(12345), readRound: 7, quiesce: false))
        try Self.measure("heartbeats of 50 groups", PeerFrame(messages: (0..<50).map { Self.message(RaftGroupID($0), heartbeat) }))
    }

    @Test func anEmptyFrame() throws { try Self.measure("an empty frame", PeerFrame()) }

    private static func message(_ group: RaftGroupID, _ kind: RaftMessage.Kind) -> PeerFrame.Message {
        let (from, to) = (VoterID(node: NodeID(1), directory: 77), VoterID(node: NodeID(2), directory: 78))
        return PeerFrame.Message(group: group, message: RaftMessage(from: from, to: to, term: Term(3), kind: kind))
    }

    private static func measure(_ name: String, _ frame: PeerFrame) throws {
        let message = PeerMessage.frame(frame)
        let version = PeerMessage.versions.upperBound
        var writer = WireWriter()
        var bytes = try #require(try message.encode(version: version, with: &writer).joined())
        bytes.moveReaderIndex(forwardBy: 4)
        let encoding = try time { try message.encode(version: version, with: &writer).count }
        let decoding = try time {
            guard case .frame(let frame) = try PeerMessage(decoding: bytes, version: version) else { return 0 }
            return frame.messages.count + 1
        }
        print("\(name), \(bytes.readableBytes) bytes: encode \(encoding) ns, decode \(decoding) ns")
    }

    /// Nanoseconds of this thread for one round.
    private static func time(_ body: () throws -> Int) rethrows -> Int {
        let start = nanoseconds()
        var sum = 0
        for _ in 0..<rounds { sum += try body() }
        // Used, so that nothing of the work can be left out.
        #expect(sum >= rounds)
        return (nanoseconds() - start) / rounds
    }

    private static func nanoseconds() -> Int {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }
}
