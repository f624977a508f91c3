import Coordination
import Environment

// The encoding of committed offsets. Consecutive partitions of a topic share one copy of its name. Timestamps are written as deltas from
// the record's time, and are usually zero.

extension PackedWriter {
    mutating func offsets(_ changes: [GroupRecord.OffsetChange], at time: WallTime) {
        signed(time.milliseconds)
        var start = 0
        count(runs(changes.count) { changes[$0].partition.topic })
        while start < changes.count {
            let end = runEnd(start, changes.count) { changes[$0].partition.topic }
            text(changes[start].partition.topic)
            count(end - start)
            for change in changes[start..<end] { offset(change.offset, of: change.partition.partition, near: time) }
            start = end
        }
    }

    mutating func partitions(_ partitions: [GroupPartition]) {
        var start = 0
        count(runs(partitions.count) { partitions[$0].topic })
        while start < partitions.count {
            let end = runEnd(start, partitions.count) { partitions[$0].topic }
            text(partitions[start].topic)
            count(end - start)
            for partition in partitions[start..<end] { signed(Int64(partition.partition)) }
            start = end
        }
    }

    mutating func offset(_ offset: CommittedOffset, of partition: Int32, near time: WallTime) {
        signed(Int64(partition))
        signed(offset.offset)
        signed(Int64(offset.leaderEpoch))
        text(offset.metadata)
        // Wrapping arithmetic lets any two timestamps round-trip without overflow.
        signed(offset.committedAt.milliseconds &- time.milliseconds)
        optionalNumber(offset.expiresAt.map { $0.milliseconds &- time.milliseconds })
    }

    mutating func origin(_ origin: OffsetOrigin) {
        uuid(origin.topicID)
        unsigned(origin.metadataVersion)
    }

    /// The number of runs of consecutive equal topics.
    private func runs(_ count: Int, _ topic: (Int) -> String) -> Int {
        var runs = 0
        var start = 0
        while start < count {
            start = runEnd(start, count, topic)
            runs += 1
        }
        return runs
    }

    private func runEnd(_ start: Int, _ count: Int, _ topic: (Int) -> String) -> Int {
        var end = start + 1
        while end < count, topic(end) == topic(start) { end += 1 }
        return end
    }
}

extension PackedReader {
    mutating func offsets() throws(EntryCodingError) -> ([GroupRecord.OffsetChange], WallTime) {
        let time = WallTime(milliseconds: try signed())
        var changes: [GroupRecord.OffsetChange] = []
        for _ in 0..<(try count(elementBytes: 2)) {
            let topic = try commonText()
            let partitions = try count(elementBytes: 6)
            for _ in 0..<partitions {
                let (offset, partition) = try offset(near: time)
                changes.append(GroupRecord.OffsetChange(GroupPartition(topic: topic, partition: partition), offset))
            }
        }
        return (changes, time)
    }

    mutating func partitions() throws(EntryCodingError) -> [GroupPartition] {
        var partitions: [GroupPartition] = []
        for _ in 0..<(try count(elementBytes: 2)) {
            let topic = try commonText()
            for _ in 0..<(try count()) { partitions.append(GroupPartition(topic: topic, partition: try int32())) }
        }
        return partitions
    }

    mutating func origin() throws(EntryCodingError) -> OffsetOrigin { OffsetOrigin(topicID: try uuid(), metadataVersion: try unsigned()) }

    mutating func offset(near time: WallTime) throws(EntryCodingError) -> (CommittedOffset, partition: Int32) {
        let partition = try int32()
        let offset = try signed()
        let leaderEpoch = try int32()
        let metadata = try text()
        let committedAt = WallTime(milliseconds: try signed() &+ time.milliseconds)
        let expiresAt = try optionalNumber().map { WallTime(milliseconds: $0 &+ time.milliseconds) }
        return (
            CommittedOffset(offset: offset, leaderEpoch: leaderEpoch, metadata: metadata, committedAt: committedAt, expiresAt: expiresAt),
            partition
        )
    }
}
