import Environment
import Gateway
import Raft
import Replication
import Testing

@testable import AdminHandlers

/// An unclean election gives nothing up that may come back.
@Suite struct LostGroupTests {
    private static let old = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }

    private static func report(_ member: VoterID, voters: [VoterID] = old, last: UInt64 = 5, term: UInt64 = 2, isLed: Bool = false)
        -> MemberReport
    {
        MemberReport(
            group: RaftGroupID(7), member: member, voters: voters, last: LogPosition(index: LogIndex(last), term: Term(term)), isLed: isLed)
    }

    private static func new(_ node: Int32) -> VoterID { VoterID(node: NodeID(node), directory: 2) }

    private static func verdict(_ reports: [MemberReport], places: [Int32] = [1, 2, 3], removed: Set<Int32> = []) -> LostGroup.Verdict {
        let places = places.map { NodeID($0) }
        return LostGroup(
            places: places, reports: reports, present: Set(reports.map(\.member.node)),
            wasRemoved: { removed.contains($0.rawValue) }, lastTerm: Term(100)
        ).verdict(preferring: places)
    }

    @Test func whileNodesAreDownTheyAreWaitedFor() {
        #expect(Self.verdict([Self.report(Self.old[0])]) == .waits(for: [NodeID(2), NodeID(3)]))
        // One disk is lost, one node is down.
        #expect(Self.verdict([Self.report(Self.old[0]), Self.report(Self.new(2), last: 0, term: 0)]) == .waits(for: [NodeID(3)]))
        // The only replica is on a node that is down.
        #expect(Self.verdict([], places: [2]) == .waits(for: [NodeID(2)]))
    }

    @Test func aNodeWithoutMetadataWaitsForTheVotersInItsLog() {
        #expect(Self.verdict([Self.report(Self.old[0])], places: []) == .waits(for: [NodeID(2), NodeID(3)]))
        #expect(Self.verdict([Self.report(Self.new(1))], places: []) == .waits(for: [NodeID(2), NodeID(3)]))
        #expect(Self.verdict([Self.report(Self.old[0])], removed: [2, 3]) == .refound(on: NodeID(1), after: Term(100)))
    }

    @Test func aReplicaThatMissedItsReassignmentDoesNotReplaceTheAbsentNewOnes() {
        let assigned: [NodeID] = [NodeID(4), NodeID(5), NodeID(6)]
        let group = LostGroup(
            places: assigned, reports: [Self.report(Self.old[0])], present: Set(Self.old.map(\.node)), wasRemoved: { _ in false },
            lastTerm: Term(100), running: Set(Self.old))
        #expect(group.verdict(preferring: assigned) == .waits(for: assigned))
    }

    @Test func aMajorityElectsByItself() {
        #expect(Self.verdict([Self.report(Self.old[0]), Self.report(Self.old[1]), Self.report(Self.new(3))]) == .isWell)
        #expect(Self.verdict([Self.report(Self.old[0], isLed: true)]) == .isWell)
    }

    @Test func aReplicaThatItsNodeHasNotOpenedYetIsNotLost() {
        let nodes = Self.old.map(\.node)
        var group = LostGroup(
            places: nodes, reports: [Self.report(Self.old[0])], present: Set(nodes), wasRemoved: { _ in false }, lastTerm: Term(100),
            running: Set(Self.old))
        #expect(group.verdict(preferring: nodes) == .waits(for: [NodeID(2), NodeID(3)]) && !group.hasLostMajority)
        group.running = [Self.old[0], Self.new(2), Self.new(3)]
        #expect(group.verdict(preferring: nodes) == .refound(on: NodeID(1), after: Term(100)) && group.hasLostMajority)
        group.reports = [2, 3].map { Self.report(Self.new($0), last: 0, term: 0) }
        #expect(group.verdict(preferring: nodes) == .waits(for: [NodeID(1)]))
    }

    @Test func aReplicaThatIsOnlyOnDiskIsNotReplaced() {
        var onDisk = Self.report(Self.old[2], voters: [], last: 9)
        onDisk.isOpening = true
        let emptied: [MemberReport] = [1, 2].map { Self.report(Self.new($0), last: 0, term: 0) }
        let learner = Self.report(VoterID(node: NodeID(4), directory: 1))
        #expect(Self.verdict(emptied + [onDisk], places: []) == .waits(for: [NodeID(3)]))
        #expect(Self.verdict(emptied + [onDisk, learner]) == .waits(for: [NodeID(3)]))
    }

    @Test func onlyAnAbsentNodeIsNamedAsPossiblyLost() {
        let nodes: [NodeID] = [NodeID(2), NodeID(3)]
        #expect(UncleanElection.describeWait(for: nodes, present: [NodeID(2)]).hasPrefix("node 3 may have the missing records"))
        #expect(UncleanElection.describeWait(for: nodes, present: Set(nodes)).hasPrefix("node 2, 3 has not opened its replica"))
    }

    @Test func theGroupRecoversFromTheSurvivingReplica() {
        let reports = [Self.report(Self.new(1), last: 9, term: 0), Self.report(Self.old[1]), Self.report(Self.new(3), last: 0, term: 0)]
        #expect(Self.verdict(reports) == .refound(on: NodeID(2), after: Term(100)))
    }

    @Test func theMostCompleteOfThoseLeftIsTaken() {
        let five = Self.old + [VoterID(node: NodeID(4), directory: 1), VoterID(node: NodeID(5), directory: 1)]
        let reports =
            [Self.report(five[0], voters: five, last: 9, term: 2), Self.report(five[1], voters: five, last: 6, term: 3)]
            + [3, 4, 5].map { Self.report(Self.new($0), voters: five, last: 0, term: 0) }
        #expect(Self.verdict(reports, places: [1, 2, 3, 4, 5]) == .refound(on: NodeID(2), after: Term(100)))
    }

    @Test(arguments: [(UInt64(5), Int32(3)), (6, 4)])
    func aLearnerIsTakenOnlyIfItIsAheadOfTheRemainingVoter(last: UInt64, chosen: Int32) {
        let emptied: [MemberReport] = [1, 2].map { Self.report(Self.new($0), last: 0, term: 0) }
        let reports = emptied + [Self.report(Self.old[2]), Self.report(VoterID(node: NodeID(4), directory: 1), last: last)]
        #expect(Self.verdict(reports) == .refound(on: NodeID(chosen), after: Term(100)))
    }

    @Test func aLearnerIsTakenWhenEveryVoterIsEmpty() {
        let emptied: [MemberReport] = [1, 2, 3].map { Self.report(Self.new($0), last: 0, term: 0) }
        let reports = emptied + [Self.report(VoterID(node: NodeID(4), directory: 1))]
        #expect(Self.verdict(reports) == .refound(on: NodeID(4), after: Term(100)))
        #expect(LostMajority(reports)?.survivor == NodeID(4))
    }

    @Test func aReplicaThatCannotBeOpenedIsNotReplacedByAnEmptyOne() {
        let emptied: [MemberReport] = [1, 2].map { Self.report(Self.new($0), last: 0, term: 0) }
        #expect(Self.verdict(emptied + [Self.report(Self.old[2], voters: [])]) == .waits(for: [NodeID(3)]))
    }

    @Test(arguments: [UInt64(5), 9]) func aShorterReplicaIsNotPreferredToOneThatLacksItsManifest(last: UInt64) {
        let unreadable = Self.report(Self.old[2], voters: [], last: last)
        let emptied = Self.report(Self.new(2), last: 0, term: 0)
        let waits = LostGroup.Verdict.waits(for: [NodeID(3)])
        let recovers: LostGroup.Verdict = last > 5 ? waits : .refound(on: NodeID(1), after: Term(100))
        var rolledBack = Self.report(Self.old[0])
        rolledBack.needsRecovery = true
        #expect(Self.verdict([rolledBack, emptied, unreadable]) == recovers)
        let learner = Self.report(Self.new(1))
        #expect(Self.verdict([learner, emptied, unreadable]) == recovers)
        #expect(Self.verdict([Self.report(Self.old[0]), emptied, unreadable]) == (last > 5 ? waits : .isWell))
        #expect(Self.verdict([Self.report(Self.old[0]), Self.report(Self.old[1]), unreadable]) == .isWell)
    }

    @Test func aPartitionWithoutSurvivorsRestartsEmpty() {
        #expect(
            Self.verdict([Self.report(Self.new(2), voters: [Self.old[1]], last: 0, term: 0)], places: [2])
                == .refound(on: NodeID(2), after: Term(100)))
    }
}
