package import Environment
import NIOCore

/// Shows that an archive's owner is running. It only protects operators from a mistake: the archive's consistency does not depend on it.
package struct OwnerHeartbeat: Equatable, Sendable {
    package var writtenAt: WallTime
    /// When the next one is due.
    package var interval: Duration

    package init(writtenAt: WallTime, interval: Duration) {
        self.writtenAt = writtenAt
        self.interval = interval
    }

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

/// Decides from repeated reads of its heartbeat whether an archive's owner is running.
package struct OwnerLiveness: Sendable {
    package enum Verdict: Sendable {
        case running, stopped
        /// Read the heartbeat again.
        case undecided
        /// The owner has written recently, but has no heartbeat, as in release 0.3.0.
        case unknowable
    }

    /// Only a greater age proves anything, because two machines' clocks may differ. S3 rejects requests beyond this difference.
    private static let clockErrorMax: Duration = .seconds(900)

    private let first: OwnerHeartbeat?
    private let isRecent: Bool
    /// How long the heartbeat must stay the same.
    package let silence: Duration

    /// - Parameter lastWrite: the time of the owner's latest recovery point.
    package init(_ heartbeat: OwnerHeartbeat?, lastWrite: WallTime?, at now: WallTime) {
        let silence = (heartbeat?.interval ?? .zero) * 2 + .seconds(2)
        let oldest = now.milliseconds - (Self.clockErrorMax + silence).milliseconds
        first = heartbeat
        self.silence = silence
        isRecent = (heartbeat?.writtenAt ?? lastWrite).map { $0.milliseconds > oldest } ?? false
    }

    package func verdict(seeing heartbeat: OwnerHeartbeat?, after waited: Duration) -> Verdict {
        guard heartbeat == first else { return .running }
        guard isRecent else { return .stopped }
        guard first != nil else { return .unknowable }
        return waited < silence ? .undecided : .stopped
    }
}
