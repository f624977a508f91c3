import Environment

/// Decides which partitions a round of ``ReplicaSteering`` visits, and hands them out in slices. Pure.
///
/// A sleeping partition that has reached its assignment stays there until the metadata or the set of live nodes changes. Other rounds
/// therefore visit only the active and the unsettled partitions. A full round now and then covers any other cause. On a core with few
/// partitions, every round is full.
struct SteeringAgenda {
    private let sliceSize: Int
    /// The partitions that the current round has not visited, last first.
    private var waiting: [RaftGroupID] = []
    /// The partitions that the next round must visit.
    private var watched: Set<RaftGroupID> = []
    private var roundsSinceFull = 0
    private var needsFullRound = true
    /// The partitions of the current or last round.
    private(set) var roundSize = 0

    /// The number of rounds between two full ones is the number of slices, multiplied by the partitions divided by this.
    private static let partitionsPerStretch = 10_000
    /// But it is at least one for every so many partitions, up to `quietRoundsMax`.
    private static let partitionsPerQuietRound = 100
    private static let quietRoundsMax = 9

    init(sliceSize: Int) { self.sliceSize = max(1, sliceSize) }

    var isInRound: Bool { !waiting.isEmpty }

    /// Makes the next round a full one.
    mutating func watchAll() { needsFullRound = true }

    mutating func watch(_ group: RaftGroupID) { watched.insert(group) }

    /// Begins a round.
    /// - Parameters:
    ///   - all: the core's partitions, sorted.
    ///   - active: those that are led here and awake.
    /// - Returns: whether the round is a full one.
    mutating func begin(all: ArraySlice<RaftGroupID>, active: [RaftGroupID]) -> Bool {
        roundsSinceFull += 1
        let isFull = needsFullRound || roundsSinceFull > roundsBetweenFullOnes(partitions: all.count)
        waiting = isFull ? all.reversed() : watched.union(active).sorted(by: >)
        if isFull {
            roundsSinceFull = 0
            needsFullRound = false
        }
        // These may fall asleep in another state than the one that this round finds.
        watched = Set(active)
        roundSize = waiting.count
        return isFull
    }

    private func roundsBetweenFullOnes(partitions count: Int) -> Int {
        let bySlices = (count - 1) / sliceSize * max(1, count / Self.partitionsPerStretch)
        return max(bySlices, min(count / Self.partitionsPerQuietRound, Self.quietRoundsMax))
    }

    /// Removes and returns the next partitions to visit.
    mutating func takeSlice() -> [RaftGroupID] {
        let slice = Array(waiting.suffix(sliceSize).reversed())
        waiting.removeLast(slice.count)
        return slice
    }
}
