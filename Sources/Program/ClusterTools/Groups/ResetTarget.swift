package import KafkaClient

/// The position to which offsets are reset.
package enum ResetTarget: Equatable {
    case earliest
    case latest
    case offset(Int64)
    /// The first record of that time or later, in milliseconds since the epoch; the end if there is none.
    case time(Int64)
    /// Relative to the committed offset. A negative value moves backwards.
    case shift(Int64)
    case each([TopicPartition: Int64])
}

/// The planned change of one partition's committed offset.
package struct PlannedOffset: Codable, Equatable {
    package var topic: String
    package var partition: Int32
    /// Nil if no offset is committed.
    package var committed: Int64?
    package var new: Int64
    /// Why the new offset differs from the requested one.
    package var note: String?

    /// Plans one offset per partition, in order. An offset outside the partition's range is clamped to that range.
    ///
    /// - Parameter times: if `target` is a time, the offsets found for it; -1 if no record is that recent.
    /// - Throws: if a partition does not exist, or a shift has no committed offset to start from.
    package static func plan(
        _ places: [TopicPartition], to target: ResetTarget, committed: [TopicPartition: GroupOffset], starts: [TopicPartition: Int64],
        ends: [TopicPartition: Int64], times: [TopicPartition: Int64] = [:]
    ) throws(KafkaClientError) -> [PlannedOffset] {
        var plan: [PlannedOffset] = []
        for place in places.sorted() {
            guard let start = starts[place], let end = ends[place] else {
                throw .invalid("partition \(place) does not exist: omit it, or create its topic")
            }
            let before = committed[place]?.offset
            let wanted: Int64
            switch target {
            case .earliest: wanted = start
            case .latest: wanted = end
            case .offset(let offset): wanted = offset
            case .time: wanted = times[place].flatMap { $0 >= 0 ? $0 : nil } ?? end
            case .each(let offsets): wanted = offsets[place] ?? before ?? start
            case .shift(let distance):
                guard let before else {
                    throw .invalid("partition \(place) has no committed offset to shift: omit it, or use --to-earliest")
                }
                let (sum, overflow) = before.addingReportingOverflow(distance)
                wanted = overflow ? (distance < 0 ? 0 : .max) : sum
            }
            let new = min(max(wanted, start), end)
            let note: String? =
                if wanted < start { "\(wanted) is before the start of the partition" } else if wanted > end {
                    "\(wanted) is past the end of the partition"
                } else { nil }
            plan.append(PlannedOffset(topic: place.topic, partition: place.partition, committed: before, new: new, note: note))
        }
        return plan
    }
}

extension KafkaClient {
    /// Changes nothing.
    package func planReset(of places: [TopicPartition], to target: ResetTarget, committed: [TopicPartition: GroupOffset])
        async throws(KafkaClientError) -> [PlannedOffset]
    {
        let starts = try await offsets(of: .earliest, in: places)
        let ends = try await offsets(of: .latest, in: places)
        var times: [TopicPartition: Int64] = [:]
        if case .time(let time) = target { times = try await offsets(of: .timestamp(time), in: places) }
        return try PlannedOffset.plan(places, to: target, committed: committed, starts: starts, ends: ends, times: times)
    }
}
