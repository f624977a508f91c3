import Environment
import GroupAssignment
import Testing

struct ShareAssignorTests {
    @Test(arguments: 1...4) func anyStartEndsBalancedAndThenStays(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        for _ in 0..<150 {
            let (partitions, members) = (Int.random(in: 1...12, using: &random), Int.random(in: 1...12, using: &random))
            let least = Int.random(in: 1...4, using: &random)
            let start = (0..<members).map { _ in (0..<partitions).filter { _ in Bool.random(using: &random) } }
            let result = ShareAssignor.assign(partitions: partitions, current: start, membersMin: least)
            let each = min(members, max(least, (members + partitions - 1) / partitions))
            let counts = result.map(\.count).sorted()
            #expect((0..<partitions).allSatisfy { partition in result.count { $0.contains(partition) } == each }, "\(start), \(least)")
            #expect(counts[0] >= 1 && counts[members - 1] - counts[0] <= 1, "\(start), \(least)")
            #expect(ShareAssignor.assign(partitions: partitions, current: result, membersMin: least) == result)
        }
    }

    @Test func aNewcomerMovesOnlyThePartitionsThatItGets() {
        let before = ShareAssignor.assign(partitions: 60, current: [[], [], []], membersMin: 2)
        let after = ShareAssignor.assign(partitions: 60, current: before + [[]], membersMin: 2)
        #expect(zip(before, after).allSatisfy { Set($1).isSubset(of: $0) } && after[3].count == 30)
    }

    @Test func withOneMemberEachItAssignsAsKafkaDoes() {
        #expect(ShareAssignor.assign(partitions: 3, current: [[0, 1, 2], []], membersMin: 1) == [[0, 1], [2]])
    }
}
