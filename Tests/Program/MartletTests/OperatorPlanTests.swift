import KafkaMessages
import KafkaProtocol
import Testing

@testable import KafkaClient
@testable import ClusterTools
@testable import martlet

/// What the commands that move replicas plan and refuse, without a network.
struct OperatorPlanTests {
    private func layout(_ nodes: Int32, _ partitions: [[Int32]], _ change: (inout ClusterLayout) -> Void = { _ in }) -> ClusterLayout {
        var layout = ClusterLayout(
            nodes: Dictionary(uniqueKeysWithValues: (1...nodes).map { ($0, ClusterLayout.Node()) }),
            partitions: partitions.enumerated().map { ClusterLayout.Partition(place: TopicPartition("t", Int32($0)), replicas: $1) })
        change(&layout)
        return layout
    }

    private func targets(_ goal: ReassignmentPlan.Goal, _ layout: ClusterLayout, consent: Bool = false) throws -> [[Int32]] {
        try ReassignmentPlan(goal, for: nil, in: layout, hasConsent: consent).steps.map(\.to)
    }

    private func refusal(_ attempt: () throws -> some Any) -> String {
        do {
            _ = try attempt()
            return "accepted"
        } catch {
            return "\(error)"
        }
    }

    @Test func growingFromOneNodeSpreadsTheLeaderships() throws {
        let targets = try targets(.replicationFactor(3), layout(3, Array(repeating: [1], count: 6)))
        #expect(targets.allSatisfy { Set($0) == [1, 2, 3] })
        #expect(targets.map { $0[0] }.sorted() == [1, 1, 2, 2, 3, 3])
    }

    @Test func aNewReplicaGoesToARunningNodeInAnotherRack() throws {
        let racks = layout(4, [[1]]) { layout in
            for (node, rack) in [1: "a", 2: "a", 3: "b", 4: "b"] as [Int32: String] { layout.nodes[node]?.rack = rack }
            layout.nodes[3]?.isUp = false
        }
        #expect(try targets(.replicationFactor(2), racks) == [[1, 4]])
    }

    @Test func fewerReplicasNeedConsentAndDropADeadNodeFirst() throws {
        let down = layout(3, [[1, 2, 3], [2, 3, 1]]) { $0.nodes[2]?.isUp = false }
        #expect(refusal { try targets(.replicationFactor(2), down) }.contains("--allow-lower-fault-tolerance"))
        #expect(try targets(.replicationFactor(2), down, consent: true) == [[1, 3], [3, 1]])
    }

    @Test func fewerRacksNeedConsent() {
        let racks = layout(3, [[1, 2]]) { for node in Int32(1)...3 { $0.nodes[node]?.rack = node == 2 ? "b" : "a" } }
        #expect(refusal { try targets(.move(from: 2, to: 3), racks) }.contains("racks that hold t-0 falls from 2 to 1"))
    }

    @Test func onePartitionThatCannotMoveRefusesAll() {
        func reason(_ goal: ReassignmentPlan.Goal, _ change: (inout ClusterLayout) -> Void = { _ in }) -> String {
            refusal { try targets(goal, layout(4, [[1, 2, 3], [2, 3, 1]], change)) }
        }
        let move = ReassignmentPlan.Goal.move(from: 1, to: 4)
        #expect(reason(move) == "accepted")
        #expect(reason(.replicationFactor(5)).contains("needs 5 nodes"))
        #expect(reason(.replicas([1, 2, 9])).contains("node 9 is not part of the cluster"))
        #expect(reason(.move(from: 1, to: 2)).contains("two replicas on node 2"))
        #expect(reason(move) { $0.nodes[4] = .init(isUp: false) }.contains("node 4 is down"))
        #expect(reason(move) { $0.nodes[4] = .init(state: .leaving) }.contains("node 4 is being decommissioned"))
        #expect(reason(move) { $0.nodes[4] = .init(isCordoned: true) }.contains("node 4 is cordoned"))
        #expect(reason(move) { $0.nodes[2] = .init(isCordoned: true) } == "accepted")
        #expect(reason(move) { $0.partitions[1].hasLeader = false }.contains("t-1 has no leader"))
        #expect(reason(move) { $0.partitions[1].move = .init(adding: [1], removing: [4]) }.contains("t-1 is already being reassigned"))
    }

    @Test func aSelectionNamesExistingPartitions() throws {
        let layout = layout(2, [[1], [1]])
        func select(_ text: String) throws -> [Int32] {
            try layout.partitions(in: [try #require(TopicSelection(argument: text))]).map(\.place.partition)
        }
        #expect(try select("t:1") == [1])
        #expect(refusal { try select("t:2") }.contains("has 2 partitions") && refusal { try select("u") }.contains("does not exist"))
    }

    @Test func aSecondRunResumesAndCancellingReverses() throws {
        var moving = layout(4, [[4, 2, 3], [2, 3, 4]]) { $0.partitions[0].move = .init(adding: [4], removing: [1]) }
        #expect(try targets(.replicationFactor(3), moving) == [[4, 2, 3]])
        #expect(try ReassignPartitions.cancellation(of: nil, in: moving).map { Set($0.to) } == [[1, 2, 3]])
        moving.partitions[0].move?.voters = [3, 1, 2]
        #expect(try ReassignPartitions.cancellation(of: nil, in: moving).map(\.to) == [[3, 1, 2]])
        moving.nodes[1]?.state = .leaving
        #expect(refusal { try ReassignPartitions.cancellation(of: nil, in: moving) }.contains("martlet cluster activate 1"))
    }

    @Test func aReassignmentThatEndsElsewhereIsNoSuccess() throws {
        var progress = ReassignmentProgress([TopicPartition("t", 0): [2]])
        let blocked = layout(2, [[2]]) { ($0.partitions[0].move, $0.nodes[2]) = (.init(adding: [2], removing: [1]), .init(isUp: false)) }
        #expect(try progress.status(blocked) == .init(left: 1, obstacle: "node 2 is down, so it cannot get a replica of t-0"))
        #expect(try progress.status(layout(2, [[2]])).left == 0)
        #expect(try progress.status(layout(2, [[1]])).left == 1)
        #expect(refusal { for _ in 0..<10 { _ = try progress.status(layout(2, [[1]])) } }.contains("was cancelled"))
    }

    @Test func aRemovalIsRefusedWhileANodeThatItNeedsIsDown() {
        func reason(_ partitions: [[Int32]], down: Int32) -> String {
            let layout = layout(4, partitions) { $0.nodes[down]?.isUp = false }
            return refusal { try RemovalCheck(node: 3, voters: [1, 2, 3]).admit(layout, hasConsent: true) }
        }
        #expect(reason([[1, 2, 3]], down: 3) == "accepted")
        #expect(reason([[1, 2, 3]], down: 4).contains("node 4 is down, so it cannot get a replica"))
        #expect(reason([], down: 4).contains("cannot take over the metadata"))
        #expect(reason([[3]], down: 3).contains("t-0 has no leader"))
    }

    @Test func removingTheLastNodeOfARackNeedsConsent() {
        let racks = layout(4, [[1, 2, 3]]) { layout in
            for (node, rack) in [1: "a", 2: "b", 3: "c", 4: "a"] as [Int32: String] { layout.nodes[node]?.rack = rack }
        }
        func reason(_ node: Int32, consent: Bool) -> String {
            refusal { try RemovalCheck(node: node, voters: [1, 2, 3]).admit(racks, hasConsent: consent) }
        }
        #expect(reason(3, consent: false).contains("racks that hold t-0 falls from 3 to 2"))
        #expect(reason(3, consent: true) == "accepted")
        #expect(reason(1, consent: false) == "accepted")
    }

    @Test func aReplicaCountsUntilItsMoveHasEnded() {
        let moving = layout(4, [[1, 2, 4]]) { $0.partitions[0].move = .init(adding: [4], removing: [3]) }
        #expect(RemovalCheck(node: 3, voters: []).status(moving) == .init(left: 1))
    }

    @Test func leadershipDoesNotMoveToAWronglyAdvertisedNode() {
        let pair = layout(3, [[1, 2]]) { $0.nodes[2]?.isWronglyAdvertised = true }
        #expect(refusal { try DrainNode.check(1, pair) }.contains("advertised address"))
        #expect(refusal { try TransferLeaders.check(2, pair) }.contains("advertised address"))
        let three = layout(3, [[1, 2, 3]]) { $0.nodes[2]?.isWronglyAdvertised = true }
        #expect(refusal { try DrainNode.check(1, three) } == "accepted")
    }

    @Test func leadershipMovesOnlyToAnActiveNode() {
        let drained = layout(2, [[1, 2]]) { $0.nodes[2]?.state = .drained }
        #expect(refusal { try DrainNode.check(1, drained) }.contains("cannot be drained"))
        #expect(refusal { try TransferLeaders.check(2, drained) }.contains("node 2 is drained"))
        #expect(refusal { try DrainNode.check(2, drained) } == "accepted")
        #expect(refusal { try DrainNode.check(3, drained) }.contains("node 3 is not part of the cluster"))
    }

    @Test(arguments: ["limits.groups.shards", "cores"]) func aStaticSettingNeedsARestart(key: String) {
        #expect(refusal { try ConfigureCluster.requireDynamic(["num.partitions", key]) }.contains("rolling restart"))
    }

    @Test func theRecoveryGoesToTheSurvivor() {
        let emptied = BrokerAddress(host: "n2", port: 9092)
        let known = RecoveryTarget([(emptied, RecoveryProbe(.lostMajority(survivorPort: 9092)))], canWait: true)
        #expect(known?.addresses.map(\.host) == ["n1", "n2"])
        #expect(RecoveryTarget([(emptied, RecoveryProbe(.lostMajority(survivorPort: nil)))], canWait: true) == nil)
        let unknown = RecoveryTarget([(emptied, RecoveryProbe(.lostMajority(survivorPort: nil)))], canWait: false)
        #expect(unknown?.advice?.contains("run this against node 1") == true)
        #expect(known?.advice == nil)
        #expect(RecoveryTarget([(emptied, nil)], canWait: true)?.addresses == [emptied])
    }
}

extension DescribeQuorumResponse {
    /// Nodes 2 and 3 have lost their disks, and node 1 has survived.
    static func lostMajority(survivorPort: UInt16?) -> Self {
        var quorum = PartitionData()
        quorum.errorCode = .leaderNotAvailable
        quorum.currentVoters = (Int32(1)...3).map { id in .with { $0.replicaId = id } }
        quorum.observers = Array(quorum.currentVoters.dropFirst())
        var response = DescribeQuorumResponse()
        response.topics = [.with { $0.partitions = [quorum] }]
        response.nodes = [.with { $0.nodeId = 1 }]
        if let survivorPort { response.nodes[0].listeners = [.with { ($0.host, $0.port) = ("n1", survivorPort) }] }
        return response
    }
}
