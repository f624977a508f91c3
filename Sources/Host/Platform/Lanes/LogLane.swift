import Environment
import Glibc
import Synchronization

/// A worker thread that writes a log. An exit waits briefly for the jobs of all such threads.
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

    /// Waits until all logs are written, but only for about `limit`, because their output may have stalled.
    package static func flush(within limit: Duration = .seconds(2)) {
        var pausesLeft = Int(limit / Duration.milliseconds(1))
        while pausesLeft > 0, unfinishedJobs.load(ordering: .acquiring) > 0 {
            usleep(1000)
            pausesLeft -= 1
        }
    }
}
