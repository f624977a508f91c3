import ArchiveFormat
import Testing

@testable import Storage
@testable import TieredStorage

@Suite struct ObjectLedgerTests {
    private let ledger = ObjectLedger(deletedPerTurn: 4)

    private func object(_ offsets: Range<Int64>, epoch: Int32) -> ArchivedSegment {
        ArchivedSegment(baseOffset: offsets.lowerBound, endOffset: offsets.upperBound, size: 100, maxTimestamp: 0, epoch: epoch)
    }

    @Test func aStrayBecomesObsoleteOnceALoggedObjectCoversIt() throws {
        let (deposed, own, successor) = (object(0..<8, epoch: 1), object(0..<10, epoch: 2), object(0..<12, epoch: 3))
        var archive = PartitionArchive()
        for stray in [deposed, own, successor] { ledger.noteStray(stray.name) }
        try ledger.judgeStrays(by: archive, logStart: 0, leaderEpoch: 2)
        #expect(ledger.takeObsolete().isEmpty && ledger.removals == 0)
        archive.append(own, logStart: 0)
        try ledger.judgeStrays(by: archive, logStart: 0, leaderEpoch: 2)
        #expect(ledger.takeObsolete() == [deposed.name] && ledger.removals == 1)
        #expect(ledger.takeObsolete().isEmpty)
    }

    @Test func aMassDeletionIsTakenInParts() {
        let segments = (0..<Int64(8)).map { object($0..<$0 + 1, epoch: 1) }
        let objects = segments.map(\.name)
        var archive = PartitionArchive()
        for segment in segments { archive.append(segment, logStart: 0, pageObjects: 3) }
        for end: Int64 in [4, 4, 8] { ledger.noteDeleted(archive.names(upTo: end)) }
        #expect(ledger.takeObsolete().count == 12)
        ledger.advanceBacklog()
        #expect(ledger.takeObsolete() == Array(objects[4...]))
        ledger.advanceBacklog()
        #expect(ledger.takeObsolete().isEmpty)
    }

    @Test func enablingTieredStorageAgainCancelsDeletions() {
        ledger.noteObsolete([object(0..<10, epoch: 1).name])
        ledger.leaveArchive()
        ledger.beginListing()
        ledger.reenterArchive()
        #expect(ledger.takeObsolete().isEmpty && ledger.needsListing && !ledger.hasLeftArchive)
    }
}
