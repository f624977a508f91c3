import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaProtocol
import Node
import Storage

/// How far consumer groups are behind: an entry for each committed offset, in the order in which a page tells them.
///
/// There may be fifty thousand, at every scrape: names are looked up once for each topic of a group, and the rest are plain arrays.
struct Lags: Sendable {
    /// Of a partition that groups have committed offsets of. Each stands here once.
    struct Ends: Sendable {
        var group: RaftGroupID
        var start: Int64 = 0
        /// -1: nothing is known of the partition now.
        var end: Int64 = -1
    }

    /// By topic of a group, in order: where its partitions begin in ``partitions``, and how many there are.
    private(set) var topics: [Range<Int>] = []
    private(set) var partitions: [Ends] = []
    /// Records that are there and not read; -1: not known.
    private(set) var records: [Int64] = []
    /// When the first of them was written, in milliseconds since the epoch; -1: not known, or there is none.
    var times: [Int64] = []

    /// How long ago the first record not read was written, in milliseconds; nil if that is not known. A producer's clock may be ahead of ours.
    func age(_ entry: Int, at now: Int64) -> Int64? {
        if records[entry] == 0 { return 0 }
        return records[entry] > 0 && times[entry] >= 0 ? Swift.max(0, now - times[entry]) : nil
    }

    /// - Parameter max: offsets to deal with; those behind are left out.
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

    /// Tells where partitions begin and end: to be read after the committed offsets, so that no lag is negative.
    mutating func setEnds(_ ends: (RaftGroupID) -> (start: Int64, end: Int64)?) {
        for place in partitions.indices {
            if let (start, end) = ends(partitions[place].group) { (partitions[place].start, partitions[place].end) = (start, end) }
        }
    }

    /// Works out ``records``, and the times that are known already.
    /// - Returns: what is not known: places in partitions, and where their times belong.
    mutating func measure(_ groups: [GroupFigures], known: [PartitionOffset: Int64], max: Int) -> (
        places: [PartitionOffset], entries: [Int]
    ) {
        var (places, entries): ([PartitionOffset], [Int]) = ([], [])
        var (left, number) = (max, 0)
        for group in groups {
            for topic in group.offsets.topics where left > 0 {
                let range = topics[number]
                number += 1
                // Field by field: a copy of each entry would cost more than the rest.
                for index in topic.partitions.indices.prefix(left) {
                    let partition = range.lowerBound + Int(topic.partitions[index].partition)
                    guard range.contains(partition), partitions[partition].end >= 0 else {
                        records.append(-1)
                        times.append(-1)
                        continue
                    }
                    // What was deleted before it was read is not counted: nobody can read it any more. An offset beyond the end was committed by hand.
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
