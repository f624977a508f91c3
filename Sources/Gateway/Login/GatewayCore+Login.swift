import Authentication
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
public import NIOCore

extension GatewayCore {
    /// Whether a request may be served: where clients log in, most need that before. Who comes too early is cut off.
    func isAdmitted(_ request: Request) -> Bool {
        let connection = request.connection
        switch request.apiKey {
        case _ where connection.authentication.login == nil, .saslHandshake: return true
        case _ where connection.authentication.login?.hasExpired(at: now) ?? false: break
        case .saslAuthenticate: return true
        case .apiVersions:
            if connection.authentication.login?.asksVersions() ?? true { return true }
            if case .proving = connection.authentication.login?.phase {
                request.respond(ApiVersionsResponse.with { $0.errorCode = .illegalSaslState })
            }
        default:
            if connection.authentication.login?.isLoggedIn(at: now) ?? true { return true }
        }
        let isLate = connection.authentication.login?.hasEnded ?? false
        let when = isLate ? "after the client's SASL session had ended" : "before the client had authenticated"
        connection.close(noteFailedLogin(of: connection, "\(request.apiKey) arrived \(when)"))
        return false
    }

    /// Logs a failed authentication, unless its address has caused the same or many others in the last minute.
    /// - Returns: the reason with which to close the connection.
    func noteFailedLogin(of connection: Connection, _ cause: String) -> CloseReason {
        let (isLogged, opensWindow) = shared.failedLogins.note(cause, from: connection.address)
        if isLogged { environment.log(.info, "client \(connection.remote) (connection \(connection.id)): \(cause)") }
        if opensWindow {
            _ = setTimer(at: now + FailedLogins.window) { [unowned self] in
                for line in shared.failedLogins.endWindow() { environment.log(.info, line) }
            }
        }
        return .authentication(cause)
    }

    /// Characters of a name that the log has: it is the client's.
    private static let userShownMax = 100

    /// Takes a token of a client that logs in. Who fails is told so late, and then cut off.
    /// - Parameter done: gets nil if no mechanism was chosen.
    func logIn(_ connection: Connection, _ token: ByteBuffer, done: @escaping (Result<[UInt8], LoginRefusal>?) -> Void) {
        guard let login = connection.authentication.login else { return done(nil) }
        connection.authentication.login?.beginVerifying()
        let (now, wallTime, metadata, settings) = (now, environment.clock.wallTime, metadata, shared.staticConfigs)
        offCore(on: environment.loginLane) { _ in
            var login = login
            let step = login.check(Array(token.readableBytesView), at: now, wallTime, by: metadata, settings)
            return (login, step)
        } done: { [unowned self] (checked: (login: Login, step: Result<Login.Step?, LoginRefusal>)) in
            guard connection.isOpen else { return }
            connection.authentication.login = checked.login
            switch checked.step {
            case .success(nil): done(nil)
            case .success(.answer(let answer)?): done(.success(answer))
            case .success(.loggedIn(let principal, let answer)?):
                connection.principal = principal
                done(.success(answer))
            case .failure(let refusal): refuse(connection, refusal) { done(.failure(refusal)) }
            }
            connection.resumeIfRelieved()
        }
    }

    private func refuse(_ connection: Connection, _ refusal: LoginRefusal, _ done: @escaping () -> Void) {
        // Nothing more of it is heard meanwhile.
        let user =
            connection.authentication.login?.claimed.map { ", as user '\(String($0.unicodeScalars.prefix(Self.userShownMax)))'" } ?? ""
        connection.finish(noteFailedLogin(of: connection, "\(refusal.cause)\(user)"))
        _ = setTimer(at: now + (connection.authentication.login?.rules.refusalDelay ?? .zero), done)
    }

    public func serve(token: ByteBuffer, _ slot: AnswerSlot, of connection: Connection) {
        logIn(connection, token) { [unowned self] result in
            guard case .success(let answer) = result else { return connection.close(.authentication("authentication failed")) }
            connections.writer.beginFrame()
            connections.writer.raw(ByteBuffer(bytes: answer))
            do {
                connection.answer(slot, try connections.writer.takeFrame())
            } catch {
                violated("encoding raw bytes must not fail: \(error)")
            }
        }
    }
}

extension Login {
    /// The same as ``take(_:at:_:credential:delegation:unknown:)``, with what the cluster knows of its users. Slow: for a lane.
    fileprivate mutating func check(
        _ token: [UInt8], at now: Instant, _ wallTime: WallTime, by metadata: MetadataImage, _ settings: [String: String]
    ) -> Result<Step?, LoginRefusal> {
        let unknownUsers = UnknownUsers(metadata, settings: settings)
        do throws(LoginRefusal) {
            return .success(
                try take(token, at: now, wallTime) { user, mechanism in
                    metadata.users[user]?[mechanism]
                } delegation: { id in
                    metadata.tokens[id].flatMap { $0.expires > wallTime ? $0 : nil }
                } unknown: { user, mechanism in
                    unknownUsers.credential(of: user, mechanism)
                })
        } catch {
            return .failure(error)
        }
    }
}
