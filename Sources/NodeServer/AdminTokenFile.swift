import Environment
import NodeConfig
import Synchronization

/// The token of the admin HTTP as its file has it now: it is replaced as certificates are, while the node runs. Read for each request that needs it, on the
/// admin HTTP's own thread: a few bytes, about once a second.
final class AdminTokenFile: Sendable {
    private struct State {
        /// The last that could be used.
        var token: String
        /// What was told of the file.
        var problem: String?
    }

    private let path: String
    private let environment: any NodeEnvironment
    private let state: Mutex<State>

    /// - Parameter token: as the file had it at the start.
    init(_ path: String, token: String, environment: any NodeEnvironment) {
        self.path = path
        self.environment = environment
        state = Mutex(State(token: token))
    }

    var token: String {
        state.withLock { state in
            do throws(AdminToken.Problem) {
                state.token = try AdminToken.read(path)
                state.problem = nil
            } catch {
                if state.problem != error.description { environment.log(.error, "admin.token-file: keeping the current token: \(error)") }
                state.problem = error.description
            }
            return state.token
        }
    }
}
