import ClusterMetadata
import Environment
import Node
import NodeFixtures
import Raft
import RecordLog
import Simulator
import Testing

/// A node that was killed while it installed a snapshot finds the checkpoint at its next start, although the file's directory entry may not
/// be durable yet. It must sync that entry before it truncates the journal. The mutant does not, and cannot start after a power loss.
@Suite struct CheckpointNameTests {
    private static let ahead = AppliedPosition(index: 1000, term: 7)

    /// Puts something in place for a process that is killed after so many changes of the disk, and says whether it got to the end.
    private static func write(on disk: SimulatedDisk, untilKilledAfter cut: Int, _ body: (SimulatedDisk) -> Bool) -> (SimulatedDisk, Bool) {
        disk.stop(afterChanges: cut)
        let isWhole = body(disk)
        return (disk.kill(), isWhole)
    }

    private func check(_ mutant: Mutant?, _ body: (SimulatedDisk) -> Bool) throws {
        // The seed decides which unsynced changes survive the power loss.
        let failures = try (1...2).flatMap { try failedStarts(seed: $0, mutant, body) }
        #expect(failures.isEmpty == (mutant == nil))
        #expect(failures.allSatisfy { $0.contains("journal") })
    }

    /// For every place where the process can be killed: the node starts, the power goes, and the node starts again.
    /// - Returns: the errors of those last starts.
    private func failedStarts(seed: UInt64, _ mutant: Mutant?, _ body: (SimulatedDisk) -> Bool) throws -> [String] {
        var limits = Limits()
        limits.groups.shards = 1
        var failures: [String] = []
        for cut in 0..<30 {
            let fixture = try NodeFixture(partitions: 1, limits: limits, disk: SimulatedDisk(seed: seed &* 100 &+ UInt64(cut)))
            fixture.mutant = mutant
            fixture.node.checkpointAll {}
            fixture.settle()
            var isWhole = false
            try fixture.restart { disk in
                let (next, whole) = Self.write(on: disk, untilKilledAfter: cut, body)
                isWhole = whole
                return next
            }
            do { try fixture.restart() } catch { failures.append("\(error)") }
            if isWhole { return failures }
        }
        Issue.record("nothing takes thirty changes")
        return failures
    }

    @Test(arguments: [nil, Mutant.checkpointNameNotSynced])
    func theJournalBeginsAfterAnImageOnlyWhenItsNameIsDurable(mutant: Mutant?) throws {
        try check(mutant) { disk in
            do {
                guard var found = try MetadataCheckpoint.read(from: disk, directory: "metadata") else { return false }
                found.mark.index = LogIndex(Self.ahead.index)
                found.mark.term = Term(Self.ahead.term)
                try found.write(to: disk, directory: "metadata")
                return true
            } catch { return false }
        }
    }

    @Test(arguments: [nil, Mutant.checkpointNameNotSynced])
    func theJournalBeginsAfterAManifestOnlyWhenItsNameIsDurable(mutant: Mutant?) throws {
        let directory = "partitions/\(RaftGroupID.firstPartition)"
        try check(mutant) { disk in
            do {
                let opened = try PartitionLog.open(disk, directory: directory, configuration: LogConfiguration())
                let job = try opened.log.beginCheckpoint(applied: Self.ahead, ownerState: opened.ownerState)
                return job.run().isDurable
            } catch { return false }
        }
    }
}
