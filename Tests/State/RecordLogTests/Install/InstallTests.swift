import Environment
import NIOCore
import RecordLog
import SimulatedDisk
import TestTraits
import Testing

@Suite struct InstallTests {
    private let stageDirectory = "logs/p.incoming"

    private func openStage(_ fixture: LogFixture) throws -> PartitionLog {
        try PartitionLog.open(fixture.disk, directory: stageDirectory, configuration: fixture.log.configuration).log
    }

    private func snapshot(_ start: Int64, _ end: Int64, applied: UInt64 = 1000) throws -> LogSnapshot {
        let epochs = try #require(EpochTable([EpochTable.Entry(epoch: 0, startOffset: start)]))
        return LogSnapshot(
            applied: AppliedPosition(index: applied, term: 1), startOffset: start, endOffset: end, epochs: epochs,
            ownerState: ByteBuffer(string: "owner"))
    }

    /// Begins, runs and finishes; nothing is finished if it was not durable.
    private func install(_ snapshot: LogSnapshot, _ stage: PartitionLog, into log: PartitionLog) throws -> InstallResult {
        let result = try log.beginInstall(snapshot, of: stage).run()
        if result.isDurable { log.finishInstall(result, snapshot, of: stage) }
        return result
    }

    @Test func stagedRecordsFollowTheLogsOwn() throws {
        let fixture = try LogFixture()
        let all = try TestBatch.row(from: 0, count: 60)
        try fixture.log.append(Array(all[..<20]))
        let stage = try openStage(fixture)
        try stage.append(Array(all[20...]))
        #expect(try install(try snapshot(0, 60), stage, into: fixture.log).isDurable)
        #expect(try fixture.log.readAll() == all.bytes)
        // Life goes on behind it.
        let more = try TestBatch.row(from: 60, count: 20)
        try fixture.log.append(more)
        try fixture.log.checkpoint(applied: 1020, term: 1)
        try fixture.reopen()
        #expect(try fixture.log.readAll() == (all + more).bytes)
        #expect(try fixture.log.verify() == 80)
        #expect(try fixture.disk.exists(stageDirectory) == false)
    }

    @Test func aSnapshotThatBeginsBeyondTheLogReplacesIt() throws {
        let fixture = try LogFixture()
        try fixture.log.append(try TestBatch.row(from: 0, count: 20))
        try fixture.log.checkpoint(applied: 20)
        let stage = try openStage(fixture)
        let staged = try TestBatch.row(from: 100, count: 30)
        try stage.append(staged)
        #expect(try install(try snapshot(105, 130), stage, into: fixture.log).isDurable)
        #expect(fixture.log.startOffset == 105)
        let opened = try fixture.reopen()
        #expect(opened.applied == AppliedPosition(index: 1000, term: 1))
        #expect(opened.ownerState == ByteBuffer(string: "owner"))
        #expect(fixture.log.startOffset == 105 && fixture.log.endOffset == 130)
        #expect(try fixture.log.readAll() == Array(staged[5...]).bytes)
        #expect(try fixture.segmentNames().allSatisfy { $0 >= 100 })
    }

    /// The staged segments have the same base offsets as the old ones. Power is lost at each disk operation in turn.
    @Test(arguments: 0..<80) func aCrashWhileRecordsAreReplacedLeavesAllOldOrAllNewRecords(change: Int) throws {
        let fixture = try LogFixture(seed: UInt64(change))
        let all = try TestBatch.row(from: 0, count: 40)
        try fixture.log.append(Array(all[..<20]))
        try fixture.log.checkpoint(applied: 20)
        let compacted = all.enumerated().filter { $0.offset % 3 != 1 }.map(\.element)
        let stage = try openStage(fixture)
        stage.beginWithHoles(at: 0)
        try stage.append(compacted)
        var snapshot = try snapshot(0, 40)
        snapshot.replacesRecords = true
        let job = try fixture.log.beginInstall(snapshot, of: stage)
        fixture.disk.stop(afterChanges: change)
        let result = job.run()
        let isInstalled = try fixture.reopen(afterPowerLoss: true).applied.index == 1000
        #expect(isInstalled || !result.isDurable)
        #expect(isInstalled || change < 79, "the last case runs to the end")
        #expect(try fixture.log.readAll() == (isInstalled ? compacted : Array(all[..<20])).bytes)
    }

    @Test func aSnapshotWithoutRecordsIsInstalledWithoutAStage() throws {
        let fixture = try LogFixture()
        let stage = try openStage(fixture)
        #expect(try install(try snapshot(50, 50), stage, into: fixture.log).isDurable)
        try fixture.reopen()
        #expect(fixture.log.startOffset == 50 && fixture.log.endOffset == 50)
        try fixture.log.append(try TestBatch.row(from: 50, count: 3))
        #expect(try fixture.log.readAll() == (try TestBatch.row(from: 50, count: 3)).bytes)
    }

    /// The power goes at every change of the disk in turn.
    @Test(.slow, arguments: 0..<60)
    func aCrashAnywhereLeavesTheOldLogOrTheSnapshot(change: Int) throws {
        for seed in 1...12 as ClosedRange<UInt64> {
            let fixture = try LogFixture(seed: seed)
            let all = try TestBatch.row(from: 0, count: 60)
            try fixture.log.append(Array(all[..<10]))
            try fixture.log.checkpoint(applied: 10)
            try fixture.log.append(Array(all[10..<20]))
            let stage = try openStage(fixture)
            try stage.append(Array(all[20..<40]))
            if seed.isMultiple(of: 2) {
                try stage.checkpoint(applied: 1000, term: 1)
            }
            try stage.append(Array(all[40...]))
            let start: Int64 = seed.isMultiple(of: 3) ? 15 : 0
            let snapshot = try snapshot(start, 60)
            let job = try fixture.log.beginInstall(snapshot, of: stage)
            fixture.disk.stop(afterChanges: change)
            let result = job.run()
            let opened = try fixture.reopen(afterPowerLoss: !seed.isMultiple(of: 5))
            if opened.applied.index == 1000 {
                #expect(fixture.log.startOffset == start && fixture.log.endOffset == 60)
                #expect(try fixture.log.readAll() == Array(all[Int(start)...]).bytes)
            } else {
                #expect(!result.isDurable)
                #expect(opened.applied.index == 10 && fixture.log.endOffset == 10)
                #expect(try fixture.log.readAll() == Array(all[..<10]).bytes)
                // The journal brings what it had, and the snapshot comes again.
                try fixture.log.append(Array(all[10..<20]))
                try PartitionLog.remove(fixture.disk, directory: stageDirectory)
                let again = try openStage(fixture)
                try again.append(Array(all[20...]))
                #expect(try install(snapshot, again, into: fixture.log).isDurable)
                try fixture.reopen()
                #expect(try fixture.log.readAll() == Array(all[Int(start)...]).bytes)
            }
            _ = try fixture.log.verify()
        }
    }

    @Test func aLogThatGotFurtherByItselfKeepsOnlyWholeStagedSegments() throws {
        let fixture = try LogFixture()
        let all = try TestBatch.row(from: 0, count: 60)
        let stage = try openStage(fixture)
        try stage.append(all)
        let second = try #require(try fixture.disk.list(stageDirectory).compactMap { Int64($0.dropLast(4)) }.first { $0 > 0 })
        try fixture.log.append(Array(all[..<Int(second)]))
        #expect(fixture.log.advanceStage(stage))
        #expect(stage.coveredFrom == second)
        try fixture.log.append([all[Int(second)]])
        #expect(!fixture.log.advanceStage(stage))
    }
}
