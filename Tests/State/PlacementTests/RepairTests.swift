import Environment
import Placement
import Testing

struct RepairTests {
    @Test func aReplicaLeavesForItsOwnRackAndWaitsWhileThatIsDown() {
        var layout = TestLayout("abcabc")
        layout.addTopic([[1, 2, 3]])
        layout[3].fate = .leaves(acceptsFewerRacks: false)
        layout[6].isUp = false
        #expect(layout.plan(.departures).moves.isEmpty && layout.plan(.departures).obstacles.map(\.cause) == [.down(NodeID(6))])
        layout[6].fate = .dead
        #expect(layout.plan(.departures).moves.isEmpty)
        layout[6].fate = .stays
        layout[3].fate = .leaves(acceptsFewerRacks: true)
        #expect(layout.plan(.departures).moves.count == 1)
        layout[6].isUp = true
        layout.carryOut(.departures)
        #expect(layout.replicas() == [[1, 2, 6]])
    }

    @Test func aDeadNodeIsReplacedUnlessThatIsImpossible() {
        var layout = TestLayout("-----")
        layout.addTopic([[1, 2, 3], [1], [1, 2, 3, 4, 5]])
        layout.addTopic([[1, 2, 3], [2, 1, 3]], manual: .replicas)
        layout.addTopic([[2, 1, 3]], manual: .leader)
        layout[1].isUp = false
        layout[1].fate = .dead
        let plan = layout.plan(.departures)
        #expect(plan.moves.map(\.topic) == [0, 1, 1, 2] && plan.moves.allSatisfy { $0.reason == .deadNode(NodeID(1)) })
        #expect(plan.obstacles.map(\.cause) == [.noMajority, .noOtherNode])
    }

    @Test func healingLeavesRoomForGrowthAndCountsTheMovesInFlight() {
        var layout = TestLayout("----")
        layout.addTopic(Array(repeating: [1, 2, 3], count: 5), bytes: 20)
        layout.topics.append([PlacedPartition([2, 3, 4].map { NodeID($0) }, former: [1, 2, 3].map { NodeID($0) }, bytes: 40)])
        layout[1].isUp = false
        layout[1].fate = .dead
        layout[4].disk = DiskSpace(volumeBytes: 100, storedBytes: 0, roomBytes: 100)
        let plan = layout.plan(.departures)
        #expect(plan.moves.count == 1 && plan.obstacles.map(\.cause) == [.noSpace(NodeID(4))])
        layout[1].fate = .leaves(acceptsFewerRacks: false)
        #expect(layout.plan(.departures).moves.count == 2)
    }

    @Test func healingRepairsRacksOnlyIfThePartitionThenSurvivesOne() {
        var two = TestLayout("aaabb")
        two.addTopic([[1, 2, 3]])
        #expect(two.plan(.racks).moves.isEmpty && two.plan(.racks).obstacles.isEmpty && two.plan(.balance).moves.isEmpty)
        var three = TestLayout("aaabc")
        three.addTopic([[1, 2, 3]])
        #expect(three.plan(.racks).moves.count == 1)
        three[5].isCordoned = true
        #expect(three.plan(.racks).moves.isEmpty && three.plan(.racks).obstacles.map(\.cause) == [.cordoned(NodeID(5))])
    }

    @Test(arguments: [(100, 1), (1000, 0)] as [(Int64, Int)])
    func aReturnedNodeIsFilledFurtherOnlyToRelieveAFullerDisk(otherVolume: Int64, moves: Int) {
        var layout = TestLayout("----")
        layout.topics.append([PlacedPartition([4, 2, 3].map { NodeID($0) }, bytes: 80, home: [1, 2, 3].map { NodeID($0) })])
        layout[1].disk = DiskSpace(volumeBytes: 100, storedBytes: 0, roomBytes: 100)
        layout[4].disk = DiskSpace(volumeBytes: otherVolume, storedBytes: 80, roomBytes: otherVolume - 80)
        #expect(layout.plan(.racks).moves.count == moves)
    }

    @Test func balancingDoesNotDivertAReturn() {
        var layout = TestLayout("---")
        layout.topics.append(Array(repeating: PlacedPartition([NodeID(2)], home: [NodeID(1)]), count: 6))
        let returns = layout.plan(.balance).moves.filter { $0.reason == .returnedNode(NodeID(1)) }
        #expect(!returns.isEmpty && returns.allSatisfy { $0.replicas == [NodeID(1)] })
    }

    @Test func aNodeThatIsCopyingItsReplicasAgainKeepsTheSpaceForThem() {
        var layout = TestLayout("----")
        layout.addTopic([[2, 3, 4]], bytes: 80)
        layout.addTopic([[1, 2, 3]], bytes: 20)
        layout[1].fate = .leaves(acceptsFewerRacks: false)
        layout[4].disk = DiskSpace(volumeBytes: 100, storedBytes: 0, roomBytes: 100)
        #expect(layout.plan(.departures).obstacles.map(\.cause) == [.noSpace(NodeID(4))])
    }

    @Test func aRackOrADiskThatCannotBeRelievedIsAnObstacle() {
        var layout = TestLayout("aabc")
        layout.addTopic([[1, 2, 3]], bytes: 90)
        layout[3].disk = DiskSpace(volumeBytes: 100, storedBytes: 90, roomBytes: 10)
        layout[4].disk = DiskSpace(volumeBytes: 100, storedBytes: 0, roomBytes: 50)
        #expect(layout.plan().obstacles.map(\.cause) == [.noSpace(NodeID(4)), .noSpaceElsewhere])
    }

    @Test func racksAreRepairedWithOneCopyEachAndOnlyWhereNeeded() {
        var layout = TestLayout("aabbc")
        layout.addTopic([[1, 2, 3], [3, 4, 1], [1, 3, 5], [1, 2, 3, 4, 5]], bytes: 1)
        layout.addTopic([[1, 2, 3]], manual: .replicas)
        let copied = layout.carryOut(.racks)
        #expect(copied == 2 && layout.replicas() == [[1, 5, 3], [3, 5, 1], [1, 3, 5], [1, 2, 3, 4, 5]])
        #expect(layout.replicas(1) == [[1, 2, 3]])
    }

    @Test func newPartitionsAvoidNodesThatAreDownCordonedFillingOrWithoutARack() {
        var layout = TestLayout("abcabc-")
        layout[1].isUp = false
        layout[2].isCordoned = true
        layout[3].disk = DiskSpace(volumeBytes: 100, storedBytes: 90, roomBytes: 10)
        layout.addTopic(sizes: Array(repeating: 0, count: 9))
        #expect(layout.replicaCounts() == [0, 0, 0, 9, 9, 9, 0] && layout.leaderCounts() == [0, 0, 0, 3, 3, 3, 0])
    }

    @Test(arguments: ["---", "----", "aabbcc", "aabbccdd", "abcde"], [1, 2, 3])
    func newPartitionsAreEven(racks: String, factor: Int) {
        var layout = TestLayout(racks)
        for count in [1, 5, 7, 12] { layout.addTopic(sizes: Array(repeating: 0, count: count), factor: factor) }
        #expect(layout.topics.indices.allSatisfy { layout.replicaCounts($0).spread <= 1 && layout.leaderCounts($0).spread <= 1 })
        #expect(factor < 3 || racks.contains("-") || layout.survivesRack)
    }
}

struct VoterTests {
    private func voters(_ layout: TestLayout, _ current: [Int32], improves: Bool = true) -> [Int32] {
        VoterPlanner(layout.nodes).voters(after: current.map { NodeID($0) }, improves: improves) { _ in true }.map(\.rawValue).sorted()
    }

    @Test func fiveNodesVoteUnlessOneRackWouldThenHaveTheMajority() {
        #expect(voters(TestLayout("----"), [1, 2, 3]) == [1, 2, 3])
        #expect(voters(TestLayout("-----"), [1, 2, 3]) == [1, 2, 3, 4, 5])
        #expect(voters(TestLayout("-----"), [1, 2, 3], improves: false) == [1, 2, 3])
        #expect(voters(TestLayout("abcaa"), [1, 2, 3]) == [1, 2, 3])
        #expect(voters(TestLayout("abcaab"), [1, 2, 3]).contains(6))
    }

    @Test func votersMoveOutOfACrowdedRack() {
        #expect(voters(TestLayout("aabc"), [1, 2, 3]) == [1, 3, 4])
        #expect(voters(TestLayout("aabc"), [1, 2, 3, 4]) == [1, 3, 4])
    }

    @Test func aLeavingVoterIsReplacedInItsRack() {
        var layout = TestLayout("abcabc")
        layout[3].fate = .leaves(acceptsFewerRacks: false)
        #expect(voters(layout, [1, 2, 3], improves: false) == [1, 2, 6])
        layout[6].isCordoned = true
        #expect(VoterPlanner(layout.nodes).obstacle(for: [1, 2, 3].map { NodeID($0) })?.cause == .cordoned(NodeID(6)))
    }

    @Test func fiveVotersBecomeThreeIfFourWouldNotSurviveARack() {
        var layout = TestLayout("abcab")
        layout[5].fate = .leaves(acceptsFewerRacks: false)
        let next = voters(layout, [1, 2, 3, 4, 5], improves: false)
        #expect(next == [1, 2, 3])
    }

    @Test func aDeadVoterIsReplacedOrDroppedIfTheOthersThenSurviveMore() {
        var layout = TestLayout("-----")
        layout[2].isUp = false
        layout[2].fate = .dead
        #expect(voters(layout, [1, 2, 3, 4, 5]) == [1, 2, 3, 4, 5])
        #expect(!voters(layout, [1, 2, 3]).contains(2))
        layout[4].isUp = false
        layout[4].fate = .dead
        #expect(voters(layout, [1, 2, 3, 4, 5]) == [1, 3, 5])
    }
}
