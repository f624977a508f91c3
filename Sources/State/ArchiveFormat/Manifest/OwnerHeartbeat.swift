package import Environment
import NIOCore

/// Shows that an archive's owner is running, so that neither a restore nor a copy of the owner takes its place. The archive's consistency
/// does not depend on it.
package struct OwnerHeartbeat: Equatable, Sendable {
    package var writtenAt: WallTime
    /// When the next one is due. Zero in the last one of a cluster that has stopped.
    package var interval: Duration

    package init(writtenAt: WallTime, interval: Duration) {
        self.writtenAt = writtenAt
        self.interval = interval
    }

    /// How long no further one must appear to show that the owner has stopped.
    package var silence: Duration { interval == .zero ? .zero : interval * 2 + .seconds(2) }

    package static func name(ownerEpoch: UInt32) -> String { "manifest/heartbeats/\(ManifestFile.digits(ownerEpoch))" }

    /// Blocks.
    /// - Returns: nil if there is none, or it is damaged.
    package static func read(ownerEpoch: UInt32, in store: any ObjectStore) throws -> OwnerHeartbeat? {
        guard var body = try ManifestFile.read(name(ownerEpoch: ownerEpoch), as: .heartbeat, in: store).file?.body,
            let (time, interval) = body.readMultipleIntegers(as: (Int64, UInt32).self)
        else { return nil }
        return OwnerHeartbeat(writtenAt: WallTime(milliseconds: time), interval: .milliseconds(interval))
    }

    /// Blocks.
    package func write(ownerEpoch: UInt32, to store: any ObjectStore) throws(ObjectStoreError) {
        var body = ByteBuffer()
        body.writeMultipleIntegers(writtenAt.milliseconds, UInt32(clamping: interval.milliseconds))
        try store.replace(Self.name(ownerEpoch: ownerEpoch), ManifestFile(.heartbeat, body).encoded)
    }
}

/// Finds out from repeated reads of its heartbeat whether an archive's owner is running. It compares no clocks.
package struct HeartbeatWatch: Sendable {
    /// The most that the time between two reads counts. A store that hangs for the reader may hang for the owner too.
    private static let gapMax: Duration = .seconds(2)

    private var seen: [OwnerHeartbeat?]
    private var lastRead: Instant
    private var silentFor = Duration.zero
    /// How long the heartbeat must stay the same.
    package private(set) var silence: Duration

    /// - Parameter silenceMin: the wait after an announced stop.
    package init(_ first: OwnerHeartbeat?, at now: Instant, silenceMin: Duration = .zero) {
        seen = [first]
        lastRead = now
        silence = first?.interval == .zero ? silenceMin : first?.silence ?? .zero
    }

    /// How many new heartbeats have appeared, up to ``changesMax``.
    package var changes: Int { seen.count - 1 }

    /// One new heartbeat can be the late request of a process that has ended. This many come from a running one.
    package static let changesMax = 2

    package var hasOwnerStopped: Bool { silentFor >= silence }

    /// How much longer the heartbeat must stay the same.
    package var remaining: Duration { max(silence - silentFor, .zero) }

    package mutating func see(_ heartbeat: OwnerHeartbeat?, at now: Instant) {
        defer { lastRead = max(lastRead, now) }
        guard heartbeat != seen.last else { return silentFor += min(max(now - lastRead, .zero), Self.gapMax) }
        silentFor = .zero
        silence = max(silence, heartbeat?.silence ?? .zero)
        // A store whose reads lag may alternate between two versions.
        seen = (seen.filter { $0 != heartbeat } + [heartbeat]).suffix(Self.changesMax + 1)
    }

    /// Begins to count ``changes`` again.
    package mutating func forgetChanges() { seen = seen.suffix(1) }
}
