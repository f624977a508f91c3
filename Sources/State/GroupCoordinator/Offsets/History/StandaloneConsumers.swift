import Environment
import KafkaProtocol

/// Tells the commits of standalone consumers from resets. The requests are the same: both come from a client that is not a member.
///
/// A connection is a consumer's once it has repeatedly committed over offsets of its own without moving them back. Until then its commits
/// count as resets. A leader epoch shows that the client has read the record, so far fewer such commits are needed.
/// Only the leader knows the connections.
struct StandaloneConsumers {
    enum Verdict: Equatable {
        case unknown
        /// Recognised with this commit. The ids are those of the history entries that its earlier commits have caused.
        case recognised(entries: [UInt32])
        case known
    }

    private struct Streak {
        var since: WallTime
        var lastAt: Instant
        var repeats = 0
        var isRecognised = false
        var entries: [UInt32] = []

        /// - Returns: nil if the streak has ended.
        mutating func extend(replacing: WallTime?, hasLeaderEpoch: Bool, at now: Instant) -> Verdict? {
            guard now.nanoseconds - lastAt.nanoseconds <= StandaloneConsumers.pauseNanosecondsMax else { return nil }
            lastAt = now
            if isRecognised { return .known }
            if let replacing, replacing >= since { repeats += 1 }
            isRecognised = repeats >= (hasLeaderEpoch ? StandaloneConsumers.repeatsNeeded : StandaloneConsumers.repeatsNeededWithoutEpoch)
            guard isRecognised else { return .unknown }
            defer { entries = [] }
            return .recognised(entries: entries)
        }
    }

    private struct Key: Hashable {
        var connection: ConnectionID
        var group: Name
    }

    static let repeatsNeeded = 5
    static let repeatsNeededWithoutEpoch = 32
    /// A connection that pauses for longer starts over. The resets of a long-running admin tool are further apart.
    static let pauseNanosecondsMax: Int64 = 15 * 60 * 1_000_000_000
    /// The estimated memory of all streaks. At the limit all connections start over.
    private static let bytesMax = 1 << 20
    /// Older entries of a connection stay resets.
    private static let entriesMax = 40

    private var streaks: [Key: Streak] = [:]
    private var bytes = 0

    /// Notes a commit that moves no offset back.
    /// - Parameter replacing: when the newest of the offsets that it replaces was committed; nil if it replaces none.
    /// - Returns: nil if the connection has no streak.
    mutating func extendStreak(of connection: ConnectionID, in group: String, replacing: WallTime?, hasLeaderEpoch: Bool, at now: Instant)
        -> Verdict?
    {
        streaks[Key(connection: connection, group: Name(group))]?.extend(replacing: replacing, hasLeaderEpoch: hasLeaderEpoch, at: now)
    }

    mutating func beginStreak(of connection: ConnectionID, in group: String, at now: Instant, _ time: WallTime) {
        if bytes >= Self.bytesMax { self = StandaloneConsumers() }
        let former = streaks.updateValue(Streak(since: time, lastAt: now), forKey: Key(connection: connection, group: Name(group)))
        if former == nil { bytes += Self.bytes(ofStreakIn: group) }
    }

    private static func bytes(ofStreakIn group: String) -> Int { 192 + group.utf8.count }

    /// Ended streaks would displace the others at the limit. Their small blocks would also keep the memory of expired groups from returning
    /// to the system, because they lie between them.
    mutating func forgetEnded(at now: Instant) {
        streaks = streaks.filter { now.nanoseconds - $0.value.lastAt.nanoseconds <= Self.pauseNanosecondsMax }
        bytes = streaks.keys.reduce(0) { $0 + Self.bytes(ofStreakIn: $1.group.text) }
    }

    /// The entries that a long streak gives up when the history is full, oldest first. A consumer must not push out other resets.
    func expendableEntries(of connection: ConnectionID, in group: String) -> ArraySlice<UInt32> {
        guard let streak = streaks[Key(connection: connection, group: Name(group))], streak.repeats >= Self.repeatsNeeded else { return [] }
        return streak.entries.dropFirst()
    }

    /// Notes the history entry that a commit of the streak has caused.
    mutating func noteEntry(_ id: UInt32, of connection: ConnectionID, in group: String) {
        let key = Key(connection: connection, group: Name(group))
        guard let entries = streaks[key]?.entries else { return }
        streaks[key]?.entries = entries.suffix(Self.entriesMax - 1) + [id]
    }
}
