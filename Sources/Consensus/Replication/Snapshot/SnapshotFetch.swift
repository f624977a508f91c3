import Environment
import NIOCore
import Raft

/// The state of a replica's snapshot fetch.
struct SnapshotFetch {
    enum Phase {
        /// Fetching the head: a complete image, or a partition's list of segments. Nil until its first part arrives.
        case head(Head?)
        /// Fetching the records, or waiting to install once all have arrived.
        case records(any SnapshotIntake)
        /// Installing on the background thread.
        case installing(any SnapshotIntake)
        /// The snapshot is no longer needed, and its files are being removed. No new fetch starts until they are gone.
        case clearing
    }

    /// The part of a head that has arrived.
    struct Head {
        var mark: SnapshotMark
        var total: Int
        var bytes: ByteBuffer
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
    /// The number of the outstanding request, if any.
    var asked: UInt64?
    /// Late responses up to this request number say nothing about the current timeout.
    private var judged: UInt64 = 0
    /// The multiple of ``SnapshotLimits/answerMax`` that a request waits for its response.
    private(set) var timeoutFactor = 1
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

    private static let timeoutFactorMax = 16
    /// A smaller piece is not late for lack of bandwidth.
    private static let largePieceBytes = 256 << 10

    /// Whether the response is for the outstanding request, which it then ends.
    ///
    /// A large piece that arrives after its timeout doubles the timeout. The fetches of all cores share the network, and if each piece took
    /// longer than a fixed timeout, none would ever be accepted.
    mutating func accept(_ response: SnapshotMessage.Answer, _ message: SnapshotMessage) -> Bool {
        guard source == message.from else { return false }
        if asked == message.number {
            asked = nil
            judged = message.number
            return true
        }
        if case .records(_, let bytes) = response, bytes.readableBytes >= Self.largePieceBytes, message.number > max(judged, serial) {
            timeoutFactor = min(2 * timeoutFactor, Self.timeoutFactorMax)
            judged = asked ?? message.number
        }
        return false
    }

    var intake: (any SnapshotIntake)? {
        switch phase {
        case .head: previous
        case .records(let intake), .installing(let intake): intake
        case .clearing: nil
        }
    }

    /// Whether data remains to be requested, or the installation has yet to start.
    var isComing: Bool {
        switch phase {
        case .head, .records: true
        case .installing, .clearing: false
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
        case .clearing: violated("no snapshot request may be sent while files are being removed")
        }
    }
}
