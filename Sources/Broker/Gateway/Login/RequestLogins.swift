import Authentication
import ClusterMetadata
import Environment
import KafkaProtocol
import Synchronization

/// Verifies credentials that come with every request, as in HTTP, against the users and tokens of a SASL listener. Any thread.
package final class RequestLogins: Sendable {
    package enum Credentials: Hashable, Sendable {
        /// A user and a password, or a delegation token's id and HMAC.
        case basic(user: [UInt8], password: [UInt8])
        case bearer(String)
    }

    private struct Session {
        var principal: Principal
        var until: WallTime
        /// The stored credential that the password matched. The session ends when that changes.
        var stored: ScramCredential?
    }

    /// At the limit, all sessions are forgotten.
    private static let sessionsMax = 4096
    /// After this time, credentials are verified again. The keys of a token's provider may have changed.
    private static let sessionMilliseconds: Int64 = 60_000
    /// Verifications that may wait for the worker thread. Addresses divide them by `FairShare`.
    private static let waitingMax = 512

    private let settings: SaslSettings
    private let environment: any NodeEnvironment
    private let metadata: MetadataCell
    private let auditLog: AuditLog?
    private let sessions = Mutex<[Credentials: Session]>([:])
    private let waiting = Mutex<[String: Int]>([:])
    private let failures = LogLimiter<String>(per: .seconds(60), keysMax: FailedLogins.addressesMax)

    /// Nil if the listener does not use SASL.
    package init?(listener: ListenerName, of gateway: GatewayShared) {
        guard let settings = gateway.localNode.logins[listener] else { return nil }
        self.settings = settings
        environment = gateway.localNode.environment
        metadata = gateway.metadata
        auditLog = gateway.localNode.audit
    }

    /// How long to delay the response to wrong credentials.
    package var refusalDelay: Duration { settings.refusalDelay }

    /// - Parameter done: gets nil for wrong credentials. It is called at once if they were verified recently.
    /// - Returns: false if too many verifications are waiting. `done` is not called then.
    package func authenticate(_ credentials: Credentials, from address: String, done: @escaping @Sendable (Principal?) -> Void) -> Bool {
        if let principal = remembered(credentials) {
            done(principal)
            return true
        }
        let isAdmitted = waiting.withLock { waiting in
            let own = waiting[address, default: 0] + 1
            guard FairShare.allows(own: own, total: waiting.values.reduce(1, +), limit: Self.waitingMax) else { return false }
            waiting[address] = own
            return true
        }
        guard isAdmitted else { return false }
        environment.loginLane.run { [self] in
            waiting.withLock { $0[address] = $0[address].flatMap { $0 > 1 ? $0 - 1 : nil } }
            done(remembered(credentials) ?? logIn(credentials, from: address))
        }
        return true
    }

    private func remembered(_ credentials: Credentials) -> Principal? {
        guard let session = sessions.withLock({ $0[credentials] }), environment.clock.wallTime < session.until else { return nil }
        guard let stored = session.stored, case .basic(let user, _) = credentials else { return session.principal }
        return mechanisms.contains { account(user, $0)?.stored == stored } ? session.principal : nil
    }

    private func logIn(_ credentials: Credentials, from address: String) -> Principal? {
        do {
            let session = try verify(credentials)
            sessions.withLock { sessions in
                if sessions.count >= Self.sessionsMax { sessions = [:] }
                sessions[credentials] = session
            }
            audit(credentials, of: session.principal, from: address, refusal: nil)
            return session.principal
        } catch {
            var claimed = Principal.anonymous
            // Without a password, the user's place may hold a token.
            if case .basic(let user, let password) = credentials, !password.isEmpty {
                claimed = Principal(name: String(decoding: user, as: UTF8.self))
            }
            audit(credentials, of: claimed, from: address, refusal: "\(error)")
            if let admitted = failures.admit(address, at: environment.clock.now) {
                environment.log(.info, admitted.line("HTTP client \(address): \(error.cause)"))
            }
            return nil
        }
    }

    private func audit(_ credentials: Credentials, of principal: Principal, from address: String, refusal: String?) {
        let method = if case .basic = credentials { "Basic" } else { "Bearer" }
        let client = AuditEvent.Client("\(principal)", at: address, on: AuditEvent.Client.registry)
        auditLog?.record(AuditEvent(authentication: method, of: client, refusal: refusal))
    }

    private func verify(_ credentials: Credentials) throws(LoginRefusal) -> Session {
        let now = environment.clock.wallTime
        let until = WallTime(milliseconds: now.milliseconds + Self.sessionMilliseconds)
        switch credentials {
        case .bearer(let token):
            guard let tokens = settings.tokens else { throw .wrongCredentials(LoginMechanism.oauthBearer.name) }
            do throws(TokenRefusal) {
                let bearer = try tokens.bearer(of: token, at: now)
                return Session(principal: Principal(name: bearer.name), until: min(until, bearer.until))
            } catch {
                throw .token(error)
            }
        case .basic(let user, let password):
            for mechanism in mechanisms {
                // An unknown user takes as long as a known one.
                let known = account(user, mechanism)
                let stored = known?.stored ?? .ofNobody("", mechanism, secret: "unused")
                guard stored.matches(String(decoding: password, as: UTF8.self), mechanism), let known else { continue }
                return Session(principal: known.principal, until: until, stored: stored)
            }
            guard settings.mechanisms.contains(.plain) else { throw .wrongPassword }
            return Session(principal: Principal(name: try settings.passwords.user(provenBy: [0] + user + [0] + password)), until: until)
        }
    }

    private var mechanisms: [ScramMechanism] { ScramMechanism.allCases.filter { settings.mechanisms.contains(.scram($0)) } }

    private func account(_ user: [UInt8], _ mechanism: ScramMechanism) -> (principal: Principal, stored: ScramCredential)? {
        let image = metadata.current
        let name = String(decoding: user, as: UTF8.self)
        if let stored = image.users[name]?[mechanism] { return (Principal(name: name), stored) }
        let now = environment.clock.wallTime
        guard let token = image.tokens[name], token.corrected(by: environment.clock.corrections).expires > now else { return nil }
        return token.credentials[mechanism].map { (Principal(token.owner), $0) }
    }
}
