import Environment

/// A share group's read from tiered storage in one partition. It runs beside the reads of local records, so that an outage of the archive
/// blocks only the records that are in it.
enum ArchivedRead: Equatable {
    case idle
    /// Local records wait until then, so that a healthy archive delivers a backlog in order.
    case awaited(until: Instant)
    case inBackground
    case failed(retryAt: Instant)

    private static let patience: Duration = .seconds(2)
    private static let errorPause: Duration = .seconds(5)

    static func begun(isRetry: Bool, at now: Instant) -> Self { isRetry ? .inBackground : .awaited(until: now + patience) }
    static func failed(at now: Instant) -> Self { .failed(retryAt: now + errorPause) }

    var isAwaited: Bool { if case .awaited = self { true } else { false } }

    /// When ``advance(to:)`` next has work.
    var deadline: Instant? {
        switch self {
        case .awaited(let time), .failed(let time): time
        case .idle, .inBackground: nil
        }
    }

    mutating func advance(to now: Instant) {
        guard let deadline, deadline <= now else { return }
        self = isAwaited ? .inBackground : .idle
    }
}
