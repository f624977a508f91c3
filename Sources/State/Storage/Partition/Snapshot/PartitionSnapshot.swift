package import Environment
package import NIOCore
package import RecordLog

/// A partition's state at one entry, without its records. A lagging replica receives it before the records. It is identical on all replicas
/// that have applied the same entries.
package struct PartitionSnapshot: Hashable, Sendable {
    var startOffset: Int64
    package internal(set) var endOffset: Int64
    var epochs: EpochTable
    package internal(set) var image: PartitionImage

    private static let formatVersion: Int16 = 1

    package init(startOffset: Int64, endOffset: Int64, epochs: EpochTable, image: PartitionImage) {
        self.startOffset = startOffset
        self.endOffset = endOffset
        self.epochs = epochs
        self.image = image
    }

    /// The first offset that can be read, locally or from the archive.
    var logStart: Int64 { image.features.archivedOffsets?.lowerBound ?? startOffset }

    /// Layout, with sizes in bytes: version (2), start (8), end (8), epoch count (4), each epoch (4) and its start (8), then the image.
    /// - Parameter level: the cluster's feature level.
    package func encoded(at level: FeatureLevel) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeInteger(Self.formatVersion)
        buffer.writeInteger(startOffset)
        buffer.writeInteger(endOffset)
        buffer.writeInteger(UInt32(epochs.entries.count))
        for entry in epochs.entries {
            buffer.writeInteger(entry.epoch)
            buffer.writeInteger(entry.startOffset)
        }
        buffer.writeImmutableBuffer(image.encoded(at: level))
        return buffer
    }

    /// nil if the bytes are invalid, or of another version.
    package init?(decoding bytes: ByteBuffer, sections: [any FeatureSection.Type]) {
        var bytes = bytes
        guard bytes.readInteger(as: Int16.self) == Self.formatVersion,
            let (start, end) = bytes.readMultipleIntegers(as: (Int64, Int64).self), start >= 0, start <= end,
            let count = bytes.readInteger(as: UInt32.self), Int(count) * 12 <= bytes.readableBytes
        else { return nil }
        var entries: [EpochTable.Entry] = []
        for _ in 0..<count {
            guard let (epoch, offset) = bytes.readMultipleIntegers(as: (Int32, Int64).self) else { return nil }
            entries.append(EpochTable.Entry(epoch: epoch, startOffset: offset))
        }
        guard let epochs = EpochTable(entries), let image = PartitionImage(decoding: bytes, sections: sections) else { return nil }
        self.init(startOffset: start, endOffset: end, epochs: epochs, image: image)
    }
}
