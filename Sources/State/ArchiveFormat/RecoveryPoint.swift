package import Environment
package import NIOCore
import RecordLog

/// A state of a cluster from which applications can continue, and whose records are all in the archive.
///
/// No transaction was committed in only some of its participants, and the offsets were read before the partitions' ends. No group is
/// therefore past a record, or past a record that it produced, that the point lacks.
///
///     magic "MRPT" 4 | version 2 | time 8 | cluster id
///     topics: count 4, each name | id | ends: count 4, each 8
///     other topics: count 4, each id
///     offsets: count 4, each group | topic | count 4, each partition 4 | offset 8 | metadata
///     group shards: count 4, each 8
///     from version 2 on, which a point with share groups has: for each entry of the offsets, whether it is of a share group 1
///     only in version 3, which a point with delivery state has: for each partition of each entry, length 4 | delivery state
///     CRC-32C of the preceding bytes 4
///
/// Numbers are big-endian. A string is preceded by its length in 4 bytes.
package struct RecoveryPoint: Equatable, Sendable {
    package struct Topic: Equatable, Sendable {
        package var name: String
        /// See ``ArchivePlace/topicID``.
        package var id: String
        /// Each partition's high watermark.
        package var ends: [Int64]

        package init(name: String, id: String, ends: [Int64]) {
            self.name = name
            self.id = id
            self.ends = ends
        }
    }

    /// What one group has committed for one topic. For one of the other topics, it has no offsets, and says only that the group reads it.
    package struct GroupOffsets: Equatable, Sendable {
        package var group: String
        package var topic: String
        package var offsets: [Offset]
        /// Whether these are the start offsets of a share group.
        package var isShareGroup = false

        package init(group: String, topic: String, offsets: [Offset]) {
            self.group = group
            self.topic = topic
            self.offsets = offsets
        }

        package var withoutOffsets: Self {
            var entry = self
            entry.offsets = []
            return entry
        }
    }

    package struct Offset: Equatable, Sendable {
        package var partition: Int32
        package var offset: Int64
        package var metadata: String
        /// For a share group: ShareDelivery's `SavedDeliveries`. Empty if the start offset says everything.
        package var deliveryState = ByteBuffer()

        package init(partition: Int32, offset: Int64, metadata: String) {
            self.partition = partition
            self.offset = offset
            self.metadata = metadata
        }
    }

    /// In milliseconds since the epoch, by the controller's clock. It is only shown to people.
    package var takenAt: Int64 = 0
    package var clusterID = ""
    package var topics: [Topic] = []
    /// The ids of the topics that existed, but did not upload their records. A topic in neither list was created later.
    package var otherTopics: [String] = []
    package var offsets: [GroupOffsets] = []
    /// The shards of the group coordinator that the offsets came from. A reader finds their ``OffsetFileIndex`` without a listing.
    package var groupShards: [UInt64] = []

    private static let magic: UInt32 = 0x4D52_5054
    private static let version: UInt16 = 1
    private static let versionWithShareGroups: UInt16 = 2
    private static let versionWithDeliveries: UInt16 = 3

    package init(offsets: [GroupOffsets] = []) { self.offsets = offsets }

    /// Each owner keeps its newest point in one file. An earlier owner's point serves the topics that are not restored yet.
    package static func file(ownerEpoch: UInt32) -> RecordedFile {
        RecordedFile("recovery/\(ManifestFile.digits(ownerEpoch))", as: .recoveryPoint)
    }

    /// Replaces the owner's point. The receipt's note is the cluster's id. Blocks.
    /// - Parameter term: the controller's. The call fails if a later controller has published a point.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func publish(ownerEpoch: UInt32, term: UInt64, at now: WallTime, in store: any ObjectStore) throws {
        try Self.file(ownerEpoch: ownerEpoch).replace(with: encoded, note: clusterID, rank: Int64(clamping: term), at: now, in: store)
    }

    // MARK: - Encoding

    package var encoded: ByteBuffer {
        var writer = LogByteWriter()
        func write(_ text: String) {
            writer.write(UInt32(text.utf8.count))
            writer.write(text.utf8)
        }
        func write<Element>(_ list: [Element], _ each: (Element) -> Void) {
            writer.write(UInt32(list.count))
            for element in list { each(element) }
        }
        writer.write(Self.magic)
        let hasDeliveries = offsets.contains { $0.offsets.contains { $0.deliveryState.readableBytes > 0 } }
        let hasShareGroups = hasDeliveries || offsets.contains(where: \.isShareGroup)
        writer.write(hasDeliveries ? Self.versionWithDeliveries : hasShareGroups ? Self.versionWithShareGroups : Self.version)
        writer.write(takenAt)
        write(clusterID)
        write(topics) { topic in
            write(topic.name)
            write(topic.id)
            write(topic.ends) { writer.write($0) }
        }
        write(otherTopics) { write($0) }
        write(offsets) { committed in
            write(committed.group)
            write(committed.topic)
            write(committed.offsets) { offset in
                writer.write(offset.partition)
                writer.write(offset.offset)
                write(offset.metadata)
            }
        }
        write(groupShards) { writer.write($0) }
        if hasShareGroups { for entry in offsets { writer.write(UInt8(entry.isShareGroup ? 1 : 0)) } }
        for offset in hasDeliveries ? offsets.flatMap(\.offsets) : [] {
            writer.write(UInt32(offset.deliveryState.readableBytes))
            writer.write(Array(offset.deliveryState.readableBytesView))
        }
        let finished = writer
        return ByteBuffer(bytes: finished.finishedWithChecksum())
    }

    package init(decoding bytes: ByteBuffer) throws(ArchiveObjectError) {
        guard var reader = ByteReader(checksummed: Array(bytes.readableBytesView)), reader.read(UInt32.self) == Self.magic,
            let version = reader.read(UInt16.self)
        else { throw ArchiveObjectError("the object is not a recovery point, or its checksum is wrong") }
        guard (Self.version...Self.versionWithDeliveries).contains(version) else {
            throw ArchiveObjectError("the recovery point has format version \(version), which needs a newer version of Martlet")
        }
        guard let takenAt = reader.read(Int64.self), let clusterID = Self.text(&reader), let topics = Self.list(&reader, Self.topic),
            let otherTopics = Self.list(&reader, Self.text), var offsets = Self.list(&reader, Self.groupOffsets),
            let groupShards = Self.list(&reader, { $0.read(UInt64.self) }),
            let kinds = reader.readBytes(version == Self.version ? 0 : offsets.count),
            version < Self.versionWithDeliveries || Self.readDeliveries(into: &offsets, &reader), reader.left == 0
        else { throw ArchiveObjectError("the recovery point cannot be decoded") }
        self.init(offsets: offsets)
        for (index, kind) in kinds.enumerated() { self.offsets[index].isShareGroup = kind != 0 }
        self.takenAt = takenAt
        self.clusterID = clusterID
        self.topics = topics
        self.otherTopics = otherTopics
        self.groupShards = groupShards
    }

    /// - Returns: false if bytes are missing.
    private static func readDeliveries(into entries: inout [GroupOffsets], _ reader: inout ByteReader) -> Bool {
        for entry in entries.indices {
            for index in entries[entry].offsets.indices {
                guard let count = reader.read(UInt32.self), let bytes = reader.readBytes(Int(count)) else { return false }
                entries[entry].offsets[index].deliveryState = ByteBuffer(bytes: bytes)
            }
        }
        return true
    }

    private static func text(_ reader: inout ByteReader) -> String? {
        guard let count = reader.read(UInt32.self), let bytes = reader.readBytes(Int(count)) else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func list<Element>(_ reader: inout ByteReader, _ each: (inout ByteReader) -> Element?) -> [Element]? {
        guard let count = reader.read(UInt32.self) else { return nil }
        var list: [Element] = []
        for _ in 0..<count {
            guard let element = each(&reader) else { return nil }
            list.append(element)
        }
        return list
    }

    private static func topic(_ reader: inout ByteReader) -> Topic? {
        guard let name = text(&reader), let id = text(&reader), let ends = list(&reader, { $0.read(Int64.self) }),
            ends.allSatisfy({ $0 >= 0 })
        else { return nil }
        return Topic(name: name, id: id, ends: ends)
    }

    private static func groupOffsets(_ reader: inout ByteReader) -> GroupOffsets? {
        guard let group = text(&reader), let topic = text(&reader), let offsets = list(&reader, offset) else { return nil }
        return GroupOffsets(group: group, topic: topic, offsets: offsets)
    }

    private static func offset(_ reader: inout ByteReader) -> Offset? {
        guard let partition = reader.read(Int32.self), let offset = reader.read(Int64.self),
            let metadata = text(&reader)
        else { return nil }
        return Offset(partition: partition, offset: offset, metadata: metadata)
    }
}
