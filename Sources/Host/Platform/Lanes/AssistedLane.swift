import Environment
import Synchronization

/// A worker thread that runs its jobs in order, and shares independent jobs with assistant threads.
package final class AssistedLane: Lane {
    private let lane: ThreadLane
    private let assistants: [ThreadLane]

    /// - Parameter threads: including the one that keeps the order.
    package init(name: String, threads: Int) {
        lane = ThreadLane(name: name)
        assistants = (1..<max(1, threads)).map { ThreadLane(name: "\(name)-\($0)") }
    }

    package func run(_ job: @escaping @Sendable () -> Void) { lane.run(job) }

    package func run(together jobs: [@Sendable () -> Void]) {
        guard !jobs.isEmpty else { return }
        let helping = assistants.prefix(jobs.count - 1)
        let shared = SharedJobs(jobs)
        lane.run {
            for assistant in helping {
                assistant.run {
                    shared.work()
                    shared.finished.signal()
                }
            }
            shared.work()
            for _ in helping { shared.finished.wait() }
        }
    }

    private final class SharedJobs: Sendable {
        /// Signalled once by each assistant.
        let finished = Semaphore()
        /// The jobs that no thread has taken, last first.
        private let waiting: Mutex<[@Sendable () -> Void]>

        init(_ jobs: [@Sendable () -> Void]) { waiting = Mutex(jobs.reversed()) }

        func work() {
            while let job = waiting.withLock({ $0.popLast() }) { job() }
        }
    }
}
