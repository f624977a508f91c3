import DequeModule
import Environment
import Synchronization

/// Worker threads that clients share. The clients that have jobs take turns, one job each, so a client with a long queue delays another
/// by one job at most. Any thread.
final class FairWorkers: Sendable {
    private typealias Job = @Sendable () -> Void

    private struct State {
        var jobs: [ClientKey: Deque<Job>] = [:]
        /// The clients that have jobs. The first is next.
        var turns: Deque<ClientKey> = []
        var idleLanes: [Int]
    }

    private struct ClientLane: Lane {
        let workers: FairWorkers
        let client: ClientKey

        func run(_ job: @escaping @Sendable () -> Void) { workers.add(job, for: client) }
    }

    private let lanes: [any Lane]
    private let state: Mutex<State>

    init(_ lanes: [any Lane]) {
        self.lanes = lanes
        state = Mutex(State(idleLanes: Array(lanes.indices)))
    }

    /// Runs a client's jobs. They start in order, and may run concurrently.
    func lane(for client: ClientKey) -> any Lane { ClientLane(workers: self, client: client) }

    private func add(_ job: @escaping Job, for client: ClientKey) {
        let idle = state.withLock { state in
            if state.jobs[client] == nil { state.turns.append(client) }
            state.jobs[client, default: []].append(job)
            return state.idleLanes.popLast()
        }
        guard let idle else { return }
        lanes[idle].run { [self] in
            while let job = nextJob(for: idle) { job() }
        }
    }

    private func nextJob(for lane: Int) -> Job? {
        state.withLock { state in
            guard let client = state.turns.popFirst() else {
                state.idleLanes.append(lane)
                return nil
            }
            let job = state.jobs[client]?.popFirst()
            if state.jobs[client]?.isEmpty == true { state.jobs[client] = nil } else { state.turns.append(client) }
            return job
        }
    }
}
