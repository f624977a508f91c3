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
    /// of the leader that sent it; then the generation, if it has one. So objects of the same name have the same records, also in a store that overwrites.
    public func name(of segment: ArchivedSegment) -> String { name(of: segment.name) }

    public func name(of segment: ArchivedName) -> String {
        let offsets = "\(Self.digits(segment.baseOffset, 20))-\(Self.digits(segment.endOffset, 20))"
        let generation = segment.generation > 0 ? "-\(Self.digits(Int64(segment.generation), 10))" : ""
        return "\(prefix)\(offsets)-\(Self.digits(Int64(segment.epoch), 10))\(generation).log"
    }

    /// What the name of an object of this partition says; nil: it is none of ours.
    public func parts(of name: String) -> ArchivedName? {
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

/// What an archived segment's name says of it.
public struct ArchivedName: Hashable, Sendable {
    public var baseOffset: Int64
    public var endOffset: Int64
    public var epoch: Int32
    public var generation: UInt32

    /// Those of a partition's objects that are its history, in order. There can be others: of leaders that were deposed before they could log what they had sent,
    /// of records that were deleted, and those that compaction has replaced.
    public static func history(_ names: [ArchivedName]) -> [ArchivedName] {
        // Logged or not, an object holds committed records, and was made with knowledge of all that was logged before. So of two that overlap the later one
        // counts. They are settled run by run, since most overlap with none.
        var history: [ArchivedName] = []
        var rest = names.sorted { $0.baseOffset < $1.baseOffset }[...]
        // One without a generation was the archive's last when it was sent. What an earlier leader has put behind it is of a history that was given up.
        if let last = names.filter({ $0.generation == 0 }).max(by: { $0.rank < $1.rank }) {
            rest.removeAll { $0.epoch < last.epoch && $0.baseOffset >= last.endOffset }
        }
        while var end = rest.first?.endOffset {
            let run = rest.prefix { name in
                guard name.baseOffset < end else { return false }
                end = max(end, name.endOffset)
                return true
            }
            rest = rest[run.endIndex...]
            for name in latest(of: run) {
                if name.baseOffset != history.last?.endOffset { history = [] }
                history.append(name)
            }
        }
        return history
    }

    /// Those that no later one takes the place of, in order.
    private static func latest(of names: ArraySlice<ArchivedName>) -> [ArchivedName] {
        var kept: [ArchivedName] = []
        for name in names.sorted(by: { $0.rank > $1.rank })
        where !kept.contains(where: { $0.baseOffset < name.endOffset && name.baseOffset < $0.endOffset }) {
            kept.append(name)
        }
        return kept.sorted { $0.baseOffset < $1.baseOffset }
    }

    /// Of two that overlap, the one that was made later has the greater.
    private var rank: (Int32, UInt32, Int64, Int64) { (epoch, generation, endOffset, baseOffset) }
}

/// Successive batches of a partition that are one object of the archive.
public struct ArchivedSegment: Hashable, Sendable {
    /// Of the first batch, or of what compaction has taken before it.
    public var baseOffset: Int64
    /// Behind the last one.
    public var endOffset: Int64
    /// Bytes of the batches.
    public var size: Int64
    /// The largest, in milliseconds since the epoch; -1 for none.
    public var maxTimestamp: Int64
    /// Of the leader that sent it.
    public var epoch: Int32
    /// Of compacted logs, where the same offsets can mean other records each time: its leader counts the objects that it makes. 0 for others.
    public var generation: UInt32

    public init(baseOffset: Int64, endOffset: Int64, size: Int64, maxTimestamp: Int64, epoch: Int32, generation: UInt32 = 0) {
        self.baseOffset = baseOffset
        self.endOffset = endOffset
        self.size = size
        self.maxTimestamp = maxTimestamp
        self.epoch = epoch
        self.generation = generation
    }

    public var name: ArchivedName { ArchivedName(baseOffset: baseOffset, endOffset: endOffset, epoch: epoch, generation: generation) }
}
