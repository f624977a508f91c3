import Environment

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
}

/// Limits the log lines about clients that burden the node, so that the log names such a client but is not filled by it. Any thread.
final class OffenderLog: Sendable {
    private struct Key: Hashable {
        var client: ClientKey
        var offence: Offence
    }

    static let period = Duration.seconds(600)
    /// Clients and offences that are remembered. At the limit further ones are logged at debug level until a period ends.
    static let entriesMax = 1000

    private let offences = LogLimiter<Key>(per: OffenderLog.period, keysMax: OffenderLog.entriesMax)
    /// Connections are closed for many different reasons, each worth a line.
    private let closings = LogLimiter<Key>(lines: 100, per: OffenderLog.period, keysMax: OffenderLog.entriesMax)

    /// Counts a line.
    /// - Returns: whether it is within the limits.
    func admits(_ offence: Offence, of client: ClientKey, at now: Instant) -> Bool {
        (offence == .closedConnections ? closings : offences).admit(Key(client: client, offence: offence), at: now) != nil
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
