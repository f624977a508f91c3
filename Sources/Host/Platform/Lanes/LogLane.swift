import Environment
import Glibc
import Synchronization

/// A worker thread that writes a log. The process waits briefly for the jobs of all such threads before it exits or crashes.
package final class LogLane: Lane {
    private static let unfinishedJobs = Atomic<Int>(0)
    /// By signal number. Each is written once, when its handler is installed.
    private nonisolated(unsafe) static let previousActions = UnsafeMutablePointer<sigaction>.allocate(capacity: 32)

    private static let flushesOnCrash: Void = {
        // A signal handler may neither allocate nor lock, so it must not be the first to use a static property.
        _ = unfinishedJobs.load(ordering: .relaxed)
        var action = sigaction()
        action.sa_flags = SA_ONSTACK
        action.__sigaction_handler.sa_handler = { number in
            LogLane.flush()
            sigaction(number, LogLane.previousActions + Int(number), nil)
            raise(number)
        }
        for number in [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV] {
            let status = sigaction(number, &action, previousActions + Int(number))
            invariant(status == 0, "a process must be able to handle signal \(number)")
        }
    }()

    private let thread: ThreadLane

    package init(name: String) {
        thread = ThreadLane(name: name)
        _ = Self.flushesOnCrash
    }

    package func run(_ job: @escaping @Sendable () -> Void) {
        Self.unfinishedJobs.add(1, ordering: .relaxed)
        thread.run {
            job()
            LogLane.unfinishedJobs.subtract(1, ordering: .releasing)
        }
    }

    /// Waits until all logs are written, but only for about 2 s, because their reader may have stalled. A signal handler may call it.
    package static func flush() {
        var pausesLeft = 400
        while pausesLeft > 0, unfinishedJobs.load(ordering: .acquiring) > 0 {
            poll(nil, 0, 5)
            pausesLeft -= 1
        }
    }
}
