import AllFeatures
import Environment
import KafkaProtocol
import NIOCore
import Node
import ShareDelivery
import Testing

@testable import Mirror
@testable import Publishing
@testable import ShareGroups
@testable import Storage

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
    }

    @Test func unknownAndInvalidCommandsAreRejected() {
        var invalid = (16...UInt8.max).filter { $0 != 33 }.map { bytes(kind: $0, value: 0) }
        invalid.append(bytes(kind: 33, value: -1))
        invalid.append(bytes(kind: 8, value: 77, payload: ByteBuffer(bytes: [0])))
        for entry in invalid { #expect(PartitionEntry(decoding: entry, sections: sections) == nil) }
    }

    @Test func anUnusedSlotHasTheBytesOfAnEmptySection() {
        var empty = FeatureSections()
        for type in sections { empty[type.slot] = type.init() }
        for level: FeatureLevel in [.first, .archive, .shareGroups, .mirrors, .publishingPositions] {
            var written = ByteBuffer()
            var unused = ByteBuffer()
            empty.encode(into: &written, at: level)
            FeatureSections().encode(into: &unused, at: level)
            #expect(written == unused)
        }
    }

    /// Each bit of `used` stands for a slot.
    @Test(arguments: 1..<8) func anImageNeedsExactlyTheFeaturesThatItUses(used: Int) throws {
        let needed = sections.filter { used & (1 << $0.slot.rawValue) != 0 }
        var image = PartitionImage()
        for type in needed {
            switch type.slot {
            case .publishing: image.features[.publishing] = PublishingProgress(position)
            case .deliveries:
                let creation = DeliveryCommand(group: Name("g"), epoch: 1, action: .create(startOffset: 5))
                image.features.update(DeliverySection.self) { $0.table.replay(creation) }
            case .mirroring: image.features.update(MirrorSection.self) { $0.replace(MirrorProgress(.copying, version: 1)) }
            }
        }
        let level = try #require(image.features.formatLevel)
        image.requireFeatureLevel(level)
        let encoded = image.encoded(at: .first)
        #expect(PartitionImage(decoding: encoded, sections: needed) == image)
        #expect(PartitionImage(decoding: encoded, sections: sections) == image)
        #expect(PartitionImage(decoding: encoded, sections: Array(needed.dropFirst())) == nil)
    }
}
