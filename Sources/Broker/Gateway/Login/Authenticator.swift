import Authentication
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Runs the SASL authentication of connections, and rejects the requests that arrive before it. Confined to its core.
final class Authenticator {
    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let failedLogins: FailedLogins
    private let cluster: ClusterState

    init(runtime: CoreRuntime, localNode: LocalNode, failedLogins: FailedLogins, cluster: ClusterState) {
        self.runtime = runtime
        self.localNode = localNode
        self.failedLogins = failedLogins
        self.cluster = cluster
    }

    /// Prepares the authentication of a new connection, if its listener uses SASL.
    func connectionOpened(_ connection: Connection) {
        connection.authentication.login = localNode.logins[connection.listener].map { Login($0) }
    }

    /// Whether a request may be served. Closes the connection if the request needs an authentication that is missing or has expired.
    func isAdmitted(_ request: Request) -> Bool {
        let connection = request.connection
        switch request.apiKey {
        case _ where connection.authentication.login == nil, .saslHandshake: return true
        case _ where connection.authentication.login?.hasExpired(at: runtime.now) ?? false: break
        case .saslAuthenticate: return true
        case .apiVersions:
            if connection.authentication.login?.asksVersions() ?? true { return true }
            if case .proving = connection.authentication.login?.phase {
                request.respond(ApiVersionsResponse.with { $0.errorCode = .illegalSaslState })
            }
        default:
            if connection.authentication.login?.isLoggedIn(at: runtime.now) ?? true { return true }
        }
        let isLate = connection.authentication.login?.hasEnded ?? false
        let when = isLate ? "after the client's SASL session had ended" : "before the client had authenticated"
        connection.close(noteFailedLogin(of: connection, "\(request.apiKey) arrived \(when)"))
        return false
    }

    /// Logs a failed authentication, unless its address has caused the same or many others in the last minute.
    /// - Parameter audited: replaces a cause that may quote the client's token in the audit log.
    /// - Returns: the reason with which to close the connection.
    func noteFailedLogin(of connection: Connection, _ cause: String, audited: String? = nil) -> CloseReason {
        if let login = connection.authentication.login, !login.hasRejectedToken {
            audit(connection, as: login.claimed.map { Principal(name: $0) }, refusal: audited ?? cause)
        }
        let (line, opensWindow) = failedLogins.note(cause, from: connection.address, at: runtime.now)
        if let line { runtime.environment.log(.info, "client \(connection.remote) (connection \(connection.id)): \(line)") }
        if opensWindow {
            _ = runtime.setTimer(at: runtime.now + FailedLogins.window) { [unowned self] in
                for line in failedLogins.endWindow() { runtime.environment.log(.info, line) }
            }
        }
        return .authentication(cause)
    }

    /// - Parameter principal: nil for the connection's.
    private func audit(_ connection: Connection, as principal: Principal? = nil, refusal: String? = nil) {
        guard let audit = localNode.audit, audit.records(.authentication), let login = connection.authentication.login else { return }
        let client = AuditEvent.Client(
            "\(principal ?? connection.principal)", at: connection.address, on: "\(connection.listener)", id: connection.latestClientID)
        let details = [login.mechanism.map { "mechanism=\($0.name)" }, login.token.map { "token=\($0.id)" }]
        audit.record(AuditEvent(authentication: "SASL", of: client, refusal: refusal, details.compactMap(\.self)))
    }

    /// How many characters of a user name are logged. The client chooses the name.
    private static let userShownMax = 100

    /// Checks a SASL token on a worker thread. After a failure the response is delayed, and the connection is closed.
    /// - Parameter done: gets nil if no mechanism was chosen.
    func authenticate(_ connection: Connection, _ token: ByteBuffer, done: @escaping (Result<[UInt8], LoginRefusal>?) -> Void) {
        guard let login = connection.authentication.login else { return done(nil) }
        connection.authentication.login?.beginVerifying()
        let now = runtime.now
        let wallTime = runtime.environment.clock.wallTime
        let corrections = runtime.environment.clock.corrections
        let metadata = cluster.metadata
        let settings = localNode.staticConfigs
        runtime.runOnLane(runtime.environment.loginLane) { _ in
            var login = login
            let step = login.check(Array(token.readableBytesView), at: now, wallTime, corrections, by: metadata, settings)
            return (login, step)
        } done: { [unowned self] (checked: (login: Login, step: Result<Login.Step?, LoginRefusal>)) in
            guard connection.isOpen else { return }
            connection.authentication.login = checked.login
            switch checked.step {
            case .success(nil): done(nil)
            case .success(.answer(let response)?):
                if checked.login.hasRejectedToken { audit(connection, refusal: "the token is rejected") }
                done(.success(response))
            case .success(.loggedIn(let principal, let response)?):
                connection.principal = principal
                audit(connection)
                done(.success(response))
            case .failure(let refusal): refuse(connection, refusal) { done(.failure(refusal)) }
            }
            connection.resumeIfRelieved()
        }
    }

    private func refuse(_ connection: Connection, _ refusal: LoginRefusal, _ done: @escaping () -> Void) {
        // No further request is read during the delay.
        let user =
            connection.authentication.login?.claimed.map { ", as user '\(String($0.unicodeScalars.prefix(Self.userShownMax)))'" } ?? ""
        connection.finish(noteFailedLogin(of: connection, "\(refusal.cause)\(user)", audited: "\(refusal)"))
        _ = runtime.setTimer(at: runtime.now + (connection.authentication.login?.rules.refusalDelay ?? .zero), done)
    }

    /// Serves a SASL token that has no request header, as clients sent it before Kafka 1.0.
    func serveBareToken(_ token: ByteBuffer, _ slot: ResponseSlot, of connection: Connection) {
        authenticate(connection, token) { result in
            guard case .success(let response) = result else { return connection.close(.authentication("authentication failed")) }
            let connections = connection.coreConnections
            connections.writer.beginFrame()
            connections.writer.raw(ByteBuffer(bytes: response))
            do {
                connection.respond(slot, try connections.writer.takeFrame())
            } catch {
                violated("encoding raw bytes must not fail: \(error)")
            }
        }
    }
}

extension Login {
    /// Calls ``take(_:at:_:credential:delegation:unknown:)`` with the cluster's users and tokens. This is slow, so call it on a worker
    /// thread.
    fileprivate mutating func check(
        _ token: [UInt8], at now: Instant, _ wallTime: WallTime, _ corrections: ClockCorrections, by metadata: MetadataImage,
        _ settings: [String: String]
    ) -> Result<Step?, LoginRefusal> {
        let unknownUsers = UnknownUsers(metadata, settings: settings)
        do throws(LoginRefusal) {
            return .success(
                try take(token, at: now, wallTime) { user, mechanism in
                    metadata.users[user]?[mechanism]
                } delegation: { id in
                    metadata.tokens[id].map { $0.corrected(by: corrections) }.flatMap { $0.expires > wallTime ? $0 : nil }
                } unknown: { user, mechanism in
                    unknownUsers.credential(of: user, mechanism)
                })
        } catch {
            return .failure(error)
        }
    }
}
