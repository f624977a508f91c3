public import Environment
public import Synchronization

/// A queue through which any thread can pass jobs to a core's owner. It wakes the core once per turn, however many jobs arrive.
///
/// Jobs run in the order in which they were posted. A job may run only short, synchronous work.
///
/// Inlinable, because the owners are classes of other modules. Without specialisation, type metadata would be looked up in every turn.
public final class Inbox<Owner: AnyObject>: Sendable {
    public typealias Job = @Sendable (Owner) -> Void

    @usableFromInline
    struct State {
        @usableFromInline var jobs: [Job] = []
        @usableFromInline var closed = false
        /// Whether the core has been woken for the queued jobs.
        @usableFromInline var isWoken = false

        @inlinable init() {}
    }

    @usableFromInline let state = Mutex(State())
    @usableFromInline let host: any CoreHost
    @usableFromInline let core: Int

    @inlinable
    public init(host: any CoreHost, core: Int) {
        self.host = host
        self.core = core
    }

    /// May be called from any thread. After ``close()``, jobs are dropped.
    @inlinable
    public func post(_ job: @escaping Job) {
        let wake = state.withLock { state in
            guard !state.closed else { return false }
            state.jobs.append(job)
            defer { state.isWoken = true }
            return !state.isWoken
        }
        if wake { host.wake(core: core) }
    }

    /// Like ``post(_:)``, for a sender that may have more jobs. It must call ``wakeForJobs()`` after the last one.
    @inlinable
    public func postWithoutWaking(_ job: @escaping Job) {
        state.withLock { state in if !state.closed { state.jobs.append(job) } }
    }

    /// Wakes the core, unless it has taken the jobs or has been woken for them.
    @inlinable
    public func wakeForJobs() {
        let wake = state.withLock { state in
            guard !state.jobs.isEmpty, !state.isWoken else { return false }
            state.isWoken = true
            return true
        }
        if wake { host.wake(core: core) }
    }

    /// Runs the queued jobs. Call it only on the owner's core. Jobs posted meanwhile wake the core and run in its next turn.
    @inlinable
    public func drain(for owner: Owner) {
        let jobs = state.withLock { state -> [Job] in
            guard !state.jobs.isEmpty else { return [] }
            let jobs = state.jobs
            state.jobs = []
            state.isWoken = false
            return jobs
        }
        for job in jobs { job(owner) }
    }

    @inlinable
    public func close() {
        // Release the jobs outside the lock: a deinitializer of something that they capture may post a job.
        let dropped = state.withLock { state in
            state.closed = true
            defer { state.jobs = [] }
            return state.jobs
        }
        withExtendedLifetime(dropped) {}
    }
}
