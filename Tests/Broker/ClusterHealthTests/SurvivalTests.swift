import ClusterHealth
import Environment
import Testing

struct SurvivalTests {
    /// One node for each letter, which is its rack. `-` is none.
    private func verdict(_ racks: String, voters: [Int32] = [1, 2, 3], partition: [Int32], missing: [Int32] = [], former: [Int32]? = nil)
        -> HealthVerdict
    {
        var facts = HealthFacts(now: WallTime(milliseconds: 0))
        facts.nodes = racks.enumerated().map { index, rack in
            var node = HealthFacts.Node(NodeID(Int32(index + 1)), contact: .responds)
            node.rack = rack == "-" ? nil : "\(rack)"
            return node
        }
        facts.metadataVoters = voters.map { NodeID($0) }
        facts.partitions = [
            .init(
                topic: "t", index: 0, leader: NodeID(partition[0]), replicas: partition.map { NodeID($0) },
                missing: missing.map { NodeID($0) }, isMoving: former != nil, former: former?.map { NodeID($0) })
        ]
        return HealthVerdict(facts)
    }

    @Test func theWeakestRaftGroupDecidesWhatTheClusterSurvives() {
        let five: [Int32] = [1, 2, 3, 4, 5]
        #expect(
            verdict("-----", voters: five, partition: five).survival?.text.hasPrefix("the cluster survives the loss of any 2 nodes (")
                == true)
        #expect(
            verdict("-----", voters: five, partition: [1, 2, 3]).survival?.text
                == "the cluster survives the loss of any one node (limited by t-0)")
        #expect(verdict("---", partition: [1]).survival?.nodes == 0)
        #expect(verdict("abc", partition: [1, 2, 3]).survival?.rack == true)
        #expect(verdict("abc", partition: [1, 2, 3], missing: [3]).survival?.rack == false)
    }

    @Test func aReassignmentCountsOnlyWhenItHasEnded() {
        #expect(verdict("abca", partition: [4, 2, 3], missing: [4], former: [1, 2, 3]).survival?.rack == true)
        let repair = verdict("abca", partition: [1, 2, 3], missing: [3], former: [1, 2, 4])
        #expect(repair.survival?.rack == false && repair.problems.contains { $0.kind == .rackMajority })
    }

    @Test func aRackWithAMajorityIsAWarningOnlyIfThereAreRacksToAvoidIt() {
        let exposed = verdict("abca", voters: [1, 2, 4], partition: [1, 4, 3])
        #expect(exposed.problems.map(\.kind) == [.rackMajority] && exposed.hasOnlyWarnings)
        #expect(exposed.problems.first?.text.hasSuffix("the metadata and the coordinators, and 1 partition (t-0)") == true)
        let twoRacks = verdict("aab", partition: [1, 2, 3])
        #expect(twoRacks.isWell && twoRacks.survival?.text.contains("but not of a rack") == true)
    }

    @Test func aNodeWithoutARackIsNamedAndCountsForEveryRack() {
        let mixed = verdict("abc-", partition: [1, 2, 4])
        #expect(mixed.problems.map(\.kind) == [.rackMissing] && mixed.problems.first?.node == NodeID(4) && mixed.survival?.rack == false)
    }
}
