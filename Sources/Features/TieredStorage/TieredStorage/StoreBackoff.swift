import Environment
import Storage

/// Pauses one of a partition's jobs after the object store has failed, and remembers why.
struct StoreBackoff {
    var pausedUntil = Instant.origin
    private var pause = RetryPause(.seconds(1) ... .seconds(60))
    /// Why the last attempt failed; nil if it succeeded.
    private(set) var trouble: String?

    var isAtLongest: Bool { pause.isAtLongest }

    mutating func failed(_ why: String, at now: Instant) {
        trouble = why
        pausedUntil = now + pause.failed()
    }

    /// As ``failed(_:at:)``, and logs the cause unless it is the same as last time.
    mutating func failed(_ why: String, in partition: ArchiveSource) {
        if trouble != why { partition.environment.log(.warning, "\(partition.name) cannot be archived: \(why)") }
        failed(why, at: partition.environment.clock.now)
    }

    mutating func succeeded() {
        trouble = nil
        pause.reset()
    }
}
