import Environment
import KafkaProtocol

/// Recognises a reset that a tool sends in several commits, so that it becomes one history entry and can be undone as a whole.
///
/// A commit continues the group's last reset if it follows soon on the same connection, and names none of that reset's partitions.
struct PiecewiseResets {
    private struct Reset {
        var entry: UInt32
        var connection: ConnectionID
        var lastAt: Instant
        var partitions: Set<GroupPartition> = []
    }

    private static let pauseMax: Duration = .seconds(10)
    /// At this many partitions in all, the resets are forgotten, and their next commits begin new entries.
    private static let partitionsMax = 10_000

    /// By group.
    private var resets: [Name: Reset] = [:]
    private var partitionCount = 0

    /// The id of the entry that the commit continues; nil if there is none.
    func entry(continuedBy changes: [GroupRecord.OffsetChange], of group: String, on connection: ConnectionID, at now: Instant) -> UInt32? {
        guard let reset = resets[Name(group)], reset.connection == connection, now - reset.lastAt <= Self.pauseMax,
            !changes.contains(where: { reset.partitions.contains($0.partition) })
        else { return nil }
        return reset.entry
    }

    mutating func note(_ partitions: [GroupPartition], in entry: UInt32, of group: String, on connection: ConnectionID, at now: Instant) {
        var reset = resets.removeValue(forKey: Name(group)) ?? Reset(entry: entry, connection: connection, lastAt: now)
        partitionCount -= reset.partitions.count
        if reset.entry != entry { reset.partitions = [] }
        reset.entry = entry
        reset.connection = connection
        reset.lastAt = now
        reset.partitions.formUnion(partitions)
        guard reset.partitions.count <= Self.partitionsMax else { return }
        if partitionCount + reset.partitions.count > Self.partitionsMax { self = PiecewiseResets() }
        partitionCount += reset.partitions.count
        resets[Name(group)] = reset
    }

    mutating func forgetFinished(at now: Instant) {
        resets = resets.filter { now - $0.value.lastAt <= Self.pauseMax }
        partitionCount = resets.values.reduce(0) { $0 + $1.partitions.count }
    }
}
