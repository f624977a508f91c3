import Environment
import KafkaMessages
import KafkaProtocol

/// The log ends that the fetches of one connection of a single-address listener have learned.
///
/// They show whether a follower on the entry node is behind its leader, and they stand in for a partition's leader during an election.
struct KnownEnds {
    typealias PartitionData = FetchResponse.PartitionData

    private struct End {
        var highWatermark: Int64
        var lastStableOffset: Int64
        var logStart: Int64
        /// Whether the partition's leader has ever reported its end to this connection.
        var isConfirmed: Bool
        /// When a response first hid that the partition has no leader.
        var hiddenSince: Instant?
    }

    /// The ends of this many partitions are kept although the latest fetch does not ask for them.
    private static let sparesMax = 1024

    private var ends: [RaftGroupID: End] = [:]

    /// Keeps the memory in proportion to a fetch of `count` partitions.
    mutating func makeRoom(for count: Int) {
        if ends.count > count + Self.sparesMax { ends = [:] }
    }

    /// Notes a read without an error.
    mutating func note(_ data: PartitionData, of group: RaftGroupID, isFromLeader: Bool) {
        let old = isFromLeader ? nil : ends[group]
        ends[group] = End(
            highWatermark: max(data.highWatermark, old?.highWatermark ?? -1),
            lastStableOffset: max(data.lastStableOffset, old?.lastStableOffset ?? -1), logStart: data.logStartOffset,
            isConfirmed: old?.isConfirmed ?? isFromLeader)
    }

    /// Whether a follower has reached an end that its leader has reported. It then has every record that was committed before the client
    /// connected.
    func isReached(by follower: PartitionData, of group: RaftGroupID) -> Bool {
        ends[group].map { $0.isConfirmed && follower.highWatermark >= $0.highWatermark } ?? false
    }

    /// Replaces the error of a partition without a leader by its last known offsets.
    /// - Returns: nil if they are unknown, or if they have stood in for the leader for `timeMax`.
    mutating func standIn(for failed: PartitionData, of group: RaftGroupID, at now: Instant, timeMax: Duration) -> PartitionData? {
        guard let end = ends[group], now - (end.hiddenSince ?? now) < timeMax else { return nil }
        ends[group]?.hiddenSince = end.hiddenSince ?? now
        var data = failed
        data.errorCode = .none
        data.highWatermark = end.highWatermark
        data.lastStableOffset = end.lastStableOffset
        data.logStartOffset = end.logStart
        return data
    }
}
