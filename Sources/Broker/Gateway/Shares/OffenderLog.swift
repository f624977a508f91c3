import Environment
import Synchronization

/// A way in which a client burdens a node.
enum Offence: Hashable, Sendable {
    /// It holds memory with requests that it does not finish, or with too many large ones.
    case requestMemory
    /// The node closes its connections, because their requests get no memory.
    case closedForMemory
    /// It sends requests with too many names, or with too long ones.
    case oversizedRequests
    case decompression
    case offsetCommits
    case groupJoins
    /// The node closes its connections for any other reason.
    case closedConnections

    /// Log lines for one client in one ``OffenderLog/period``. Connections are closed for many different reasons, each worth a line.
    var linesMax: Int { self == .closedConnections ? 100 : 1 }
}

/// Limits the log lines about clients that burden the node, so that the log names such a client but is not filled by it. Any thread.
final class OffenderLog: Sendable {
    private struct Key: Hashable {
        var client: ClientKey
        var offence: Offence
    }

    private struct State {
        var lines: [Key: Int] = [:]
        var end = Instant.origin
    }

    /// A period begins with its first line. When it ends, all counts are reset.
    static let period = Duration.seconds(600)
    /// Clients and offences that are remembered. At the limit further ones are logged at debug level until the period ends.
    static let entriesMax = 1000

    private let state = Mutex(State())

    /// Counts a line.
    /// - Returns: whether it is within the limits.
    func admits(_ offence: Offence, of client: ClientKey, at now: Instant) -> Bool {
        state.withLock { state in
            if now >= state.end { state = State(end: now + Self.period) }
            let key = Key(client: client, offence: offence)
            let lines = state.lines[key] ?? 0
            guard lines < offence.linesMax, lines > 0 || state.lines.count < Self.entriesMax else { return false }
            state.lines[key] = lines + 1
            return true
        }
    }

    /// Logs a warning about a connection's client, or a debug line if the client was recently logged for this offence.
    func report(_ offence: Offence, of connection: Connection, in environment: any NodeEnvironment, _ text: @autoclosure () -> String) {
        let isAnonymous = connection.principal == .anonymous
        let client = isAnonymous ? ClientKey.address(connection.address) : connection.memory.share.key
        let isAdmitted = admits(offence, of: client, at: environment.clock.now)
        guard offence != .closedConnections else {
            return environment.log(isAdmitted ? .info : .debug, "client \(connection.remote) (connection \(connection.id)): \(text())")
        }
        func line() -> String {
            let user = isAnonymous ? "" : ", \(Self.printable(connection.principal))"
            let note = isAdmitted ? " (logged once in \(Self.period.milliseconds / 60_000) minutes for this client)" : ""
            return "client \(connection.remote) (connection \(connection.id)\(user)): \(text())\(note)"
        }
        environment.log(isAdmitted ? .warning : .debug, line())
    }

    /// Quoted, escaped and shortened: a client may have chosen the name.
    private static func printable(_ principal: Principal) -> String {
        String("\(principal)".unicodeScalars.prefix(100)).debugDescription
    }
}
