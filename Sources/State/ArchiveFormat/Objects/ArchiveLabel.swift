package import Environment
package import NIOCore
import RecordLog

/// The footer of an archived object, which follows its batches. It has the metadata needed to restore a topic from the archive alone.
///
///     magic "MARC" 4 | version 2 | partition 4 | baseOffset 8 | endOffset 8 | size 8 | maxTimestamp 8 | epoch 4
///     only in version 2: generation 4 | leader epochs of the first and the last batch 4, 4 | has transactions 1
///     topic | topic id | partition count 4 | topic settings: count 2, each name and value
///     CRC-32C of the preceding footer bytes 4 | size of the footer, including this field 4
///
/// Numbers are big-endian. A string is preceded by its length in 4 bytes.
package struct ArchiveLabel: Hashable, Sendable {
    package var place: ArchivePlace
    package var segment: ArchivedSegment
    /// The leader epochs of the first and the last batch.
    package var firstEpoch: Int32
    package var lastEpoch: Int32
    /// Whether any batch is transactional, including transaction markers.
    package var hasTransactions: Bool
    /// The topic's metadata when the object was created.
    package var topic: ArchivedTopic

    private static let magic: UInt32 = 0x4D41_5243
    private static let versions: ClosedRange<UInt16> = 1...2

    init(place: ArchivePlace, segment: ArchivedSegment, firstEpoch: Int32, lastEpoch: Int32, hasTransactions: Bool, topic: ArchivedTopic) {
        self.place = place
        self.segment = segment
        self.firstEpoch = firstEpoch
        self.lastEpoch = lastEpoch
        self.hasTransactions = hasTransactions
        self.topic = topic
    }

    var encoded: [UInt8] {
        var writer = LogByteWriter()
        writer.write(Self.magic)
        writer.write(UInt16(segment.generation > 0 ? 2 : 1))
        writer.write(place.partition)
        writer.write(segment.baseOffset)
        writer.write(segment.endOffset)
        writer.write(segment.size)
        writer.write(segment.maxTimestamp)
        writer.write(segment.epoch)
        if segment.generation > 0 { writer.write(segment.generation) }
        writer.write(firstEpoch)
        writer.write(lastEpoch)
        writer.write(UInt8(hasTransactions ? 1 : 0))
        func write(_ text: String) {
            writer.write(UInt32(text.utf8.count))
            writer.write(Array(text.utf8))
        }
        write(place.topic)
        write(place.topicID)
        writer.write(topic.partitions)
        writer.write(UInt16(topic.configs.count))
        for (name, value) in topic.configs.sorted(by: { $0.key < $1.key }) {
            write(name)
            write(value)
        }
        return writer.finishedWithChecksum()
    }

    /// The size of the first read from the end of an object. It usually covers the whole footer.
    private static let bytesUsual = 4096

    /// Reads the footer of an object from the store. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package static func read(_ name: String, in store: any ObjectStore) throws -> ArchiveLabel {
        try read(name, withBytesBefore: 0, in: store).label
    }

    /// As ``read(_:in:)``, and requests some bytes before the footer too.
    /// - Returns: also the whole object, if the response contained it.
    package static func read(
        _ name: String, withBytesBefore bytes: Int, in store: any ObjectStore
    ) throws -> (label: ArchiveLabel, whole: ByteBuffer?) {
        var end = try store.readEnd(name, bytes: bytes + bytesUsual)
        if let count = byteCount(endOf: end), count > end.readableBytes { end = try store.readEnd(name, bytes: count) }
        let label = try ArchiveLabel(endOf: end)
        return (label, Int64(end.readableBytes - (byteCount(endOf: end) ?? 0)) == label.segment.size ? end : nil)
    }

    /// The footer size that the last four bytes declare, or nil if it is not plausible.
    private static func byteCount(endOf object: ByteBuffer) -> Int? {
        object.getInteger(at: object.writerIndex - 4, as: UInt32.self).map { Int($0) }.flatMap { $0 >= 8 && $0 < 1 << 24 ? $0 : nil }
    }

    /// Decodes the footer of an object.
    /// - Parameter object: the whole object, or a suffix that contains the footer.
    package init(endOf object: ByteBuffer) throws(ArchiveObjectError) {
        guard let length = Self.byteCount(endOf: object), length <= object.readableBytes,
            let bytes = object.getBytes(at: object.writerIndex - length, length: length - 4), var reader = ByteReader(checksummed: bytes),
            reader.read(UInt32.self) == Self.magic, let version = reader.read(UInt16.self)
        else { throw ArchiveObjectError("the object does not end with the footer of an archived segment") }
        guard Self.versions.contains(version) else {
            throw ArchiveObjectError(
                "the object has format version \(version), but this version of Martlet supports only versions up to \(Self.versions.upperBound)"
            )
        }
        guard let label = ArchiveLabel(&reader, version), reader.left == 0 else {
            throw ArchiveObjectError("the object's footer cannot be decoded")
        }
        self = label
    }

    private init?(_ reader: inout ByteReader, _ version: UInt16) {
        func text() -> String? {
            reader.read(UInt32.self).flatMap { reader.readBytes(Int($0)) }.map { String(decoding: $0, as: UTF8.self) }
        }
        guard let partition = reader.read(Int32.self), let base = reader.read(Int64.self), let end = reader.read(Int64.self),
            let size = reader.read(Int64.self), let newest = reader.read(Int64.self), let epoch = reader.read(Int32.self),
            let generation = version >= 2 ? reader.read(UInt32.self) : 0,
            let first = reader.read(Int32.self), let last = reader.read(Int32.self), let flag = reader.read(UInt8.self),
            let topic = text(), let id = text(), let partitions = reader.read(Int32.self), let count = reader.read(UInt16.self)
        else { return nil }
        var configs: [String: String] = [:]
        for _ in 0..<count {
            guard let name = text(), let value = text() else { return nil }
            configs[name] = value
        }
        self.init(
            place: ArchivePlace(topic: topic, topicID: id, partition: partition),
            segment: ArchivedSegment(
                baseOffset: base, endOffset: end, size: size, maxTimestamp: newest, epoch: epoch, generation: generation),
            firstEpoch: first,
            lastEpoch: last, hasTransactions: flag != 0, topic: ArchivedTopic(partitions: partitions, configs: configs))
    }
}

/// The metadata needed to recreate a topic.
package struct ArchivedTopic: Hashable, Sendable {
    package var partitions: Int32
    /// The settings that were set explicitly on the topic.
    package var configs: [String: String]

    package init(partitions: Int32 = 1, configs: [String: String] = [:]) {
        self.partitions = partitions
        self.configs = configs
    }
}
