import Glibc
import Synchronization

/// A job queue with many producers and one consumer thread, which sleeps while the queue is empty.
final class JobQueue: Sendable {
    private struct State {
        var jobs: [@Sendable () -> Void] = []
        var isClosed = false
    }

    private let state = Mutex(State())
    private let bell = Semaphore()

    func add(_ job: @escaping @Sendable () -> Void) {
        let wasEmpty = state.withLock { state in
            state.jobs.append(job)
            return state.jobs.count == 1
        }
        // The consumer takes all jobs at once, so one signal covers every job that is added until then.
        if wasEmpty { bell.signal() }
    }

    /// Makes the consumer thread exit after it has run the queued jobs.
    func close() {
        state.withLock { $0.isClosed = true }
        bell.signal()
    }

    /// Waits for jobs and takes all there are; nil when the queue is closed and empty.
    func waitForJobs() -> [@Sendable () -> Void]? {
        while true {
            let (jobs, isClosed) = state.withLock { state in
                var jobs: [@Sendable () -> Void] = []
                swap(&jobs, &state.jobs)
                return (jobs, state.isClosed)
            }
            if !jobs.isEmpty { return jobs }
            if isClosed { return nil }
            bell.wait()
        }
    }
}
