import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaProtocol
import Node
import Storage

/// Consumer lag: one entry for each committed offset, in the order of the metrics page.
///
/// A scrape may have 50,000 entries, so names are looked up once for each topic of a group, and the rest is kept in plain arrays.
struct Lags: Sendable {
    /// The log start and end offsets of a partition. Each partition of a consumed topic is listed once.
    struct Ends: Sendable {
        var group: RaftGroupID
        var start: Int64 = 0
        /// -1 if the partition's offsets are unknown.
        var end: Int64 = -1
    }

    /// For each topic of each group, in order: the range of its partitions in ``partitions``.
    private(set) var topics: [Range<Int>] = []
    private(set) var partitions: [Ends] = []
    /// The lag in records; -1 if unknown.
    private(set) var records: [Int64] = []
    /// The timestamp of the first unread record, in milliseconds since the epoch; -1 if it is unknown or there is no such record.
    var times: [Int64] = []

    /// The age of the first unread record in milliseconds; nil if unknown. Never negative, although a producer's clock may be ahead.
    func age(_ entry: Int, at now: Int64) -> Int64? {
        if records[entry] == 0 { return 0 }
        return records[entry] > 0 && times[entry] >= 0 ? Swift.max(0, now - times[entry]) : nil
    }

    /// - Parameter max: the limit on committed offsets. Further ones are omitted.
    init(of groups: [GroupFigures], _ image: MetadataImage, max: Int) {
        var known: [Name: Range<Int>] = [:]
        var left = max
        for group in groups {
            for topic in group.offsets.topics where left > 0 {
                left -= min(left, topic.partitions.count)
                if let range = known[Name(topic.name)] {
                    topics.append(range)
                    continue
                }
                let start = partitions.count
                for partition in image.topics[topic.name]?.partitions ?? [] { partitions.append(Ends(group: partition.group)) }
                known[Name(topic.name)] = start..<partitions.count
                topics.append(start..<partitions.count)
            }
        }
    }

    /// Sets the log start and end offsets. Read them after the committed offsets, so that no lag is negative.
    mutating func setEnds(_ ends: (RaftGroupID) -> (start: Int64, end: Int64)?) {
        for place in partitions.indices {
            if let (start, end) = ends(partitions[place].group) { (partitions[place].start, partitions[place].end) = (start, end) }
        }
    }

    /// Computes ``records``, and fills in the times that `known` has.
    /// - Returns: the offsets whose times must still be looked up, and their indices in ``times``.
    mutating func measure(_ groups: [GroupFigures], known: [PartitionOffset: Int64], max: Int) -> (
        places: [PartitionOffset], entries: [Int]
    ) {
        var (places, entries): ([PartitionOffset], [Int]) = ([], [])
        var (left, number) = (max, 0)
        for group in groups {
            for topic in group.offsets.topics where left > 0 {
                let range = topics[number]
                number += 1
                // Access single fields: copying each entry would dominate the cost.
                for index in topic.partitions.indices.prefix(left) {
                    let partition = range.lowerBound + Int(topic.partitions[index].partition)
                    guard range.contains(partition), partitions[partition].end >= 0 else {
                        records.append(-1)
                        times.append(-1)
                        continue
                    }
                    // Deleted records do not count as lag. An offset past the log end was committed manually, and has no lag.
                    let next = Swift.max(topic.partitions[index].offset.offset, partitions[partition].start)
                    let lag = Swift.max(0, partitions[partition].end - next)
                    if lag > 0 {
                        let place = PartitionOffset(group: partitions[partition].group, offset: next)
                        if let time = known[place] {
                            times.append(time)
                        } else {
                            places.append(place)
                            entries.append(times.count)
                            times.append(-1)
                        }
                    } else {
                        times.append(-1)
                    }
                    records.append(lag)
                }
                left -= min(left, topic.partitions.count)
            }
        }
        return (places, entries)
    }
}
