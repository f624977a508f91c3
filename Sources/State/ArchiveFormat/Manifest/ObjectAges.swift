package import Environment
import NIOCore

/// Decides how long a partition's unused objects are still kept. The manifest carries it from one leader to the next.
package struct ObjectAges: Hashable, Sendable {
    /// Objects up to this leader epoch come from before a restore or a takeover; -1 if there was none.
    package var inheritedEpoch: Int32
    /// When the first manifest after it was written.
    var inheritedAt: WallTime
    /// All objects of lower leader epochs than this were logged before ``leaderSince``.
    var leaderEpoch: Int32
    var leaderSince: WallTime

    init(inheritedEpoch: Int32, leaderEpoch: Int32, at now: WallTime) {
        self.inheritedEpoch = inheritedEpoch
        inheritedAt = now
        self.leaderEpoch = leaderEpoch
        leaderSince = now
    }

    /// For how much longer the inherited objects and manifests are kept; nil if they may be deleted.
    package func inheritanceLeft(of keep: Duration, at now: WallTime, _ corrections: ClockCorrections) -> Duration? {
        inheritedEpoch < 0 ? nil : Self.left(of: keep, since: corrections.actualTime(of: inheritedAt), at: now)
    }

    /// Lets a leader begin the next period, if the last one is over.
    /// - Returns: a leader epoch. Whatever an object of a lower epoch has replaced has been unused for `keep`.
    mutating func advance(by keep: Duration, leaderEpoch epoch: Int32, at now: WallTime, _ corrections: ClockCorrections) -> Int32 {
        guard Self.left(of: keep, since: corrections.actualTime(of: leaderSince), at: now) == nil else { return 0 }
        let aged = leaderEpoch
        if epoch != leaderEpoch {
            leaderEpoch = epoch
            leaderSince = now
        }
        return aged
    }

    /// What remains of a period; nil if it is over.
    package static func left(of keep: Duration, since start: WallTime, at now: WallTime) -> Duration? {
        let left = keep - .milliseconds(now.milliseconds) + .milliseconds(start.milliseconds)
        return left > .zero ? left : nil
    }

    func encode(into body: inout ByteBuffer) {
        body.writeMultipleIntegers(inheritedEpoch, inheritedAt.milliseconds, leaderEpoch, leaderSince.milliseconds)
    }

    init?(reading body: inout ByteBuffer) {
        guard let (inherited, at, leader, since) = body.readMultipleIntegers(as: (Int32, Int64, Int32, Int64).self) else { return nil }
        inheritedEpoch = inherited
        inheritedAt = WallTime(milliseconds: at)
        leaderEpoch = leader
        leaderSince = WallTime(milliseconds: since)
    }
}
