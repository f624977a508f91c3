/// Where a partition's records stand in the archive.
public struct ArchivePlace: Hashable, Sendable {
    public var topic: String
    /// The topic's id as Kafka writes it. A topic that is deleted and made anew has another one.
    public var topicID: String
    public var partition: Int32

    public init(topic: String, topicID: String, partition: Int32) {
        (self.topic, self.topicID, self.partition) = (topic, topicID, partition)
    }

    /// With what the names of all its objects begin.
    public var prefix: String { "topics/\(topic)/\(topicID)/\(partition)/" }

    /// `topics/orders/p1qBoWVMTOCM44HjcSaqsg/0/00000000000000000042-00000000000000000099-0000000003.log`: the first offset, the one behind the last, and the epoch
    /// of the leader that sent it. So whoever sends an object of the same name sends the same bytes, also to a store that lets him.
    public func name(of segment: ArchivedSegment) -> String { name(of: segment.name) }

    public func name(of segment: ArchivedName) -> String {
        let offsets = "\(Self.digits(segment.baseOffset, 20))-\(Self.digits(segment.endOffset, 20))"
        return "\(prefix)\(offsets)-\(Self.digits(Int64(segment.epoch), 10)).log"
    }

    /// What the name of an object of this partition says; nil: it is none of ours.
    public func parts(of name: String) -> ArchivedName? {
        guard name.hasPrefix(prefix), name.hasSuffix(".log") else { return nil }
        let parts = name.dropFirst(prefix.count).dropLast(4).split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 3, let base = Int64(parts[0]), let end = Int64(parts[1]), let epoch = Int32(parts[2]), base >= 0, end > base,
            epoch >= 0
        else { return nil }
        return ArchivedName(baseOffset: base, endOffset: end, epoch: epoch)
    }

    private static func digits(_ number: Int64, _ count: Int) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, count - text.utf8.count)) + text
    }
}

/// What an archived segment's name says of it.
public struct ArchivedName: Hashable, Sendable {
    public var baseOffset: Int64
    public var endOffset: Int64
    public var epoch: Int32

    /// Those of a partition's objects that are its history, in order. There can be others: of leaders that were deposed before they could log what they had sent,
    /// and of records that were deleted.
    public static func history(_ names: [ArchivedName]) -> [ArchivedName] {
        // Logged or not, an object holds committed records, and begins where a logged one ends or where the partition began then. So the way back from
        // the last leader's last one leads over all that is kept. The way forward would not: nothing need follow one that was never logged.
        let byEnd = Dictionary(names.map { ($0.endOffset, $0) }) { ($0.epoch, $0.baseOffset) > ($1.epoch, $1.baseOffset) ? $0 : $1 }
        guard let last = byEnd.values.max(by: { ($0.epoch, $0.endOffset) < ($1.epoch, $1.endOffset) }) else { return [] }
        return sequence(first: last) { byEnd[$0.baseOffset] }.reversed()
    }
}

/// Successive batches of a partition that are one object of the archive.
public struct ArchivedSegment: Hashable, Sendable {
    /// Of the first batch.
    public var baseOffset: Int64
    /// Behind the last one.
    public var endOffset: Int64
    /// Bytes of the batches.
    public var size: Int64
    /// The largest, in milliseconds since the epoch; -1 for none.
    public var maxTimestamp: Int64
    /// Of the leader that sent it.
    public var epoch: Int32

    public init(baseOffset: Int64, endOffset: Int64, size: Int64, maxTimestamp: Int64, epoch: Int32) {
        self.baseOffset = baseOffset
        self.endOffset = endOffset
        self.size = size
        self.maxTimestamp = maxTimestamp
        self.epoch = epoch
    }

    public var name: ArchivedName { ArchivedName(baseOffset: baseOffset, endOffset: endOffset, epoch: epoch) }
}
