import Environment
import NIOCore
import SimulatedDisk
import Testing

@testable import RecordLog

@Suite struct CheckpointPageTests {
    /// A checkpointed log in which each offset is a segment, and is also its timestamp.
    private func fixture(segments: Int64, pageEntries: Int = 4) throws -> LogFixture {
        var configuration = LogConfiguration.small(segmentBytes: 1)
        configuration.limits.checkpointPageEntries = pageEntries
        let fixture = try LogFixture(configuration)
        try append(segments, to: fixture)
        try #require(try checkpoint(fixture).failure == nil)
        return fixture
    }

    private func append(_ count: Int64, to fixture: LogFixture) throws {
        for offset in fixture.log.endOffset..<fixture.log.endOffset + count {
            try fixture.log.append([TestBatch(at: offset, timestamps: [offset], index: UInt64(offset + 1)).log])
        }
    }

    @discardableResult
    private func checkpoint(_ fixture: LogFixture, usesPages: Bool = true, owner: CheckpointBytes = CheckpointBytes()) throws
        -> CheckpointResult
    {
        let applied = AppliedPosition(index: UInt64(fixture.log.endOffset), term: 0)
        let result = try fixture.log.beginCheckpoint(applied: applied, usesPages: usesPages) { owner }.run()
        fixture.log.finishCheckpoint(result)
        var audit = InvariantAudit()
        LogInvariants.check(fixture.log, &audit)
        #expect(audit.violations.isEmpty)
        return result
    }

    private func pages(of fixture: LogFixture) throws -> [String] {
        try fixture.disk.list(LogFixture.directory).filter { $0.hasSuffix(".page") }.sorted()
    }

    /// The bytes that checkpoints write while the log grows and expires, and the most segments that one looks at.
    private func cost(segments: Int64) throws -> (bytes: Int64, segments: Int) {
        let fixture = try fixture(segments: segments, pageEntries: 8)
        try fixture.reopen()
        var cost = (bytes: Int64(0), segments: 0)
        for _ in 0..<32 {
            try append(1, to: fixture)
            fixture.log.advanceLogStart(to: fixture.log.startOffset + 1)
            let before = fixture.disk.statistics.bytesWritten
            cost.segments = max(cost.segments, try checkpoint(fixture).sizes.count)
            cost.bytes += fixture.disk.statistics.bytesWritten - before
        }
        return cost
    }

    @Test func aSearchByTimeTakesAFewSegmentsAtATimeAndMissesNone() throws {
        let log = try fixture(segments: 30).log
        for timestamp: Int64 in 0...30 {
            var searched: [Int64] = []
            var offset: Int64? = .min
            while let from = offset {
                let part = log.searchByTime(atOrAfter: timestamp, from: from)
                #expect(part.search.segments.count <= 4)
                searched += part.search.segments.map(\.baseOffset)
                offset = part.next
            }
            #expect(searched == Array(timestamp..<30))
        }
    }

    @Test func aCheckpointOfTenTimesTheSegmentsCostsAtMostHalfMore() throws {
        let small = try cost(segments: 200)
        let large = try cost(segments: 2000)
        #expect(large.bytes * 2 <= small.bytes * 3 && large.segments * 2 <= small.segments * 3, "\(small), \(large)")
    }

    @Test(arguments: [Int64(0), 1, 3, 4, 5, 17, 28, 29, 30]) func retentionDeletesTheSameWithPages(expired: Int64) throws {
        let log = try fixture(segments: 30).log
        let expected = expired > 0 ? expired : nil
        #expect(log.retentionCandidate(at: WallTime(milliseconds: expired + 5), .init(time: .milliseconds(5), bytes: nil)) == expected)
        let kept = log.byteCount / 30 * (30 - expired)
        #expect(log.retentionCandidate(at: WallTime(milliseconds: 0), .init(time: nil, bytes: kept)) == expected)
        var bounded = PartitionLog.Retention(time: nil, bytes: 0)
        bounded.endMax = expired
        #expect(log.retentionCandidate(at: WallTime(milliseconds: 0), bounded) == expected)
    }

    @Test func aMassExpiryOpensOnlyThePageWhereItEnds() throws {
        let log = try LogFixture().log
        var opened: [Int64] = []
        let pages = (1...Int64(1000)).map { end in
            PartitionLog.Retention.Span(endOffset: 2 * end, size: 2, maxTimestamp: 2 * end) {
                opened.append(end)
                return [2 * end - 1, 2 * end].map { .init(endOffset: $0, size: 1, maxTimestamp: $0) }
            }
        }
        var retention = PartitionLog.Retention(time: .milliseconds(0), bytes: nil)
        #expect(log.retentionCandidate(at: WallTime(milliseconds: 1800), retention, after: pages, of: 2000) == 1799 && opened == [900])
        // The newest timestamp of the last expired page is right, but the one before it may not be.
        retention.corrections.add(.init(first: 1797, last: 1797, lag: 100))
        #expect(log.retentionCandidate(at: WallTime(milliseconds: 1798), retention, after: pages, of: 2000) == 1796)
    }

    @Test func theOwnersPagesComeBackInTheirPlace() throws {
        let fixture = try fixture(segments: 1)
        var owner = CheckpointBytes(ByteBuffer(string: "before "))
        for number in 0..<100 { owner.append(CheckpointPage(ByteBuffer(string: "page \(number % 90) "))) }
        owner.rest.writeString("after")
        try checkpoint(fixture, owner: owner)
        #expect(try pages(of: fixture).count > 90)
        #expect(try fixture.reopen().ownerState == owner.joined)
    }

    @Test func belowItsFeatureLevelTheManifestIsOneFileOfTheReleasedFormat() throws {
        let fixture = try fixture(segments: 20)
        try #require(try !pages(of: fixture).isEmpty)
        try checkpoint(fixture, usesPages: false)
        let bytes = try #require(try fixture.disk.contents(fixture.path("manifest"), max: .max))
        #expect(try bytes[5] == 1 && Manifest(decoding: bytes, file: "").segments.count == 20 && pages(of: fixture).isEmpty)
    }

    @Test(arguments: [false, true]) func aCrashAtAnyStepLeavesAManifestWithAllItsPages(losesPower: Bool) throws {
        for changes in 0... {
            let fixture = try fixture(segments: 14)
            try append(5, to: fixture)
            fixture.log.advanceLogStart(to: 6)
            fixture.disk.stop(afterChanges: changes)
            let isComplete = try checkpoint(fixture).failure == nil
            // After a kill, the next process sees a manifest that a power failure can still take back.
            try fixture.reopen(afterPowerLoss: losesPower)
            #expect([0..<14, 6..<19].contains(fixture.log.startOffset..<fixture.log.endOffset))
            #expect(throws: Never.self) { try Manifest.read(from: fixture.disk.snapshot(), directory: LogFixture.directory) }
            try checkpoint(fixture)
            #expect(try pages(of: fixture).count == Manifest.read(from: fixture.disk, directory: LogFixture.directory).pages.count)
            if isComplete { return }
        }
    }

    private func damage(_ path: String, by fault: String, in fixture: LogFixture) throws {
        switch fault {
        case "missing": try fixture.disk.remove(path)
        case "flipped": fixture.disk.damage(path, at: 3, xor: 1)
        default: fixture.disk.failReads(of: 0..<1, in: path)
        }
    }

    /// A log whose only page is evicted.
    private func fixtureWithEvictedPage() throws -> (LogFixture, page: CheckpointPage, owner: CheckpointBytes, path: String) {
        let fixture = try fixture(segments: 1)
        let page = CheckpointPage(ByteBuffer(string: "content"))
        var owner = CheckpointBytes()
        owner.append(page, evictable: 5..<9)
        try checkpoint(fixture, owner: owner)
        try #require(!page.isInMemory)
        return (fixture, page, owner, fixture.path(try #require(try pages(of: fixture).first)))
    }

    @Test(arguments: ["missing", "flipped", "bad block"], ["", ".copy"])
    func eitherFileOfAPageServesUntilACheckpointReplacesTheOther(fault: String, suffix: String) throws {
        let (fixture, page, owner, path) = try fixtureWithEvictedPage()
        try damage(path + suffix, by: fault, in: fixture)
        let opened = try PartitionLog.open(fixture.disk.clone(), directory: LogFixture.directory, configuration: LogConfiguration())
        #expect(try String(buffer: page.read()) == "content" && String(buffer: opened.ownerState) == "content")
        let check = try #require(fixture.log.manifestCheck)
        #expect(throws: RecordLogError.self) { try check() }
        fixture.log.noteManifestLost()
        try checkpoint(fixture, owner: owner)
        try check()
    }

    @Test(arguments: ["missing", "flipped", "bad block"]) func withoutBothFilesOfAPageTheManifestIsLost(fault: String) throws {
        let (fixture, page, owner, path) = try fixtureWithEvictedPage()
        for file in [path, path + ".copy"] { try damage(file, by: fault, in: fixture) }
        #expect(throws: UnreadablePage.self) { try page.read() }
        fixture.log.noteManifestLost()
        #expect(try !checkpoint(fixture, owner: owner).isDurable && !fixture.log.isDamaged)
        let error = #expect(throws: RecordLogError.self) { try fixture.reopen() }
        #expect(error?.isManifestLoss == true)
    }

    @Test func anEvictedPageOutlivesItsFilesAndComesBackWhenItIsNeeded() throws {
        let (fixture, page, owner, _) = try fixtureWithEvictedPage()
        var needed = owner
        needed.keepInMemory([4, 8])
        try checkpoint(fixture, owner: needed)
        #expect(page.isInMemory)
        try checkpoint(fixture, owner: owner)
        #expect(!page.isInMemory)
        try checkpoint(fixture)
        #expect(try pages(of: fixture).isEmpty && String(buffer: page.read()) == "content")
    }

    @Test func aFullDiskThatTakesNoPageStillDeletesSegments() throws {
        let fixture = try fixture(segments: 20)
        fixture.log.manifestReserve = ManifestReserve(JournalLimits())
        try fixture.disk.createDirectory("reserve")
        try fixture.disk.replace("reserve/1", with: [UInt8](repeating: 0, count: 8192))
        fixture.disk.fill(leaving: 0)
        fixture.log.advanceLogStart(to: 6)
        #expect(try checkpoint(fixture).failure == nil && fixture.disk.hasRefused(below: "logs"))
        #expect(try fixture.reopen().log.segmentCount == 14 && fixture.segmentNames().count == 14)
    }
}
