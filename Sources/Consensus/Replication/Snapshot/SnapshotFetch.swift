import Environment
import NIOCore
import Raft

/// The state of a replica's snapshot fetch.
struct SnapshotFetch {
    enum Phase {
        /// Fetching the head: a complete image, or a partition's list of segments. Nil until its first part arrives.
        case head(Head?)
        /// The head is complete, and the state machine is decoding it.
        case decoding
        /// Fetching the records, or waiting to install once all have arrived.
        case records(any SnapshotIntake)
        /// Installing on the background thread.
        case installing(any SnapshotIntake)
        /// The snapshot is no longer needed, and its files are being removed. No new fetch starts until they are gone.
        case clearing
    }

    /// The part of a head that has arrived. It is a class, so that appending does not copy the earlier bytes.
    final class Head {
        let mark: SnapshotMark
        let total: Int
        var bytes = ByteBuffer()

        init(mark: SnapshotMark, total: Int) {
            self.mark = mark
            self.total = total
        }

        /// Requests the part that follows `pending` parts in flight. Nil for the last part, after which the source may drop the head.
        func request(after pending: Int, partBytes: Int) -> SnapshotMessage.Request? {
            let from = bytes.readableBytes + pending * partBytes
            return from + partBytes < total ? .headPart(mark.position, from: from) : nil
        }
    }

    /// Distinguishes this fetch from earlier and later ones of the same group.
    var serial: UInt64 = 0
    var phase = Phase.head(nil)
    /// An intake whose head turned out to be too old; the next one may use its records.
    var previous: (any SnapshotIntake)?
    /// The member to fetch from. Nil until a leader offers a snapshot.
    var source: VoterID?
    /// The lowest acceptable index for the snapshot.
    var wanted = LogIndex.zero
    /// The position in the queue for a fetch slot. The lowest goes first.
    var turn: UInt64 = 0
    /// Whether the fetch holds one of the ``SnapshotLimits/fetchesMax`` slots.
    var isActive = false
    /// The outstanding requests, if any.
    var asked: SnapshotRequests?
    /// The number of the request that completed the head. Earlier requests were for the records of another snapshot.
    var headNumber: UInt64 = 0
    /// When to retry or continue if no response arrives.
    var due: Instant?
    /// Consecutive requests without a useful response.
    var attempts = 0
    /// The source lacks the records that its own head listed.
    var isSourceBehind = false
    /// Whether the intake is being saved on the background thread.
    var isSaving = false
    /// Whether a disk problem has blocked the fetch and has been logged.
    var isHeldUp = false
    /// See ``SpaceFreeingSnapshot``.
    var seeksSpace = false
    /// Whether a leader has offered a snapshot. If not, the log may still bring the replica up to date.
    var isOffered = false

    /// Whether a response from the source is of use. The next records are, even if their request was given up.
    func awaits(_ response: SnapshotMessage.Answer, number: UInt64) -> Bool {
        if number == asked?.number || number == asked?.echo { return true }
        guard isActive, number > headNumber, case .records(let from, let bytes) = response, case .records(let intake) = phase else {
            return false
        }
        return bytes.readableBytes > 0 && intake.needs?.lowerBound == from
    }

    var intake: (any SnapshotIntake)? {
        switch phase {
        case .head, .decoding: previous
        case .records(let intake), .installing(let intake): intake
        case .clearing: nil
        }
    }

    /// Whether data remains to be requested, or the installation has yet to start.
    var isComing: Bool {
        switch phase {
        case .head, .records: true
        case .decoding, .installing, .clearing: false
        }
    }

    var isInstalling: Bool {
        if case .installing = phase { true } else { false }
    }

    /// What to ask the source for next.
    var request: SnapshotMessage.Request {
        switch phase {
        case .head(nil): return .head(atLeast: wanted)
        case .head(let head?): return .headPart(head.mark.position, from: head.bytes.readableBytes)
        case .records(let intake), .installing(let intake):
            guard let needs = intake.needs else { violated("snapshot records may be requested only while some are missing") }
            return .records(from: needs.lowerBound, upTo: needs.upperBound)
        case .decoding: violated("no snapshot request may be sent while the head is being decoded")
        case .clearing: violated("no snapshot request may be sent while files are being removed")
        }
    }
}
