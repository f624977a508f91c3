package import Environment
import Synchronization

/// The requests to upload everything that waits for the archive, and how far this node's services are with them. Any thread.
///
/// Whoever wants a flush repeats its request until nothing is pending. A service takes part for as long as requests keep coming, so a
/// partition whose leadership moves here in the meantime is flushed too.
package final class ArchiveFlushes: Sendable {
    package struct Progress: Equatable, Sendable {
        /// Uploads that are not done yet, and are expected to succeed.
        package var waiting = 0
        /// Uploads whose last attempt failed.
        package var failing = 0
        /// The partitions that this node leads, and whose records are all in the archive.
        package var flushed: [RaftGroupID] = []

        package init(waiting: Int = 0, failing: Int = 0) {
            self.waiting = waiting
            self.failing = failing
        }
    }

    private struct State {
        var serial = 0
        var activeUntil = Instant.origin
        /// The latest requests, oldest first.
        var requests: [(id: Int64, serial: Int)] = []
        /// By participant.
        var reports: [(serial: Int, progress: Progress)] = []
    }

    /// How often a service looks at its progress during a flush.
    package static let interval: Duration = .milliseconds(50)
    /// How long after the last request the services go on reporting.
    private static let patience: Duration = .seconds(2)
    /// Flushes that are remembered. A request for an older one begins it again.
    private static let requestsMax = 64

    private let cores: any CoreHost
    private let clock: any Environment.Clock
    private let isActive = Atomic(false)
    private let state = Mutex(State())

    init(_ environment: any NodeEnvironment) {
        cores = environment.cores
        clock = environment.clock
    }

    /// Adds a service that every flush waits for.
    /// - Returns: the number under which it reports.
    package func addParticipant() -> Int {
        state.withLock { state in
            state.reports.append((0, Progress()))
            return state.reports.count - 1
        }
    }

    package func hasBegun(_ id: Int64) -> Bool { state.withLock { state in state.requests.contains { $0.id == id } } }

    /// Begins a flush, or continues the one with this id.
    package func request(_ id: Int64) -> Progress {
        let now = clock.now
        let progress = state.withLock { state -> Progress in
            // Reports from before a pause may describe leaderships that have moved.
            if now > state.activeUntil { for index in state.reports.indices { state.reports[index].serial = 0 } }
            state.activeUntil = now + Self.patience
            isActive.store(true, ordering: .relaxed)
            if !state.requests.contains(where: { $0.id == id }) {
                state.serial += 1
                state.requests = Array(state.requests.suffix(Self.requestsMax - 1)) + [(id, state.serial)]
            }
            let serial = state.requests.first { $0.id == id }?.serial ?? state.serial
            var sum = Progress()
            for report in state.reports {
                // A later flush covers all that an earlier one does.
                let part = report.serial >= serial ? report.progress : Progress(waiting: 1)
                sum.waiting += part.waiting
                sum.failing += part.failing
                sum.flushed += part.flushed
            }
            return sum
        }
        for core in 0..<cores.coreCount { cores.wake(core: core) }
        return progress
    }

    /// The serial number of the flush to work on; nil if there is none. Each new flush has a higher one. Cheap enough for every turn.
    package func serial(at now: Instant) -> Int? {
        guard isActive.load(ordering: .relaxed) else { return nil }
        return state.withLock { state -> Int? in
            guard now > state.activeUntil else { return state.serial }
            isActive.store(false, ordering: .relaxed)
            return nil
        }
    }

    package func note(_ progress: Progress, serial: Int, from participant: Int) {
        state.withLock { $0.reports[participant] = (serial, progress) }
    }
}
