import CChecksums
package import Environment
import NIOCore

/// What the archive holds of one partition, as its leader last wrote it. Every object that it names exists.
///
/// It is stored as a head with the newest objects, and immutable pages with the older ones. A change rewrites the head, and only the pages
/// that it affects. Each owner of the archive has files of its own, so a former owner cannot overwrite them.
package struct PartitionManifest: Hashable, Sendable {
    /// The first offset that can be read. It may be in the middle of the first object.
    package var startOffset: Int64
    /// Sorted by offset, without gaps.
    package var segments: [ArchivedSegment]
    /// The epoch of the leader that wrote the manifest.
    package var leaderEpoch: Int32
    package var writtenAt: WallTime

    package init(startOffset: Int64, segments: [ArchivedSegment], leaderEpoch: Int32, writtenAt: WallTime) {
        self.startOffset = startOffset
        self.segments = segments
        self.leaderEpoch = leaderEpoch
        self.writtenAt = writtenAt
    }

    /// The offset after the last archived record. Without objects, the offset at which the partition continues.
    package var endOffset: Int64 { segments.last?.endOffset ?? startOffset }

    /// No leader that wrote the manifest, or one of its objects, had a higher epoch.
    package var highestEpoch: Int32 { segments.reduce(leaderEpoch) { max($0, $1.epoch) } }

    /// The common prefix of a topic's manifest files. It lacks the topic's name, because some stores treat some names specially.
    package static func prefix(ofTopicID id: String) -> String { "manifest/topics/\(id)/" }

    package static func prefix(of place: ArchivePlace) -> String { "\(prefix(ofTopicID: place.topicID))\(place.partition)/" }

    /// The name of the head's ``ManifestCopies``.
    package static func name(of place: ArchivePlace, ownerEpoch: UInt32) -> String {
        "\(prefix(of: place))\(ManifestFile.digits(ownerEpoch))"
    }

    /// How often a reader starts again because the leader has replaced a page in the meantime.
    private static let attemptsMax = 5

    /// Reads the manifest that the given owner wrote, or else the latest owner before it. Blocks. Uses no listing.
    /// - Returns: nil if there is none: the partition is new, or only Martlet 0.2.0 has archived it, or both copies are lost.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package static func read(_ place: ArchivePlace, ownerEpoch: UInt32, in store: any ObjectStore) throws -> PartitionManifest? {
        for epoch in stride(from: ownerEpoch, to: 0, by: -1) {
            if let manifest = try read(name(of: place, ownerEpoch: epoch), in: store) { return manifest }
        }
        // The owner may have written its first manifest and deleted its predecessor's between the requests above.
        return ownerEpoch > 1 ? try read(name(of: place, ownerEpoch: ownerEpoch), in: store) : nil
    }

    private static func read(_ name: String, in store: any ObjectStore) throws -> PartitionManifest? {
        var lost = ""
        attempts: for _ in 0..<attemptsMax {
            guard let file = try ManifestCopies(name, as: .partition, in: store).intact() else { return nil }
            guard let head = ManifestHead(decoding: file.body) else { throw ArchiveObjectError("\(name) cannot be decoded") }
            var segments: [ArchivedSegment] = []
            for page in head.pages {
                guard let content = try page.read(under: name, in: store) else {
                    lost = page.name(under: name)
                    continue attempts
                }
                segments += content
            }
            segments += head.tail
            guard zip(segments, segments.dropFirst()).allSatisfy({ $0.endOffset == $1.baseOffset }) else {
                throw ArchiveObjectError("\(name) names objects that do not follow each other")
            }
            return PartitionManifest(
                startOffset: head.startOffset, segments: segments, leaderEpoch: Int32(clamping: file.stamp.rank), writtenAt: head.writtenAt)
        }
        throw ArchiveObjectError("\(lost) is missing or damaged")
    }
}

/// The part of a ``PartitionManifest`` that is overwritten.
///
///     start offset 8 | time 8 | ages 24 | page count 4, each: first offset 8, objects 4, leader epoch 4, CRC-32C of its body 4 | objects
struct ManifestHead: Equatable {
    var startOffset: Int64
    var writtenAt: WallTime
    var ages: ObjectAges
    var pages: [ManifestPage] = []
    /// The objects after the last page.
    var tail: [ArchivedSegment] = []

    var encoded: ByteBuffer {
        var body = ByteBuffer()
        body.writeMultipleIntegers(startOffset, writtenAt.milliseconds)
        ages.encode(into: &body)
        body.writeInteger(UInt32(pages.count))
        for page in pages { body.writeMultipleIntegers(page.baseOffset, UInt32(page.count), page.leaderEpoch, page.checksum) }
        body.writeImmutableBuffer(ManifestPage.encode(tail[...]))
        return body
    }
}

extension ManifestHead {
    init?(decoding body: ByteBuffer) {
        var body = body
        guard let (start, time) = body.readMultipleIntegers(as: (Int64, Int64).self), start >= 0, let ages = ObjectAges(reading: &body),
            let count = body.readInteger(as: UInt32.self)
        else { return nil }
        var pages: [ManifestPage] = []
        for _ in 0..<count {
            guard let (base, objects, epoch, checksum) = body.readMultipleIntegers(as: (Int64, UInt32, Int32, UInt32).self), base >= 0,
                objects > 0, epoch >= 0
            else { return nil }
            pages.append(ManifestPage(baseOffset: base, count: Int(objects), leaderEpoch: epoch, checksum: checksum))
        }
        guard let tail = ManifestPage.decode(body) else { return nil }
        self.init(startOffset: start, writtenAt: WallTime(milliseconds: time), ages: ages, pages: pages, tail: tail)
    }
}

/// Refers to an immutable list of consecutive objects. Each has these fields:
///
///     first offset 8 | end offset 8 | size 8 | largest timestamp 8 | leader epoch 4 | generation 4
struct ManifestPage: Hashable {
    var baseOffset: Int64
    var count: Int
    /// The epoch of the leader that wrote the page.
    var leaderEpoch: Int32
    var checksum: UInt32

    func name(under head: String) -> String {
        "\(head)-\(ManifestFile.digits(leaderEpoch))-\(ManifestFile.digits(baseOffset, 20))-\(ManifestFile.digits(checksum)).page"
    }

    /// Blocks.
    /// - Returns: nil if the page is missing or damaged.
    func read(under head: String, in store: any ObjectStore) throws -> [ArchivedSegment]? {
        guard let body = try ManifestFile.read(name(under: head), as: .page, in: store).file?.body, Self.checksum(of: body) == checksum
        else { return nil }
        return Self.decode(body)
    }

    static func checksum(of body: ByteBuffer) -> UInt32 { body.withUnsafeReadableBytes { martlet_crc32c(0, $0.baseAddress, $0.count) } }

    private static let entryBytes = 40

    static func encode(_ segments: ArraySlice<ArchivedSegment>) -> ByteBuffer {
        var body = ByteBuffer()
        body.reserveCapacity(segments.count * entryBytes)
        for segment in segments {
            body.writeMultipleIntegers(
                segment.baseOffset, segment.endOffset, segment.size, segment.maxTimestamp, segment.epoch, segment.generation)
        }
        return body
    }

    static func decode(_ body: ByteBuffer) -> [ArchivedSegment]? {
        var body = body
        var segments: [ArchivedSegment] = []
        while let (base, end, size, newest, epoch, generation) = body.readMultipleIntegers(
            as: (Int64, Int64, Int64, Int64, Int32, UInt32).self)
        {
            guard base >= 0, end > base, size > 0, epoch >= 0 else { return nil }
            segments.append(
                ArchivedSegment(baseOffset: base, endOffset: end, size: size, maxTimestamp: newest, epoch: epoch, generation: generation))
        }
        return body.readableBytes == 0 ? segments : nil
    }
}
