import Environment
import Foundation
import Simulator
import TestTraits
import Testing

/// Whole clusters, each from a seed: seeds 1 to 100, each run once. `MARTLET_SEEDS=A..B` replaces those after the first forty.
@Suite(.slow) struct SimulationTests {
    static var seeds: [UInt64] {
        let text = ProcessInfo.processInfo.environment["MARTLET_SEEDS"] ?? "41..100"
        let bounds = text.split(separator: ".").compactMap { UInt64($0) }
        guard let first = bounds.first, let last = bounds.last, first <= last else { return [] }
        return Array(first...last)
    }

    /// Runs a seed, and records an issue if a check fails or the clients got nothing done.
    /// - Returns: what happened in the run.
    @discardableResult private func check(seed: UInt64) -> Set<Coverage> {
        let command = "martlet simulate --seeds \(seed) --trace"
        do throws(Simulation.Failed) {
            let report = try Simulation(seed: seed).run()
            #expect(report.acknowledged > 0, "\(command)")
            #expect(report.answers > 0, "\(command)")
            return Set(report.coverage.keys)
        } catch {
            Issue.record("\(error.failure)\n\(command)")
            return []
        }
    }

    /// A simulation whose clients do nothing, or whose faults never occur, proves nothing.
    @Test func theFirstFortySeedsPassAndReachEveryCoverageMark() {
        let reached = Set((1...40).flatMap { check(seed: $0) })
        // Too rare for forty seeds: a disk that fills up to the last byte during a journal write, and a sequence gap that is not retriable.
        // `PartitionRegressionTests` scripts the second.
        // Only four of these seeds run the edge cases, and their faults can prevent the next three. `scripts/mutants` reaches those.
        // Only one of them archives transactions. The mutants of recovery points reach `restoreCut`.
        let rare: Set<Coverage> = [
            .restoreCut,
            // Only later seeds have members that rejoin. `FormerCoordinatorTests` reaches these.
            .followerResumed, .leaderResumed,
            // Only later seeds delay writes. `DelayedWriteSimulationTests` reaches these.
            .crashedWithDelayedWrites, .filledWithDelayedWrites,
            // Only later seeds run the drill. `NetworkFaultTests` reaches it.
            .networkDrilled,
            // Only seeds above 2,000 have the topic. `OffsetsTopicSimulationTests` reaches it.
            .offsetsTopicCompared,
            // The same holds for streams groups and `StreamsSimulationTests`.
            .streamsTaskMoved,
            // Only later seeds vary the replication settings. `ReplicationSimulationTests` reaches these.
            .acknowledgedByLoneVoter, .leftOutReplicaReturned, .acknowledgedAboveMajority,
            .journalStoppedByFullDisk, .sequenceOutOfOrder, .deposedCoordinatorAsked, .transactionOutlivedCoordinator, .replicaReturned,
        ]
        // Only five run the consumer protocol. `ConsumerProtocolSimulationTests` reaches its marks.
        let elsewhere = rare.union(ConsumerProtocolSimulationTests.marks).union(GroupOutageTests.marks).union(ShareSimulationTests.marks)
        let missing = Coverage.allCases.filter {
            !elsewhere.contains($0) && !RegistrySimulationTests.marks.contains($0) && !reached.contains($0)
        }
        #expect(missing.isEmpty)
    }

    @Test(arguments: seeds)
    func nothingAcknowledgedIsLostAndEverythingRecovers(seed: UInt64) { check(seed: seed) }

    @Test(arguments: [UInt64(1), 2, 3])
    func aSeedHasOneTrace(seed: UInt64) throws {
        let first = try Simulation(seed: seed).run()
        let second = try Simulation(seed: seed).run()
        #expect(first.traceHash == second.traceHash)
        #expect(first.events == second.events)
    }
}
