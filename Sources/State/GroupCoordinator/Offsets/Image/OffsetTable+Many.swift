// Bulk changes. Inserting or removing offsets one by one would shift the rest of the array each time.

extension OffsetTable {
    /// Up to this many offsets are inserted or removed one by one.
    private static let fewMax = 16

    /// Applies the changes. If a partition occurs more than once, the last change wins.
    mutating func set(_ changes: [GroupRecord.OffsetChange]) {
        var new: [GroupRecord.OffsetChange] = []
        for change in changes where !replace(change) { new.append(change) }
        if new.count <= Self.fewMax {
            for change in new { set(change.partition, change.offset) }
        } else {
            insert(new)
        }
    }

    mutating func remove(_ partitions: [GroupPartition]) {
        guard partitions.count > Self.fewMax else {
            for partition in partitions { remove(partition) }
            return
        }
        for (name, gone) in Dictionary(grouping: partitions, by: \.topic) {
            guard let place = index(of: name) else { continue }
            let gone = Set(gone.map(\.partition))
            topics[place].partitions.removeAll { gone.contains($0.partition) }
        }
        topics.removeAll(where: \.partitions.isEmpty)
    }

    /// - Returns: false if the partition has no offset yet.
    private mutating func replace(_ change: GroupRecord.OffsetChange) -> Bool {
        guard let topic = index(of: change.partition.topic), let place = topics[topic].index(of: change.partition.partition) else {
            return false
        }
        topics[topic].partitions[place].offset = change.offset
        return true
    }

    /// Inserts offsets for partitions that have none yet. They may be in any order, and a partition may occur more than once.
    private mutating func insert(_ new: [GroupRecord.OffsetChange]) {
        let order = new.indices.sorted { one, other in
            let a = new[one].partition
            let b = new[other].partition
            if a.topic != b.topic { return a.topic < b.topic }
            return (a.partition, one) < (b.partition, other)
        }
        var added: [Topic] = []
        for place in order {
            let partition = new[place].partition
            let offset = new[place].offset
            if added.last?.name != partition.topic { added.append(Topic(name: partition.topic, partitions: [])) }
            added[added.count - 1].append(Entry(offset: offset, partition: partition.partition))
        }
        var old = topics[...]
        topics = []
        topics.reserveCapacity(old.count + added.count)
        for topic in added {
            while let first = old.first, first.name < topic.name { topics.append(old.removeFirst()) }
            if old.first?.name == topic.name { topics.append(old.removeFirst().merged(with: topic)) } else { topics.append(topic) }
        }
        topics += old
    }
}

extension OffsetTable.Topic {
    /// Appends an entry that sorts last, or replaces the last entry if it has the same partition.
    fileprivate mutating func append(_ entry: OffsetTable.Entry) {
        if partitions.last?.partition == entry.partition { partitions.removeLast() }
        partitions.append(entry)
    }

    /// - Parameter other: must have no partition in common with this topic.
    fileprivate func merged(with other: OffsetTable.Topic) -> OffsetTable.Topic {
        var merged = OffsetTable.Topic(name: name, partitions: [], origin: origin)
        merged.partitions.reserveCapacity(partitions.count + other.partitions.count)
        var mine = partitions[...]
        for entry in other.partitions {
            while let first = mine.first, first.partition < entry.partition { merged.partitions.append(mine.removeFirst()) }
            merged.partitions.append(entry)
        }
        merged.partitions += mine
        return merged
    }
}
