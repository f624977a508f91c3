package import Environment
import HashTreeCollections

/// A leader epoch of the registry's partition, and when it was current.
package struct SeenEpoch: Sendable {
    /// A restore raises the epoch by at least this much.
    static let restoreGap: Int64 = 1000
    /// The largest difference between the clocks of nodes that is allowed for, in minutes.
    private static let skewMax: Int64 = 60

    package let epoch: Int32
    package let time: WallTime

    package init(_ epoch: Int32, at time: WallTime) {
        self.epoch = epoch
        self.time = time
    }

    /// Whether committed records may have been lost between this epoch and a later one. A false alarm only skips ids.
    ///
    /// An unclean election, and a start from a backup, raise the epoch above the minutes since 1970.
    package func mayHaveLostRecords(before later: Int32) -> Bool {
        guard later != epoch else { return false }
        return later < epoch || Int64(later) >= Int64(epoch) + Self.restoreGap || Int64(later) > time.milliseconds / 60_000 - Self.skewMax
    }
}

/// Whether the cluster has records that a link has copied. They may carry the ids of another registry.
package enum CopiedRecords: Equatable, Sendable {
    case none
    /// A topic follows its source, whose registry keeps assigning ids.
    case arriving
    /// No topic follows a source now. The number grows with each topic that begins to.
    case complete(adoptions: Int64)

    /// The first id from `id` on that this cluster may assign. After a reversal both clusters derive ids from the clock, so the mirror
    /// takes the odd ones, and its source the even ones.
    func ownID(from id: Int64) -> Int64 {
        switch self {
        case .none: id
        case .arriving: id.isMultiple(of: 2) ? id + 1 : id
        case .complete: id.isMultiple(of: 2) ? id : id + 1
        }
    }
}

/// The first record of each leader. It keeps new ids above those that records may carry although the log lacks them: the ids of a lost
/// part of the log, and those of a link's source.
///
/// Only the clock survives every loss, and only the clock is shared with a source. Ids therefore continue at a number that follows from
/// the time, and never overtake it.
package struct LeaderMarker: Sendable {
    private static let origin: Int64 = 1_767_225_600_000  // 2026-01-01
    private static let firstClockID: Int64 = 10_000_000
    /// With this step the ids last until 2059.
    package static let millisecondsPerID: Int64 = 500
    /// An id that is further ahead of the clock was imported, or the clock was set back. Waiting would not help.
    private static let leadMax: Int64 = 120
    /// What is skipped when the clock is of no use.
    private static let gap: Int64 = 100_000

    package let leader: SeenEpoch
    /// No new id is lower. It is 0 until records may have been lost or copied.
    package let idFloor: Int32

    /// - Parameter isClusterRestored: whether the cluster may have records whose schemas were in a topic that is gone.
    static func isLoss(in image: RegistryImage, before epoch: Int32, isClusterRestored: Bool) -> Bool {
        image.marker?.leader.mayHaveLostRecords(before: epoch) ?? (isClusterRestored || epoch >= SeenEpoch.restoreGap)
    }

    static func next(in image: RegistryImage, for leader: SeenEpoch, skipsIDs: Bool) -> LeaderMarker {
        let floor = image.marker?.idFloor ?? 0
        guard skipsIDs else { return LeaderMarker(leader: leader, idFloor: floor) }
        let highest = Int64(max(floor, image.lastIDs.values.max() ?? 0))
        guard let clock = clockID(at: leader.time), highest < clock + leadMax else {
            return LeaderMarker(leader: leader, idFloor: Int32(clamping: highest + gap))
        }
        return LeaderMarker(leader: leader, idFloor: Int32(clamping: max(highest, clock + 1)))
    }

    /// The lowest new id of a context while records are arriving. The source may have assigned any id up to the clock's by now.
    static func idAboveSource(in context: String, of image: RegistryImage, at now: WallTime) -> Int64 {
        let last = image.lastIDs[context] ?? 0
        if let clock = clockID(at: now), Int64(last) < clock + leadMax { return clock }
        // The source continues right after the ids that were imported from it.
        let isOwn = image.schemas[ContextID(context: context, id: last)]?.schema.isImported == false
        return isOwn ? 0 : Int64(last) + gap
    }

    /// Whether an id must wait for the clock.
    func isEarly(_ id: Int32, at now: WallTime) -> Bool {
        guard idFloor > 0, let clock = Self.clockID(at: now) else { return false }
        return (1...Self.leadMax).contains(Int64(id) - clock)
    }

    private static func clockID(at time: WallTime) -> Int64? {
        guard time.milliseconds >= origin else { return nil }
        let id = firstClockID + (time.milliseconds - origin) / millisecondsPerID
        return id < Int64(Int32.max) - firstClockID ? id : nil
    }
}
