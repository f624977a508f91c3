import Environment
import NIOCore
import SimulatedDisk
import TestTraits
import Testing

@testable import RecordLog

@Suite struct MirroredManifestTests {
    /// A log that delays its writes, with one batch and a checkpoint at index 1.
    private func fixture(seed: UInt64 = 1, usesPages: Bool = true) throws -> LogFixture {
        let fixture = try LogFixture(.small(segmentBytes: 200, tailBytes: 1000), seed: seed)
        DelayedWrites(fixture.log).limit(to: 1000)
        try fixture.log.append(TestBatch.row(from: 0, count: 1))
        try #require(try checkpoint(fixture, at: 1, usesPages: usesPages))
        return fixture
    }

    private func state(_ index: UInt64, bytes: Int = 2000) -> ByteBuffer { ByteBuffer(repeating: UInt8(index), count: bytes) }

    private func checkpoint(_ fixture: LogFixture, at index: UInt64, bytes: Int = 2000, usesPages: Bool = true) throws -> Bool {
        let owner = CheckpointBytes(state(index, bytes: bytes))
        let result = try fixture.log.beginCheckpoint(applied: AppliedPosition(index: index, term: 0), usesPages: usesPages) { owner }.run()
        fixture.log.finishCheckpoint(result)
        return result.isDurable
    }

    private func version(_ fixture: LogFixture) throws -> UInt8? { try fixture.disk.contents(fixture.path("manifest"), max: .max)?[5] }

    @Test func aFurtherCheckpointChangesNoName() throws {
        let fixture = try fixture()
        let before = fixture.disk.statistics.nameChanges
        try #require(try checkpoint(fixture, at: 2))
        #expect(fixture.disk.statistics.nameChanges == before)
        try Manifest.verify(on: fixture.disk, directory: LogFixture.directory)
        #expect(try fixture.reopen().ownerState == state(2))
    }

    @Test func withoutPagesTheManifestHasTheFirstFormat() throws { #expect(try version(fixture(usesPages: false)) == 1) }

    @Test func theManifestMayGrowAndShrink() throws {
        let fixture = try fixture()
        for bytes in [9000, 9000, 100_000, 10, 10] {
            try #require(try checkpoint(fixture, at: 2, bytes: bytes))
            #expect(try version(fixture) == (bytes == 100_000 ? 1 : 4))
            #expect(try Manifest.read(from: fixture.disk, directory: LogFixture.directory).0.ownerState.count == bytes)
        }
    }

    @Test(arguments: [[0], [30], [4096 + 30], [30, 4096 + 30]] as [[Int64]])
    func damageNeverBringsBackAnOlderManifest(positions: [Int64]) throws {
        let fixture = try fixture()
        try #require(try checkpoint(fixture, at: 2))
        for position in positions { fixture.corrupt("manifest", at: position) }
        if positions.count == 1 {
            #expect(try fixture.reopen().applied.index == 2)
        } else {
            #expect(throws: RecordLogError.self) { try fixture.reopen() }
        }
    }

    /// Two checkpoints in a row are interrupted, and the first may add and delete segments.
    @Test(.slow, arguments: [true, false], [true, false]) func crashesLeaveACompleteCheckpoint(losesPower: Bool, deletes: Bool) throws {
        var found: Set<UInt64> = []
        for seed: UInt64 in 0..<400 {
            let fixture = try fixture(seed: seed)
            try fixture.log.append(TestBatch.row(from: 1, count: 4))
            if deletes { fixture.log.advanceLogStart(to: 2) }
            fixture.disk.stop(afterChanges: Int(seed % 20))
            let isDurable = try checkpoint(fixture, at: 2)
            try fixture.reopen(afterPowerLoss: losesPower)
            DelayedWrites(fixture.log).limit(to: 1000)
            fixture.disk.stop(afterChanges: Int(seed / 20 % 5))
            _ = try checkpoint(fixture, at: 3)
            let opened = try fixture.reopen()
            #expect(opened.ownerState == state(opened.applied.index) && opened.applied.index >= (isDurable ? 2 : 1))
            #expect(try fixture.log.verify() > 0)
            found.insert(opened.applied.index)
        }
        #expect(found == [1, 2, 3])
    }
}
