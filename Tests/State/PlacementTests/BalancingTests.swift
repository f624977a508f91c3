import Environment
import Placement
import TestTraits
import Testing

struct BalancingTests {
    private static let megabyte: Int64 = 1 << 20

    /// Topics whose sizes differ a hundredfold, with partitions that differ tenfold.
    private static func skewed(_ racks: String, seed: UInt64) -> TestLayout {
        var random = SeededRandom(seed: seed)
        var layout = TestLayout(racks)
        for (partitions, scale) in [(24, 100), (12, 30), (7, 1), (18, 10), (1, 20), (5, 1)] {
            layout.addTopic(sizes: (0..<partitions).map { _ in Int64.random(in: 1...10, using: &random) * Int64(scale) * megabyte })
        }
        return layout
    }

    @Test(arguments: ["abc", "---"], 1...10 as ClosedRange<UInt64>)
    func aClusterThatGrowsToNineNodesIsEvenAndCopiesLittleMoreThanItMust(racks: String, seed: UInt64) {
        var layout = Self.skewed(racks, seed: seed)
        for _ in 0..<2 {
            layout.add(racks)
            let mean = Double(layout.bytes.reduce(0, +)) / Double(layout.nodes.count)
            let necessary = layout.bytes.reduce(0) { $0 + max(0, mean - Double($1)) }
            let copied = layout.carryOut()
            #expect(Double(copied) <= 1.2 * necessary)
            #expect(layout.bytes.allSatisfy { abs(Double($0) / mean - 1) <= 0.15 }, "\(layout.bytes)")
            #expect(layout.topics.indices.allSatisfy { layout.replicaCounts($0).spread <= 1 && layout.leaderCounts($0).spread <= 1 })
            #expect(layout.plan().moves.isEmpty)
            #expect(racks == "---" || layout.survivesRack)
        }
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func anyPlanKeepsTheReplicationFactorAndTheRacksAndIsFinal(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        func racks(_ count: Int) -> String { String((0..<count).compactMap { _ in "abcd".randomElement(using: &random) }) }
        var layout = TestLayout(racks(Int.random(in: 3...5, using: &random)))
        for _ in 0..<Int.random(in: 1...5, using: &random) {
            let sizes = (0..<Int.random(in: 1...12, using: &random)).map { _ in Int64(1) << Int64.random(in: 0...30, using: &random) }
            layout.addTopic(sizes: sizes, factor: Int.random(in: 1...3, using: &random))
        }
        layout.add(racks(Int.random(in: 0...5, using: &random)))
        for node in layout.nodes.indices {
            layout.nodes[node].disk = DiskSpace(
                volumeBytes: Int64.random(in: 1...3, using: &random) << 40, storedBytes: 0, roomBytes: 1 << 40)
        }
        func shapes(_ layout: TestLayout) -> [(nodes: Int, racks: Int)] {
            layout.topics.joined().map { (Set($0.replicas).count, Set($0.replicas.map { layout[Int($0.rawValue)].rack }).count) }
        }
        let before = shapes(layout)
        layout.carryOut()
        #expect(zip(before, shapes(layout)).allSatisfy { $0.nodes == $1.nodes && $0.racks <= $1.racks })
        #expect(layout.plan().moves.isEmpty)
    }

    @Test func manySmallTopicsAreSpreadToo() {
        var layout = TestLayout("---")
        for _ in 0..<60 { layout.addTopic(sizes: [0]) }
        layout.add("---")
        layout.carryOut()
        let replicas = layout.nodes.map { node in layout.topics.joined().count { $0.replicas.contains(node.id) } }
        let leaders = layout.nodes.map { node in layout.topics.joined().count { $0.replicas.first == node.id } }
        #expect(replicas.spread <= 2 && leaders.spread == 0, "\(replicas) \(leaders)")
    }

    @Test func theNodesOfALargerRackShareItsReplicas() {
        var layout = TestLayout("abc")
        layout.addTopic(sizes: Array(repeating: Self.megabyte, count: 12))
        layout.add("aa")
        layout.carryOut()
        #expect(layout.replicaCounts() == [4, 12, 12, 4, 4] && layout.leaderCounts().spread <= 1)
    }

    @Test func aLoneNodeInASecondRackGetsOnlyItsShare() {
        var layout = TestLayout("aaa")
        layout.addTopic(sizes: Array(repeating: Self.megabyte, count: 12))
        layout.add("b")
        layout.carryOut()
        #expect(layout.replicaCounts() == [9, 9, 9, 9] && layout.plan().moves.isEmpty)
    }

    @Test func sharesFollowTheDisksAndNearlyEqualDisksAreEqual() {
        var layout = TestLayout("----")
        layout.addTopic(Array(repeating: [1], count: 50))
        for (node, volume) in [(1, 100), (2, 110), (3, 95), (4, 190)] {
            layout[node].disk = DiskSpace(volumeBytes: Int64(volume) << 30, storedBytes: 0, roomBytes: 50 << 30)
        }
        layout.carryOut()
        #expect(layout.replicaCounts() == [10, 10, 10, 20])
    }

    @Test func aNodeWithASmallDiskLeadsAsMuchAsTheOthers() {
        var layout = TestLayout("---")
        for (node, volume) in [(1, 1), (2, 100), (3, 100)] {
            layout[node].disk = DiskSpace(volumeBytes: Int64(volume) << 30, storedBytes: 0, roomBytes: 1 << 30)
        }
        layout.addTopic(sizes: Array(repeating: 0, count: 6))
        #expect(layout.leaderCounts() == [2, 2, 2])
    }

    @Test func aDiskGetsOnlyWhatFits() {
        var layout = TestLayout("---")
        layout.addTopic(sizes: Array(repeating: 20 * Self.megabyte, count: 12))
        layout.add("-")
        layout[4].disk = DiskSpace(volumeBytes: 1 << 30, storedBytes: 0, roomBytes: 100 * Self.megabyte)
        layout.carryOut()
        #expect(layout.replicaCounts()[3] == 3)
    }

    @Test func aFillingDiskIsRelievedAndStaysSo() {
        var layout = TestLayout("--")
        layout.addTopic([[1], [2], [1], [2], [1], [2], [1], [2]], bytes: 22 * Self.megabyte)
        layout[1].disk = DiskSpace(volumeBytes: 400 * Self.megabyte, storedBytes: 88 * Self.megabyte, roomBytes: 12 * Self.megabyte)
        #expect(layout.plan(.racks).moves.isEmpty && layout.plan().moves.map(\.reason) == [.fillingDisk(NodeID(1))])
        layout.carryOut()
        layout[1].disk = DiskSpace(volumeBytes: 400 * Self.megabyte, storedBytes: 66 * Self.megabyte, roomBytes: 34 * Self.megabyte)
        #expect(layout.replicaCounts() == [3, 5] && layout.plan().moves.isEmpty)
    }

    @Test func manualPlacementsAndCordonedNodesAreLeftAlone() {
        var layout = TestLayout("----")
        layout.addTopic(Array(repeating: [1], count: 6), manual: .replicas)
        layout.addTopic(Array(repeating: [1, 2], count: 6), manual: .leader)
        layout.addTopic([[1], [1], [1], [1], [3], [3], [3]])
        layout[3].isCordoned = true
        layout[4].isCordoned = true
        #expect(layout.plan().moves.allSatisfy { $0.topic == 2 && $0.replicas == [NodeID(2)] })
        layout.carryOut()
        #expect(layout.replicaCounts(2) == [2, 2, 3, 0])
    }

    /// The run that docs/internals/measurements.md quotes. It prints its times, and asserts none.
    @Test(.slow, arguments: [20_000, 200_000]) func aLargeClusterIsPlannedCompletely(partitions: Int) {
        var random = SeededRandom(seed: 1)
        var layout = TestLayout(String(repeating: "abc", count: 8))
        var totals = ReplicaTotals()
        let planner = ReplicaPlanner(layout.nodes)
        var left = partitions
        while left > 0 {
            let count = min(left, [1, 3, 12, 50, 200].randomElement(using: &random) ?? 1)
            let scale = Int64(1) << Int64.random(in: 10...26, using: &random)
            let placed = planner.resize(Array(repeating: [], count: count), to: 3, totals: totals, position: partitions - left)
            for replicas in placed { totals.add(replicas) }
            layout.topics.append(placed.map { PlacedPartition($0, bytes: scale * Int64.random(in: 1...10, using: &random)) })
            left -= count
        }
        layout.add("abcabc")
        var moves: [PlacementPlan.Move] = []
        let time = ContinuousClock().measure { moves = layout.plan().moves }
        print("planned \(moves.count) moves for \(partitions) partitions on \(layout.nodes.count) nodes in \(time)")
        for move in moves { layout.topics[move.topic][move.partition].replicas = move.replicas }
        #expect(!moves.isEmpty && layout.plan().moves.isEmpty)
    }
}
