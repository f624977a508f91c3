import Environment
import Gateway
import Node
import Synchronization
import Testing

@testable import Coordination
@testable import GroupCoordinator
@testable import Journal
@testable import Raft
@testable import RecordLog
@testable import Replication
@testable import Simulator
@testable import Storage
@testable import TransactionCoordinator

/// Each test corrupts one part of a healthy node, to prove that the simulator checks that part's invariants.
@Suite struct InvariantCheckTests {
    private func expectViolation(_ words: String, after corrupt: (NodeCore) throws -> Void) throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createPartition(on: [1])
        let core = try #require(cluster.core(1))
        try cluster.run(until: "the transaction coordinator leads") { core.gateway.transactions[.firstOfTransactions]?.isLeading ?? false }
        try corrupt(core)
        let failure = #expect(throws: SimulationFailure.self) {
            try cluster.world.compareReplicas()
            try cluster.run(for: .milliseconds(200))
        }
        #expect(failure?.description.contains(words) == true)
    }

    @Test func aLeaderWithoutItsOwnVoteIsReported() throws {
        try expectViolation("voted for itself") { $0.replication.replica(.metadata)?.raft.vote = nil }
    }

    @Test func aMiscountingJournalIsReported() throws {
        try expectViolation("waiting bytes") { $0.replication.journal.shared.withLock { $0.waitingBytes += 1 } }
    }

    @Test func aLogThatStartsPastItsEndIsReported() throws {
        try expectViolation("log start offset") { $0.engine.partition(.firstPartition)?.state.log.startOffset = 1 }
    }

    @Test func aProposalThatOutlivesItsReplayIsReported() throws {
        try expectViolation("count as proposed") { $0.gateway.transactions[.firstOfTransactions]?.leadership?.proposed.append((.zero, [])) }
    }

    @Test func aTransactionThatCompletesWithoutACommitOrAbortIsReported() throws {
        try expectViolation("may complete") { $0.gateway.transactions[.firstOfTransactions]?.submit { $0.log(.ended, of: "t", in: &$1) } }
    }

    @Test func aSkippedGroupEpochIsReported() throws {
        try expectViolation("increase by one") {
            $0.gateway.coordinators[RaftGroupID(1)]?.submit { $0.state.log(.consumer(.epoch(7)), of: "g", in: &$1) }
        }
    }
}
