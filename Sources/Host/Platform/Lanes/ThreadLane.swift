import Environment
import Glibc

/// A single worker thread. It runs jobs one at a time, in submission order.
package final class ThreadLane: Lane {
    private let queue = JobQueue()

    /// Starts the thread.
    /// - Parameter name: seen in `top -H` and in stack traces; the system keeps 15 bytes of it.
    package init(name: String) {
        let work = Unmanaged.passRetained(Work(queue: queue, name: name))
        var thread = pthread_t()
        let status = pthread_create(
            &thread, nil,
            { work in
                // This is the pointer passed below, so it is not nil.
                Unmanaged<Work>.fromOpaque(work!).takeRetainedValue().run()
                return nil
            }, work.toOpaque())
        invariant(status == 0, "the system must be able to start the worker thread \(name) (errno \(status))")
        pthread_detach(thread)
    }

    /// The thread exits after it has run the queued jobs.
    deinit { queue.close() }

    package func run(_ job: @escaping @Sendable () -> Void) { queue.add(job) }

    private final class Work: Sendable {
        private let queue: JobQueue
        private let name: String

        init(queue: JobQueue, name: String) {
            self.queue = queue
            self.name = name
        }

        func run() {
            nameThread()
            MemoryTuning.arenas.addCurrentThread()
            defer { MemoryTuning.arenas.removeCurrentThread() }
            while let jobs = queue.waitForJobs() {
                for job in jobs { job() }
            }
        }

        /// The name is only for diagnostics, so a failure to set it is ignored.
        private func nameThread() {
            guard let file = fopen("/proc/thread-self/comm", "w") else { return }
            fputs(String(decoding: name.utf8.prefix(15), as: UTF8.self), file)
            fclose(file)
        }
    }
}
