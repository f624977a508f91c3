import Environment
import NIOCore
import Raft
import Testing

@testable import Replication

/// Three nodes that each keep little of their logs in memory.
@Suite struct EntryMemoryTests {
    private static let entryBytes = 1000

    private static func trio(entriesMax: Int) throws -> [TestNode] {
        var limits = Limits()
        limits.memory.bytesMax = 4 * entriesMax
        let voters = (1...3).map { VoterID(node: NodeID($0), directory: UInt64($0)) }
        let nodes = try (1...3).map { try TestNode($0, first: Configuration(voters: voters), limits: limits, seed: UInt64($0)) }
        // By themselves all would stand for election at the same moment.
        nodes[0].replica?.campaign()
        return nodes
    }

    /// - Parameter reached: whose frames arrive, in and out.
    private func run(_ nodes: [TestNode], turns: Int, reached: (NodeID) -> Bool = { _ in true }, until done: () -> Bool = { false }) {
        for _ in 0..<turns {
            if done() { return }
            for node in nodes { node.turn() }
            for node in nodes {
                for (to, frame) in node.world.takeSent() where reached(to) && reached(node.id.node) {
                    guard let core = nodes.first(where: { $0.id.node == to })?.core else { continue }
                    if core.nodes.heard(node.id.node, at: node.world.now) { core.presenceChanged() }
                    core.receive(frame)
                }
            }
        }
    }

    private func leader(of nodes: [TestNode]) throws -> TestNode {
        try #require(nodes.first { if case .leader = $0.replica?.announcedRole { true } else { false } })
    }

    private func payload(_ number: UInt64) -> ByteBuffer {
        var payload = ByteBuffer(integer: number)
        payload.writeRepeatingByte(0, count: Self.entryBytes - 8)
        return payload
    }

    @Test func membersThatHaveAllKeepNothingInMemory() throws {
        let nodes = try Self.trio(entriesMax: 1 << 20)
        run(nodes, turns: 200)
        let leader = try leader(of: nodes)
        for number in 0..<100 { _ = try #require(leader.replica).propose(payload(UInt64(number))) }
        run(nodes, turns: 20)
        #expect(nodes.allSatisfy { $0.machine.numbers.count == 100 })
        #expect(nodes.contains { ($0.core?.entryMemory.bytes ?? 0) > 0 }, "followers keep some: they may lead next")
        run(nodes, turns: 500)
        for node in nodes { #expect(node.core?.entryMemory.bytes == 0 && node.replica?.raft.logBytes == 0) }
    }

    @Test func removedGroupsLeaveTheQueue() throws {
        let nodes = try Self.trio(entriesMax: 1 << 20)
        var longest = 0
        for number in 0..<100 as Range<UInt64> {
            let group = RaftGroupID(RaftGroupID.firstPartition.rawValue + number)
            let machines = try nodes.map { try $0.add(group) }
            machines[0].replica?.campaign()
            run(nodes, turns: 20)
            longest = max(longest, nodes.map { $0.core?.entryMemory.queuedCount ?? 0 }.max() ?? 0)
            for node in nodes { node.core?.remove(group, at: node.world.now) }
        }
        #expect((10..<80).contains(longest))
    }

    @Test func aMemberThatIsAwayDoesNotMakeTheOthersKeepMoreThanTheirShare() throws {
        let entriesMax = 20 * Self.entryBytes
        let nodes = try Self.trio(entriesMax: entriesMax)
        run(nodes, turns: 200)
        let leader = try leader(of: nodes)
        let away = try #require(nodes.last { $0.id != leader.id })
        var most = 0
        for number in 0..<300 {
            _ = try #require(leader.replica).propose(payload(UInt64(number)))
            run(nodes, turns: 4, reached: { $0 != away.id.node })
            for node in nodes { most = max(most, node.core?.entryMemory.bytes ?? 0) }
        }
        #expect(most > 10 * Self.entryBytes && most <= entriesMax, "\(most) of \(entriesMax) bytes")
        #expect(away.machine.numbers.isEmpty)
        // What it lacks is no longer in anybody's memory.
        run(nodes, turns: 2000, until: { away.machine.numbers.count == 300 })
        #expect(away.machine.numbers == Array(0..<300))
    }

    @Test func aFollowerWithoutFreeMemoryTakesAnUncommittedTailFromANewLeaderAtOnce() throws {
        let nodes = try Self.trio(entriesMax: 5 * Self.entryBytes)
        let (leader, follower) = (nodes[1], nodes[2])
        let replica = try #require(follower.add(.firstPartition).replica)
        let start = replica.raft.last
        let (committed, term) = (start.index, Term(start.term.rawValue + 1))
        func entries(_ numbers: ClosedRange<UInt64>, of term: Term) -> [LogEntry] {
            numbers.map { LogEntry(index: LogIndex(committed.rawValue + $0), term: term, kind: .normal, payload: payload($0)) }
        }
        func deliver(_ entries: [LogEntry], in current: Term) {
            let append = Append(previous: replica.raft.last, commit: committed, entries: entries)
            let message = RaftMessage(from: leader.id, to: follower.id, term: current, kind: .append(append))
            follower.core?.receive(PeerFrame(.bulk, messages: [PeerFrame.Message(group: .firstPartition, message: message)]))
            follower.turn()
        }
        deliver(entries(1...10, of: term), in: term)
        deliver(entries(11...50, of: term), in: term)
        #expect(replica.last.rawValue == committed.rawValue + 11, "one at a time from the leader that proposed them")
        let next = Term(term.rawValue + 1)
        deliver(entries(12...50, of: term) + entries(51...60, of: next), in: next)
        #expect(replica.last.rawValue == committed.rawValue + 51, "up to the new leader's first entry")
    }

    @Test func aSmallPartOfAFrameDoesNotKeepAllOfItInMemory() throws {
        var frame = ByteBuffer(repeating: 1, count: 1 << 20)
        let parts = (0..<3).compactMap { _ in frame.readSlice(length: 100) }
        var append = Append(
            previous: LogPosition(index: LogIndex(1), term: Term(1)), commit: LogIndex(1),
            entries: parts.enumerated().map { LogEntry(index: LogIndex(UInt64($0) + 2), term: Term(1), kind: .normal, payload: $1) })
        let before = append
        append.detach()
        #expect(append == before)
        for entry in append.entries { #expect(entry.payload.storageCapacity < 1000) }
    }
}
