import Environment
import Raft
import Synchronization
import Testing

@testable import Replication

struct LeaderTableTests {
    private struct OneCore: CoreHost {
        let coreCount = 1
        func wake(core: Int) {}
    }

    private final class Time: Sendable {
        let now = Mutex(Instant.origin)
    }

    private final class Told: Sendable {
        let lines = Mutex<[String]>([])
    }

    @Test func aGroupThatWasJustDeletedHasNoOutage() {
        let (table, node) = (LeaderTable(cores: OneCore(), now: { .origin }), NodeID(1))
        table.announce(.firstPartition, LeaderTable.Leader(node: node, term: Term(5)))
        table.forget(.firstPartition)
        #expect(table.election(of: .firstPartition, among: [node], Presence(own: node))?.formerLeader?.node == node)
    }

    @Test func aLeaderThatResignedCountsUntilTheElectionEnds() {
        let (shard, former, end) = (RaftGroupID(1), NodeID(1), Instant.origin + .seconds(3))
        let clock = Time()
        let table = LeaderTable(cores: OneCore(), now: { clock.now.withLock { $0 } })
        table.announce(shard, LeaderTable.Leader(node: former, term: Term(1)))
        table.resign(shard, from: former)
        clock.now.withLock { $0 = end }
        table.announce(shard, LeaderTable.Leader(node: NodeID(2), term: Term(2)))
        #expect(table.shards([shard], ledBy: former, since: end) == [shard])
    }

    @Test func theTermOfAClearedLeaderIsKeptUntilItsGroupIsRemoved() {
        let (table, group) = (LeaderTable(cores: OneCore(), now: { .origin }), RaftGroupID(1))
        table.announce(group, LeaderTable.Leader(node: NodeID(1), term: Term(5)))
        table.resign(group, from: NodeID(1))
        #expect(table.highestTerm(of: group) == Term(5))
        table.announce(group, LeaderTable.Leader(node: NodeID(2), term: Term(7)))
        table.forgetLed(by: NodeID(2))
        #expect(table.leader(of: group) == nil && table.highestTerm(of: group) == Term(7))
        table.forget(group)
        #expect(table.highestTerm(of: group) == .zero)
    }

    @Test func theCompletedFailoverOfALostNodeIsReportedOnce() {
        let reported = Told()
        let table = LeaderTable(
            cores: OneCore(), now: { .origin }, replaced: { node, groups, _ in reported.lines.withLock { $0.append("\(node): \(groups)") } }
        )
        func lead(_ group: UInt64, _ node: Int32, _ term: UInt64) {
            table.announce(RaftGroupID(group), LeaderTable.Leader(node: NodeID(node), term: Term(term)))
        }
        for group in UInt64(1)...3 { lead(group, 3, 1) }
        lead(4, 1, 1)
        table.note(NodeID(3), awaySince: .origin)
        lead(1, 1, 2)
        lead(1, 2, 3)
        lead(2, 3, 2)
        table.forget(RaftGroupID(2))
        #expect(reported.lines.withLock { $0 } == [])
        lead(3, 2, 2)
        lead(3, 1, 3)
        #expect(reported.lines.withLock { $0 } == ["3: 3"])

        // One that comes back before others were elected is no story.
        table.note(NodeID(1), awaySince: .origin)
        table.note(NodeID(1), awaySince: nil)
        for group in UInt64(1)...4 { lead(group, 2, 9) }
        #expect(reported.lines.withLock { $0 } == ["3: 3"])
    }

    /// Who only is not heard here, because a link is cut, goes on leading what it led.
    @Test func aLeaderThatKeepsLeadingIsNotReplaced() {
        let table = LeaderTable(cores: OneCore(), now: { .origin })
        for group in UInt64(1)...3 { table.announce(RaftGroupID(group), LeaderTable.Leader(node: NodeID(3), term: Term(1))) }
        #expect(!table.isReplaced(NodeID(3)) && !table.isReplaced(NodeID(2)))
        table.note(NodeID(3), awaySince: .origin)
        table.announce(RaftGroupID(1), LeaderTable.Leader(node: NodeID(1), term: Term(2)))
        #expect(!table.isReplaced(NodeID(3)))
        // The third has its only replica there.
        table.announce(RaftGroupID(2), LeaderTable.Leader(node: NodeID(2), term: Term(2)))
        #expect(table.isReplaced(NodeID(3)))
        table.note(NodeID(3), awaySince: nil)
        #expect(!table.isReplaced(NodeID(3)))
    }
}
