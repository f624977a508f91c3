import Environment
import Glibc
import Synchronization

/// A worker thread that writes a log. An orderly exit waits briefly for the jobs of all such threads. A crash does not.
package final class LogLane: Lane {
    private static let unfinishedJobs = Atomic<Int>(0)

    private let thread: ThreadLane

    package init(name: String) { thread = ThreadLane(name: name) }

    package func run(_ job: @escaping @Sendable () -> Void) {
        Self.unfinishedJobs.add(1, ordering: .relaxed)
        thread.run {
            job()
            LogLane.unfinishedJobs.subtract(1, ordering: .releasing)
        }
    }

    /// Waits until all logs are written, but only for about 2 s, because their reader may have stalled.
    package static func flush() {
        var pausesLeft = 400
        while pausesLeft > 0, unfinishedJobs.load(ordering: .acquiring) > 0 {
            usleep(5000)
            pausesLeft -= 1
        }
    }
}
