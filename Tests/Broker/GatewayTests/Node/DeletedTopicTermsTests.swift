import Environment
import NodeFixtures
import Raft
import Replication
import SimulatedDisk
import Testing

@testable import Node

@Suite struct DeletedTopicTermsTests {
    private let environment = NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin)

    @Test func theTermsOutlastARestart() {
        let terms = DeletedTopicTerms(environment)
        terms.note(Term(7), of: "orders", at: environment.clock.wallTime)
        terms.save(environment)
        #expect(DeletedTopicTerms(environment).firstTerm(of: "orders") == Term(6))
    }

    @Test func damagedLinesAreIgnored() throws {
        try environment.disk.replace(DeletedTopicTerms.path, with: Array("a\nb \(UInt64.max)\nc 4000000000\nd 3\n".utf8))
        let terms = DeletedTopicTerms(environment)
        #expect(["a", "b", "c", "d"].map { terms.firstTerm(of: $0).rawValue } == [0, 0, 0, 2])
    }

    @Test func theTermOfARecoveryIsContinuedOnceTheClockHasPassedIt() {
        let (terms, time) = (DeletedTopicTerms(environment), environment.clock.wallTime)
        let recovered = Term(afterLossAt: time)
        terms.note(recovered, of: "orders", at: time)
        #expect(terms.firstTerm(of: "orders") == .zero)
        terms.note(recovered, of: "orders", at: WallTime(milliseconds: time.milliseconds + 7_200_000))
        #expect(terms.firstTerm(of: "orders") == Term(recovered.rawValue - 1))
    }
}
