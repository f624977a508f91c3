import Synchronization

/// Passes the requests of `martlet cluster init` from the admin port to the node's start-up, and the status back. Thread-safe.
///
/// A request is good for one attempt, and the command repeats it. None therefore outlasts its command, to bootstrap a cluster by surprise.
package final class InitRequests: Sendable {
    private struct State {
        var isRequested = false
        var status = InitStatus.starting
        var hasCluster = false
    }

    private let state = Mutex(State())

    package init() {}

    package var status: InitStatus { state.withLock { $0.status } }

    /// Why the node's cores are not running yet.
    package var obstacle: String { state.withLock { $0.hasCluster ? InitStatus.starting.message : $0.status.message } }

    package func request() { state.withLock { $0.isRequested = true } }

    /// Whether a request has arrived since the previous call.
    package func takeRequest() -> Bool {
        state.withLock { state in
            defer { state.isRequested = false }
            return state.isRequested
        }
    }

    package func report(_ status: InitStatus, hasCluster: Bool) {
        state.withLock { $0 = State(isRequested: $0.isRequested, status: status, hasCluster: hasCluster) }
    }
}
