import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaProtocol
import Node
import RecordLog
import Storage

/// Consumer lag: one entry for each committed offset, and then one for each assigned partition without one, in the order of the metrics
/// page.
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

    /// The partitions of one topic that are assigned to a group and have no committed offset. All of their records count as lag.
    struct Uncommitted: Sendable {
        var group: String
        var topic: String
        /// Sorted.
        var numbers: [Int32]
        /// The range of the topic's partitions in ``Lags/partitions``.
        fileprivate var range: Range<Int>
    }

    /// The limit on the entries of committed offsets.
    private(set) var committedMax = 0
    private(set) var uncommitted: [Uncommitted] = []
    /// The number of assigned partitions without a commit that the limit left out.
    private(set) var uncommittedOmitted = 0
    /// The number of entries without a lag, because no replica has reported the log end offset.
    private(set) var unmeasured = 0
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

    /// - Parameter max: the limit on entries. Further ones are omitted.
    init(of groups: [GroupFigures], _ image: MetadataImage, max: Int) {
        var known: [Name: Range<Int>] = [:]
        // The partitions of members come before the offsets of groups that have none.
        var left = Swift.max(0, max - groups.reduce(0) { $0 + ($1.members > 0 ? $1.offsets.count : 0) })
        for group in groups where group.members > 0 {
            for (topic, assigned) in (group.membership?.assignedPartitions ?? [:]).sorted(by: { $0.key < $1.key }) {
                let count = image.topics[topic]?.partitions.count ?? 0
                let open = Set(assigned.filter { (0..<count).contains(Int($0)) && group.offsets[topic, $0] == nil }).sorted()
                let numbers = Array(open.prefix(left))
                left = left - numbers.count
                uncommittedOmitted = uncommittedOmitted + open.count - numbers.count
                guard !numbers.isEmpty else { continue }
                uncommitted.append(Uncommitted(group: group.name, topic: topic, numbers: numbers, range: range(of: topic, image, &known)))
            }
        }
        committedMax = max - uncommitted.reduce(0) { $0 + $1.numbers.count }
        left = committedMax
        for group in groups {
            for topic in group.offsets.topics where left > 0 {
                left -= min(left, topic.partitions.count)
                topics.append(range(of: topic.name, image, &known))
            }
        }
    }

    /// The range of a topic's partitions in ``partitions``, to which they are added on first use.
    private mutating func range(of topic: String, _ image: MetadataImage, _ known: inout [Name: Range<Int>]) -> Range<Int> {
        if let range = known[Name(topic)] { return range }
        let start = partitions.count
        for partition in image.topics[topic]?.partitions ?? [] { partitions.append(Ends(group: partition.group)) }
        known[Name(topic)] = start..<partitions.count
        return start..<partitions.count
    }

    /// Sets the log start and end offsets. Read them after the committed offsets, so that no lag is negative.
    mutating func setEnds(_ ends: (RaftGroupID) -> (start: Int64, end: Int64)?) {
        for place in partitions.indices {
            if let (start, end) = ends(partitions[place].group) {
                partitions[place].start = start
                partitions[place].end = end
            }
        }
    }

    /// The offsets whose times must still be looked up, and their indices in ``times``.
    typealias Lookups = (places: [PartitionOffset], entries: [Int])

    /// Computes ``records``, and fills in the times that `known` has.
    mutating func measure(_ groups: [GroupFigures], known: [PartitionOffset: Int64]) -> Lookups {
        var lookups: Lookups = ([], [])
        var left = committedMax
        var number = 0
        for group in groups {
            for topic in group.offsets.topics where left > 0 {
                let range = topics[number]
                number += 1
                // Access single fields: copying each entry would dominate the cost.
                for index in topic.partitions.indices.prefix(left) {
                    append(topic.partitions[index].partition, of: range, from: topic.partitions[index].offset.offset, known, &lookups)
                }
                left -= min(left, topic.partitions.count)
            }
        }
        for topic in uncommitted {
            for partition in topic.numbers { append(partition, of: topic.range, from: 0, known, &lookups) }
        }
        return lookups
    }

    /// Appends the entry of a partition that a group has read up to `offset`.
    private mutating func append(
        _ number: Int32, of range: Range<Int>, from offset: Int64, _ known: [PartitionOffset: Int64], _ lookups: inout Lookups
    ) {
        let partition = range.lowerBound + Int(number)
        var lag: Int64 = -1
        var time: Int64 = -1
        if range.contains(partition), partitions[partition].end >= 0 {
            // Deleted records do not count as lag. An offset past the log end was committed manually, and has no lag.
            let place = PartitionOffset(group: partitions[partition].group, offset: Swift.max(offset, partitions[partition].start))
            lag = Swift.max(0, partitions[partition].end - place.offset)
            // Records may have followed a cached transaction marker, unless it is still the last entry of the log.
            if lag > 0, let cached = known[place], lag == 1 || cached != RecordTime.onlyMarkers.milliseconds {
                time = cached
            } else if lag > 0 {
                lookups.places.append(place)
                lookups.entries.append(times.count)
            }
        } else if range.contains(partition) {
            unmeasured += 1
        }
        records.append(lag)
        times.append(time)
    }
}
