import Browsing
package import KafkaClient

/// A group's total lag at a time in the past. The committed offsets come from its offset history, and the ends that the partitions had
/// then come from the timestamps of their records.
package struct PastLag: Encodable, Equatable {
    /// How long before the coordinator's present. The viewer's clock may differ from the coordinator's.
    package var agoMs: Int64
    package var lag: Int64

    /// A time at which all committed offsets are known.
    package struct Moment {
        package var atMs: Int64
        package var offsets: [TopicPartition: Int64]
    }

    private static let momentsMax = 60
    /// Each moment needs one search by timestamp in each partition, so a large group gets fewer moments.
    private static let searchesMax = 5000

    /// The moments of the last `periodMs`, oldest first. While the offsets stand still, the moments are evenly spaced.
    /// - Parameter uncommitted: the number of further partitions that each moment is searched in.
    package static func moments(of timeline: OffsetTimeline, periodMs: Int64, uncommitted: Int = 0) -> [Moment] {
        let now = timeline.current.atMs
        let start = now - periodMs
        let step = max(1, periodMs / Int64(momentsMax))
        var known: [Moment] = []
        for entry in timeline.entries {
            let offsets = entry.offsets
            // An event shows the lag before a reset, provided that it lists all offsets.
            guard !entry.kind.isEvent || known.last?.offsets.keys.allSatisfy({ offsets[$0] != nil }) ?? true else { continue }
            if entry.kind.isEvent, let last = entry.partitions.compactMap(\.committedAtMs).max(), last < entry.atMs {
                known.append(Moment(atMs: last, offsets: offsets))
            }
            known.append(Moment(atMs: entry.atMs, offsets: offsets))
        }
        let current = timeline.current.offsets
        if let last = timeline.current.partitions.compactMap(\.committedAtMs).max() { known.append(Moment(atMs: last, offsets: current)) }
        known.append(Moment(atMs: now, offsets: current))

        var moments: [Moment] = []
        var previous: Moment?
        for moment in known where moment.atMs <= now && moment.atMs >= previous?.atMs ?? 0 {
            if let previous, previous.offsets == moment.offsets, !moment.offsets.isEmpty {
                for time in stride(from: max(start, previous.atMs + step), to: moment.atMs, by: Int(step)) {
                    moments.append(Moment(atMs: time, offsets: moment.offsets))
                }
            }
            if moment.atMs >= start, !moment.offsets.isEmpty { moments.append(moment) }
            previous = moment
        }
        let count = min(2 * momentsMax, searchesMax / max(1, (moments.map(\.offsets.count).max() ?? 1) + uncommitted))
        guard moments.count > count else { return moments }
        return count < 2 ? [] : (0..<count).map { moments[$0 * (moments.count - 1) / (count - 1)] }
    }

    /// The lag during the last `periodMs`, oldest first. As in the present lag, the partitions that are assigned now and have no committed
    /// offset count from their start, and unavailable partitions are left out.
    package static func series(of timeline: OffsetTimeline, periodMs: Int64, _ client: KafkaClient) async throws(KafkaClientError)
        -> [PastLag]
    {
        let assigned = try await client.describeGroups([timeline.group]).first?.assignedPartitions ?? []
        let uncommitted = assigned.subtracting(timeline.current.offsets.keys)
        let moments = moments(of: timeline, periodMs: periodMs, uncommitted: uncommitted.count)
        let places = uncommitted.union(moments.flatMap(\.offsets.keys)).sorted()
        var lookup = AvailableOffsets(client)
        let starts = try await lookup.offsets(of: .earliest, in: places)
        let ends = try await lookup.offsets(of: .latest, in: places)
        var series: [PastLag] = []
        for var moment in moments {
            for place in uncommitted where moment.offsets[place] == nil { moment.offsets[place] = starts[place] }
            let found = try await lookup.offsets(of: .timestamp(moment.atMs + 1), in: moment.offsets.keys.sorted())
            guard let lag = lag(of: moment.offsets, firstLater: found, starts: starts, ends: ends) else { continue }
            series.append(PastLag(agoMs: timeline.current.atMs - moment.atMs, lag: lag))
        }
        return series
    }

    /// - Parameter firstLater: the offset of each partition's first record after the moment; -1 if there is none.
    /// - Returns: nil if retention has deleted the records that would tell, or if their timestamps are in the future.
    package static func lag(
        of offsets: [TopicPartition: Int64], firstLater: [TopicPartition: Int64], starts: [TopicPartition: Int64],
        ends: [TopicPartition: Int64]
    ) -> Int64? {
        var lags: [Int64] = []
        for (place, committed) in offsets {
            guard let later = firstLater[place], let start = starts[place], let endNow = ends[place] else { continue }
            let end = later < 0 ? endNow : later
            if end <= start, committed != start { return nil }
            lags.append(max(0, end - committed))
        }
        return lags.isEmpty ? nil : lags.clampedSum
    }
}
