import ClusterMetadata
import Environment
import Node
import NodeFixtures
import Raft
import RecordLog
import Replication
import SimulatedDisk
import Testing

/// A node that was killed while it installed a snapshot finds the checkpoint at its next start, although the file's directory entry may not
/// be durable yet. It must sync that entry before it truncates the journal, or it cannot start after a power loss.
@Suite struct CheckpointNameTests {
    private static let ahead = AppliedPosition(index: 1000, term: 7)

    /// Puts something in place for a process that is killed after so many changes of the disk, and says whether it got to the end.
    private static func write(on disk: SimulatedDisk, untilKilledAfter cut: Int, _ body: (SimulatedDisk) -> Bool) -> (SimulatedDisk, Bool) {
        disk.stop(afterChanges: cut)
        let isWhole = body(disk)
        return (disk.kill(), isWhole)
    }

    /// For every place where the process can be killed: the node starts, loses power, and must start again.
    /// - Parameter seed: decides which unsynced changes survive the power loss.
    private func check(_ group: RaftGroupID, seed: UInt64, _ body: (SimulatedDisk) -> Bool) throws {
        var limits = Limits()
        limits.groups.shards = 1
        var startedFromUnfinishedWrite = false
        for cut in 0..<30 {
            let fixture = try NodeFixture(partitions: 1, limits: limits, disk: SimulatedDisk(seed: seed &* 100 &+ UInt64(cut)))
            fixture.node.checkpointAll {}
            fixture.settle()
            var isWhole = false
            try fixture.restart { disk in
                let (next, whole) = Self.write(on: disk, untilKilledAfter: cut, body)
                isWhole = whole
                return next
            }
            let applied = try #require(fixture.cores.compactMap { $0.replication.replica(group) }.first).applied
            if !isWhole, applied.rawValue >= Self.ahead.index { startedFromUnfinishedWrite = true }
            try fixture.restart()
            if isWhole { return #expect(startedFromUnfinishedWrite) }
        }
        Issue.record("nothing takes thirty changes")
    }

    @Test(arguments: [1, 2] as [UInt64])
    func theJournalBeginsAfterAnImageOnlyWhenItsNameIsDurable(seed: UInt64) throws {
        try check(.metadata, seed: seed) { disk in
            do {
                guard var found = try MetadataCheckpoint.read(from: disk, directory: "metadata") else { return false }
                found.mark.index = LogIndex(Self.ahead.index)
                found.mark.term = Term(Self.ahead.term)
                try found.write(to: disk, directory: "metadata")
                return true
            } catch { return false }
        }
    }

    @Test(arguments: [1, 2] as [UInt64])
    func theJournalBeginsAfterAManifestOnlyWhenItsNameIsDurable(seed: UInt64) throws {
        let directory = "partitions/\(RaftGroupID.firstPartition)"
        try check(.firstPartition, seed: seed) { disk in
            do {
                let opened = try PartitionLog.open(disk, directory: directory, configuration: LogConfiguration())
                let job = try opened.log.beginCheckpoint(applied: Self.ahead, ownerState: opened.ownerState)
                return job.run().isDurable
            } catch { return false }
        }
    }
}
