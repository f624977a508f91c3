/// The location of a partition's objects in the archive.
package struct ArchivePlace: Hashable, Sendable {
    package var topic: String
    /// The topic id in Kafka's text form. A topic that is deleted and recreated gets a new id.
    package var topicID: String
    package var partition: Int32

    package init(topic: String, topicID: String, partition: Int32) {
        self.topic = topic
        self.topicID = topicID
        self.partition = partition
    }

    /// The common prefix of the partition's object names.
    package var prefix: String { "\(Self.prefix(ofTopic: topic, id: topicID))\(partition)/" }

    /// The common prefix of a topic's object names.
    package static func prefix(ofTopic name: String, id: String) -> String { "topics/\(name)/\(id)/" }

    /// For example `topics/orders/p1qBoWVMTOCM44HjcSaqsg/0/00000000000000000042-00000000000000000099-0000000003.log`.
    ///
    /// The numbers are the base offset, the end offset, the uploading leader's epoch and, unless it is 0, the generation. Objects with the
    /// same name therefore have the same records, even in a store that allows overwrites.
    package func name(of segment: ArchivedSegment) -> String { name(of: segment.name) }

    package func name(of segment: ArchivedName) -> String {
        let offsets = "\(Self.digits(segment.baseOffset, 20))-\(Self.digits(segment.endOffset, 20))"
        let generation = segment.generation > 0 ? "-\(Self.digits(Int64(segment.generation), 10))" : ""
        return "\(prefix)\(offsets)-\(Self.digits(Int64(segment.epoch), 10))\(generation).log"
    }

    /// Parses an object name. Nil if it does not name a segment of this partition.
    package func parts(of name: String) -> ArchivedName? {
        guard name.hasPrefix(prefix), name.hasSuffix(".log") else { return nil }
        let parts = name.dropFirst(prefix.count).dropLast(4).split(separator: "-", omittingEmptySubsequences: false)
        guard (3...4).contains(parts.count), let base = Int64(parts[0]), let end = Int64(parts[1]), let epoch = Int32(parts[2]), base >= 0,
            end > base,
            epoch >= 0, let generation = parts.count == 4 ? UInt32(parts[3]) : 0
        else { return nil }
        return ArchivedName(baseOffset: base, endOffset: end, epoch: epoch, generation: generation)
    }

    private static func digits(_ number: Int64, _ count: Int) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, count - text.utf8.count)) + text
    }
}

/// The fields of an archived segment's name.
package struct ArchivedName: Hashable, Sendable {
    package var baseOffset: Int64
    package var endOffset: Int64
    package var epoch: Int32
    package var generation: UInt32

    package init(baseOffset: Int64, endOffset: Int64, epoch: Int32, generation: UInt32) {
        self.baseOffset = baseOffset
        self.endOffset = endOffset
        self.epoch = epoch
        self.generation = generation
    }

}

/// Describes one archived object, which holds consecutive batches of a partition.
package struct ArchivedSegment: Hashable, Sendable {
    /// The base offset of the first batch, or lower if compaction has removed batches before it.
    package var baseOffset: Int64
    /// The offset after the last batch.
    package var endOffset: Int64
    /// The size of the batches in bytes, without the footer.
    package var size: Int64
    /// In milliseconds since the epoch; -1 for none.
    package var maxTimestamp: Int64
    /// The epoch of the leader that uploaded the object.
    package var epoch: Int32
    /// Distinguishes objects of a compacted log, where the same offset range can hold different records over time. The leader increments it
    /// for each object that it creates. 0 if the log is not compacted, unless the object merges smaller ones.
    package var generation: UInt32

    package init(baseOffset: Int64, endOffset: Int64, size: Int64, maxTimestamp: Int64, epoch: Int32, generation: UInt32 = 0) {
        self.baseOffset = baseOffset
        self.endOffset = endOffset
        self.size = size
        self.maxTimestamp = maxTimestamp
        self.epoch = epoch
        self.generation = generation
    }

    package var name: ArchivedName { ArchivedName(baseOffset: baseOffset, endOffset: endOffset, epoch: epoch, generation: generation) }
}
