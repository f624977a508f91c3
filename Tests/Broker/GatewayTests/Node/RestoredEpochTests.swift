import Environment
import Node
import NodeFixtures
import Raft
import Replication
import SimulatedDisk
import Testing

@testable import Storage

/// Leader epochs that have fallen, because all nodes have started from snapshots or the topic was recreated.
@Suite final class RestoredEpochTests: PartitionScript {
    init() throws {
        super.init(try ClusterFixture(nodes: 3))
        try create(on: [1, 2, 3], policy: "delete")
        try write("a", "1")
    }

    private var epoch: Int32 { partition(on: 1)?.state.leadership?.epoch ?? -1 }

    private func restart(isRestored: Bool = false) throws {
        let time = try #require(cluster.members[1]).environment.clock.wallTime
        for id in [1, 2, 3] as [Int32] { try cluster.stop(id) }
        if isRestored { for disk in cluster.disks.values { try RestoreNotice.write(at: time, to: disk) } }
        for id in [1, 2, 3] as [Int32] { try cluster.start(id) }
        try cluster.run(until: "node 1 leads") { epoch >= 0 }
    }

    private func fetch(withEpoch claimed: Int32, from node: Int32 = 1, seconds: Int = 4) throws {
        var request = ReadRequest(offset: 0, bytesMax: 1000, atLeastOneBatch: true)
        request.currentLeaderEpoch = claimed
        for _ in 0..<seconds {
            engine(on: node)?.read(request, from: group) { _ in }
            try cluster.advance(by: .seconds(1))
        }
    }

    @Test func aDeclaredRestoreRaisesTheEpochBeforeTheLeaderServes() throws {
        try restart(isRestored: true)
        #expect(epoch > 1_000_000)
        try write("b", "2")
        #expect(try committed(on: 1) == ["a=1", "b=2"])
    }

    @Test(arguments: [1, 2] as [Int32])
    func aClientThatInsistsOnALostEpochGetsAHigherOne(node: Int32) throws {
        try restart()
        try fetch(withEpoch: 50, from: node, seconds: 1)
        #expect(epoch < 50)
        try fetch(withEpoch: 50, from: node)
        #expect(epoch > 50)
        try write("b", "2")
    }

    @Test func twoRequestsFarApartCauseNoElection() throws {
        try restart()
        try fetch(withEpoch: 50, seconds: 1)
        for _ in 0..<3 { try cluster.advance(by: .seconds(20)) }
        try fetch(withEpoch: 50, seconds: 1)
        #expect(epoch >= 0 && epoch < 50)
    }

    @Test(arguments: [1, 2] as [Int32])
    func aClientThatKnowsTheEpochOfADeletedTopicGetsAHigherOne(node: Int32) throws {
        try fetch(withEpoch: 1, from: node)
        #expect(epoch == 1001)
        try write("b", "2")
        #expect(try committed(on: 1) == ["a=1", "b=2"])
    }

    @Test func aClientCanNeitherUseUpTheEpochsNorRepeatTheElection() throws {
        try restart()
        let before = epoch
        try fetch(withEpoch: .max - 1)
        #expect(epoch == before)
        try fetch(withEpoch: 50)
        let raised = epoch
        try fetch(withEpoch: raised + 1, seconds: 125)
        #expect(raised > before && epoch == raised)
    }
}
