import Environment
import NIOCore
import RecordLog
import Synchronization
import TestTraits
import Testing

@testable import ArchiveFormat

/// A store that cannot list, and counts what is written.
private final class UnlistedStore: ObjectStore {
    let objects = Mutex<[String: ByteBuffer]>([:])
    let writtenBytes = Mutex(0)
    /// Runs once, before the write that has this number.
    let pause = Mutex<(writes: Int, action: @Sendable () -> Void)?>(nil)

    var names: [String] { objects.withLock { $0.keys.sorted() } }

    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        guard !names.contains(name) else { throw .exists }
        replace(name, content)
    }

    func replace(_ name: String, _ content: ByteBuffer) {
        let action = pause.withLock { pause -> (@Sendable () -> Void)? in
            pause?.writes -= 1
            return pause?.writes == 0 ? pause.take()?.action : nil
        }
        action?()
        objects.withLock { $0[name] = content }
        writtenBytes.withLock { $0 += content.readableBytes }
    }

    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer {
        guard let content = objects.withLock({ $0[name] }) else { throw .notFound }
        return content
    }

    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer { try read(name) }

    func listPage(_ prefix: String, token: String?) -> ObjectListing { ObjectListing(names: []) }

    func remove(_ name: String) { objects.withLock { $0[name] = nil } }
}

@Suite struct ArchiveManifestTests {
    private let store = UnlistedStore()
    private let place = ArchivePlace(topic: "t", topicID: "id", partition: 3)
    private let now = WallTime(milliseconds: 5)

    private func manifest(_ objects: Range<Int64>, leaderEpoch: Int32 = 1) -> PartitionManifest {
        let segments = objects.map { ArchivedSegment(baseOffset: $0 * 10, endOffset: $0 * 10 + 10, size: 100, maxTimestamp: $0, epoch: 1) }
        return PartitionManifest(startOffset: objects.lowerBound * 10, segments: segments, leaderEpoch: leaderEpoch, writtenAt: now)
    }

    /// Writes a manifest, and deletes the pages that it has replaced.
    /// - Returns: the bytes that were written.
    @discardableResult
    private func write(_ manifest: PartitionManifest, sequence: Int64 = 0, pageObjects: Int = 4, ownerEpoch: UInt32 = 1) throws -> Int {
        store.writtenBytes.withLock { $0 = 0 }
        let writer = PartitionManifestWriter(place, ownerEpoch: ownerEpoch, pageObjects: pageObjects)
        for page in try writer.write(manifest, sequence: sequence, to: store).replaced { store.remove(page) }
        return store.writtenBytes.withLock { $0 }
    }

    private func read(ownerEpoch: UInt32 = 1) throws -> PartitionManifest? {
        try PartitionManifest.read(place, ownerEpoch: ownerEpoch, in: store)
    }

    @Test(.slow) func aMillionObjectsAreNotRewrittenWhenOneIsAddedOrDeleted() throws {
        let pageObjects = ArchiveLimits().manifestPageObjects
        var large = manifest(0..<1_000_000)
        let whole = try write(large, pageObjects: pageObjects)
        large.segments += manifest(1_000_000..<1_000_001).segments
        large.segments.removeFirst()
        large.startOffset = 10
        #expect(try write(large, sequence: 1, pageObjects: pageObjects) < whole / 300)
        let isEqual = try read() == large
        #expect(isEqual)
    }

    @Test func aChangeLooksOnlyAtThePagesThatItAffects() throws {
        let writer = PartitionManifestWriter(place, ownerEpoch: 1, pageObjects: 4)
        let written = try writer.write(manifest(0..<1000), sequence: 0, to: store)
        var next = manifest(1..<1001)
        next.segments[500].generation = 1
        let rewritten = next.segments[500].baseOffset..<next.segments[500].endOffset
        let change = try written.change(to: ObjectList(next.segments, pageObjects: 7), of: next, rewritten: [rewritten])
        #expect((change.layout.parts.flatMap { $0.before } + change.layout.rest).count == 3 + 4 + 1)
        #expect(try writer.write(change, sequence: 1, to: store)?.replaced.count == 2 && read() == next)
        // The store no longer has what the change is based on.
        #expect(try writer.write(change, sequence: 2, to: store) == nil)
    }

    @Test func aStoredManifestIsAheadIfItHasAChangeThatThePartitionDoesNot() throws {
        var stored = manifest(2..<12)
        stored.segments[1].generation = 2
        try write(stored, sequence: 7)
        func isAhead(rank: Int64 = 2, sequence: Int64 = 9, _ change: (inout PartitionManifest) -> Void = { _ in }) throws -> Bool {
            var own = stored
            change(&own)
            return try PartitionManifestWriter(place, ownerEpoch: 1, pageObjects: 4).read(from: store)
                .isAhead(of: own, stamp: .init(rank: rank, sequence: sequence), logEnd: own.endOffset, epochs: EpochTable(), in: store)
        }
        func merge(_ own: inout PartitionManifest) {
            own.segments.removeSubrange(3...5)
            (own.segments[2].endOffset, own.segments[2].generation) = (80, 3)
        }
        let known = [
            try isAhead(), try isAhead(merge), try isAhead { $0.segments += manifest(12..<14).segments },
            try isAhead { $0 = manifest(5..<12) },
            try isAhead { $0.segments[1].generation = 3 },
        ]
        let unknown = [
            try isAhead(rank: 0), try isAhead(sequence: 6), try isAhead { $0.segments.removeLast() }, try isAhead { $0.segments = [] },
            try isAhead { $0.segments[1].generation = 1 }, try isAhead { $0.segments[5].epoch = 2 },
            try isAhead { ($0.startOffset, $0.segments) = (10, manifest(1..<2).segments + stored.segments) },
        ]
        #expect(!known.contains(true) && !unknown.contains(false), "\(known) \(unknown)")
    }

    /// With 8 objects, all are in pages.
    @Test(arguments: [7, 8])
    func aStoredManifestIsAheadOfAPartitionThatBeganAgain(objects: Int64) throws {
        let stored = manifest(0..<objects)
        try write(stored, sequence: 7)
        var own = stored
        own.segments = []
        func isAhead(laterEpochFrom start: Int64) throws -> Bool {
            var epochs = EpochTable()
            epochs.begin(50, at: start)
            return try PartitionManifestWriter(place, ownerEpoch: 1, pageObjects: 4).read(from: store)
                .isAhead(of: own, stamp: .init(rank: 50, sequence: 50), logEnd: 1000, epochs: epochs, in: store)
        }
        #expect(try isAhead(laterEpochFrom: 0))
        #expect(try !isAhead(laterEpochFrom: stored.endOffset))
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func itFollowsUploadsRetentionAndMergesAndLeavesNoPageBehind(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var current = manifest(0..<0)
        let writer = PartitionManifestWriter(place, ownerEpoch: 1, pageObjects: 4)
        var outcome = try writer.write(current, sequence: 0, to: store)
        for step in 1...60 {
            var rewritten: [Range<Int64>] = []
            let (count, end) = (current.segments.count, current.endOffset / 10)
            switch Int.random(in: 0..<4, using: &random) {
            case 0 where count > 0:
                let gone = Int.random(in: 1...count, using: &random)
                current.startOffset = current.segments[gone - 1].endOffset
                current.segments.removeFirst(gone)
            case 1 where count > 1:
                let first = Int.random(in: 0..<count - 1, using: &random)
                let last = Int.random(in: first..<count, using: &random)
                var merged = current.segments[first]
                (merged.endOffset, merged.generation) = (current.segments[last].endOffset, UInt32(step))
                current.segments.replaceSubrange(first...last, with: [merged])
                rewritten = [merged.baseOffset..<merged.endOffset]
            default: current.segments += manifest(end..<end + Int64.random(in: 1...9, using: &random)).segments
            }
            if random.chance(0.3) {
                outcome = try writer.write(current, sequence: Int64(step), to: store)
            } else {
                let change = try outcome.change(to: ObjectList(current.segments, pageObjects: 3), of: current, rewritten: rewritten)
                outcome = try #require(try writer.write(change, sequence: Int64(step), to: store))
            }
            #expect(outcome.files.allSatisfy(outcome.uses) && !outcome.replaced.contains(where: outcome.uses))
            for page in outcome.replaced { store.remove(page) }
            try #require(try read() == current)
        }
        #expect(store.names == outcome.files.sorted())
    }

    @Test func anUnchangedManifestIsNotWrittenAgainByANewLeader() throws {
        try write(manifest(0..<9))
        #expect(try write(manifest(0..<9, leaderEpoch: 2)) == 0)
    }

    /// The deposed leader has read the manifest, and one of its two writes arrives after its successor's.
    @Test(arguments: [1, 2])
    func aDeposedLeadersLateWriteDoesNotBringDeletedObjectsBack(lateWrite: Int) throws {
        try write(manifest(0..<2))
        let newer = manifest(2..<3, leaderEpoch: 2)
        store.pause.withLock { $0 = (lateWrite, { #expect(throws: Never.self) { try write(newer) } }) }
        _ = Result { try write(manifest(0..<3), sequence: 1) }
        #expect(try read() == newer)
        #expect(throws: ArchiveObjectError.self) { try write(manifest(0..<3), sequence: 2) }
    }

    @Test func oneCopyOfTheHeadSufficesAndALostPageIsAnError() throws {
        let written = manifest(0..<9)
        try write(written)
        let copies = ManifestCopies.names(of: PartitionManifest.name(of: place, ownerEpoch: 1))
        store.replace(copies[0], ByteBuffer(string: "<html>"))
        #expect(try read() == written)
        store.remove(copies[1])
        #expect(throws: ArchiveObjectError.self) { try read() }
        try write(written)
        store.remove(try #require(store.names.first { $0.hasSuffix(".page") }))
        #expect(throws: ArchiveObjectError.self) { try read() }
    }

    @Test func aFormerOwnerCannotChangeItsSuccessorsManifest() throws {
        try write(manifest(0..<5))
        #expect(try read(ownerEpoch: 2) == manifest(0..<5))
        try write(manifest(0..<7), ownerEpoch: 2)
        try write(manifest(4..<6, leaderEpoch: 99))
        #expect(try read(ownerEpoch: 2) == manifest(0..<7))
    }

    @Test func onlyOneOfTwoClustersGetsAnEpochAndTheArchiveKeepsItsID() throws {
        #expect(try ArchiveOwner.read(in: store) == nil)
        let first = try ArchiveOwner.take(from: nil, for: "a", newArchiveID: "x", at: now, in: store)
        #expect(throws: ArchiveObjectError.self) { try ArchiveOwner.take(from: nil, for: "b", newArchiveID: "y", at: now, in: store) }
        let second = try ArchiveOwner.take(from: first, for: "b", newArchiveID: "y", at: now, in: store)
        #expect(second.epoch == 2 && second.archiveID == "x" && second.clusterID == "b")
        #expect(try ArchiveOwner.take(from: second, for: "b", newArchiveID: "z", at: now, in: store) == second)
        store.remove(ArchiveOwner.latestName)
        #expect(try ArchiveOwner.read(in: store) == second)
    }

    @Test func aNewerFormatIsNotTakenForDamage() {
        var writer = LogByteWriter()
        writer.write(Array("MMAN".utf8) + [0, 2])
        let content = ByteBuffer(bytes: writer.finishedWithChecksum())
        #expect(throws: ArchiveObjectError.self) { try ManifestFile.decode(content, as: .partition) }
    }

    @Test func theChecksumFindsEveryChangedByteAndNoBodyTrapsADecoder() throws {
        try write(manifest(0..<9))
        try ArchiveOwner.take(from: nil, for: "a", newArchiveID: "x", at: now, in: store)
        var random = SeededRandom(seed: 1)
        for name in store.names {
            let content = try store.read(name)
            let kind: ManifestFile.Kind = name.hasSuffix(".page") ? .page : name.contains("owner") ? .owner : .partition
            let body = try #require(try ManifestFile.decode(content, as: kind).file?.body)
            for _ in 0..<200 {
                func changed(_ buffer: ByteBuffer) -> ByteBuffer {
                    var bytes = Array(buffer.readableBytesView)
                    bytes[Int.random(in: bytes.indices, using: &random)] ^= UInt8.random(in: 1...255, using: &random)
                    return ByteBuffer(bytes: random.chance(0.3) ? bytes.prefix(Int.random(in: bytes.indices, using: &random)) : bytes[...])
                }
                #expect(try ManifestFile.decode(changed(content), as: kind) == .damaged)
                let bytes = changed(body)
                if let head = ManifestHead(decoding: bytes) { #expect(head.encoded == bytes) }
                if let page = ManifestPage.decode(bytes) { #expect(ManifestPage.encode(page[...]) == bytes) }
                if let owner = ArchiveOwner(decoding: bytes) { #expect(owner.epoch > 0) }
            }
        }
    }
}
