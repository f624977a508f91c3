import Environment
import NodeConfig
import Synchronization

/// The admin token from its file, which can be replaced while the node runs. The file is read for each request that needs the token, on the
/// admin server's thread. That is a few bytes, about once a second.
final class AdminTokenFile: Sendable {
    private struct State {
        /// The last valid token.
        var token: String
        /// The last problem with the file that was logged.
        var problem: String?
    }

    private let path: String
    private let environment: any NodeEnvironment
    private let state: Mutex<State>

    /// - Parameter token: the token that was read at startup.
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
