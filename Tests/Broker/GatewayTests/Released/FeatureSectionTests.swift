import AllFeatures
import ArchiveFormat
import Environment
import KafkaProtocol
import NIOCore
import Node
import RecordLog
import ShareDelivery
import Testing

@testable import Mirror
@testable import Publishing
@testable import ShareGroups
@testable import Storage
@testable import TieredStorage

/// What the features add to a partition's log and image is a released format.
@Suite struct FeatureSectionTests {
    private let sections = allFeatures.compactMap { $0.partitionSection }
    private let position = PublishingPosition(destination: "a/b", generation: nil, offset: 7, skipped: 2, resetID: 9, layout: 4)

    private func bytes(kind: UInt8, value: Int64, payload: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        var buffer = ByteBuffer(bytes: [kind, 1])
        buffer.writeInteger(value)
        buffer.writeImmutableBuffer(payload)
        return buffer
    }

    private func expect(_ command: some FeatureCommand, isEncodedAs bytes: ByteBuffer) {
        let entry = PartitionEntry.feature(FeatureEntry(command: command))
        #expect(entry.encoded == bytes)
        #expect(PartitionEntry(decoding: bytes, sections: sections) == entry)
        #expect(PartitionEntry(decoding: bytes, sections: []) == nil)
    }

    @Test func eachSlotHasOneFeature() {
        #expect(sections.map { $0.slot.rawValue }.sorted() == SectionSlot.allCases.map(\.rawValue))
    }

    @Test func theCommandsKeepTheirBytes() {
        var payload = ByteBuffer()
        payload.writeMultipleIntegers(Int64.min, Int64(7), Int64(2), Int64(9), Int64(4), UInt16(3))
        payload.writeString("a/b")
        expect(PublishingCommand.move(position), isEncodedAs: bytes(kind: 16, value: 0, payload: payload))
        expect(PublishingCommand.notePublished(to: 77), isEncodedAs: bytes(kind: 8, value: 77))
        expect(ShareRecoveryCommand(startOffset: 7), isEncodedAs: bytes(kind: 33, value: 7))
        expect(ArchivingCommand.advanceLocalStart(77), isEncodedAs: bytes(kind: 6, value: 77))
        expect(ArchivingCommand.restore(payload), isEncodedAs: bytes(kind: 7, value: 0, payload: payload))
        expect(ArchivingCommand.noteArchiveCleaned(upTo: 77), isEncodedAs: bytes(kind: 10, value: 77))
        expect(ArchivingCommand.leaveArchive, isEncodedAs: bytes(kind: 11, value: 0))
    }

    @Test func onlyANewObjectListsAbortedTransactions() {
        let segment = ArchivedSegment(baseOffset: 5, endOffset: 20, size: 70, maxTimestamp: 9, epoch: 2, generation: 3)
        var payload = ByteBuffer()
        payload.writeMultipleIntegers(Int64(5), Int64(20), Int64(70), Int64(9), Int32(2))
        expect(ArchivingCommand.noteArchived(segment), isEncodedAs: bytes(kind: 5, value: 3, payload: payload))
        expect(ArchivingCommand.replaceArchived(segment), isEncodedAs: bytes(kind: 9, value: 3, payload: payload))

        payload.writeMultipleIntegers(Int64(8), Int64(6), Int64(30))
        let aborted = [AbortedSpan(producerID: 8, firstOffset: 6, markerOffset: 30)]
        expect(ArchivingCommand.noteArchived(segment, aborted: aborted), isEncodedAs: bytes(kind: 5, value: 3, payload: payload))
        #expect(PartitionEntry(decoding: bytes(kind: 9, value: 3, payload: payload), sections: sections) == nil)
    }

    @Test func unknownAndInvalidCommandsAreRejected() {
        var invalid = (16...UInt8.max).filter { $0 != 33 }.map { bytes(kind: $0, value: 0) }
        invalid.append(bytes(kind: 33, value: -1))
        invalid.append(bytes(kind: 9, value: 0))
        for kind: UInt8 in [6, 8, 10, 11] { invalid.append(bytes(kind: kind, value: 77, payload: ByteBuffer(bytes: [0]))) }
        for entry in invalid { #expect(PartitionEntry(decoding: entry, sections: sections) == nil) }
    }

    @Test func anUnusedSlotHasTheBytesOfAnEmptySection() {
        var empty = FeatureSections()
        for type in sections { empty[type.slot] = type.init() }
        for level: FeatureLevel in [.first, .archive, .compactedArchive, .shareGroups, .mirrors, .publishingPositions, .checkpointPages] {
            var written = CheckpointBytes()
            var unused = CheckpointBytes()
            empty.encode(into: &written, at: level)
            FeatureSections().encode(into: &unused, at: level)
            #expect(written.joined == unused.joined)
        }
    }

    /// Each bit of `used` stands for a slot.
    @Test(arguments: 1..<16) func anImageNeedsExactlyTheFeaturesThatItUses(used: Int) {
        let needed = sections.filter { used & (1 << $0.slot.rawValue) != 0 }
        var image = PartitionImage()
        for type in needed {
            switch type.slot {
            case .archive: image.update(PartitionArchive.self) { $0.isRestored = true }
            case .publishing: image.features[.publishing] = PublishingProgress(position)
            case .deliveries:
                let creation = DeliveryCommand(group: Name("g"), epoch: 1, action: .create(startOffset: 5))
                image.features.update(DeliverySection.self) { $0.table.replay(creation) }
            case .mirroring: image.features.update(MirrorSection.self) { $0.replace(MirrorProgress(.copying, version: 1)) }
            }
        }
        image.requireFeatureLevel(image.features.formatLevel ?? .archive)
        let encoded = image.encoded(at: .first)
        #expect(PartitionImage(decoding: encoded, sections: needed) == image)
        #expect(PartitionImage(decoding: encoded, sections: sections) == image)
        #expect(PartitionImage(decoding: encoded, sections: Array(needed.dropFirst())) == nil)
    }
}
