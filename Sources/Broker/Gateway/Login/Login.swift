import Authentication
import ClusterMetadata
import Environment
import KafkaProtocol

/// The SASL state of a connection. The client chooses a mechanism and authenticates in one or two steps. If its session has a limited
/// lifetime, it may re-authenticate (KIP-368).
struct Login: Sendable {
    enum Phase: Sendable {
        case begun
        /// The client has sent ApiVersions, and must now choose a mechanism.
        case asked
        ///
        /// - Parameter isBare: whether the client sends its tokens without request headers.
        case proving(Proof, isBare: Bool)
        /// A worker thread verifies a token on a copy of this value. The copy then replaces it.
        case verifying
        case loggedIn(until: Instant?)
    }

    enum Proof: Sendable {
        case plain
        case scram(ScramServer)
        case bearer(BearerServer, ProviderTokens)
    }

    /// The result of a handshake.
    enum Choice {
        case taken
        /// The mechanism is not enabled. The connection is closed.
        case unknown
        /// A handshake is not allowed in this phase. `ends` says whether the connection is closed.
        case outOfTurn(ends: Bool)
    }

    /// The result of processing a token.
    enum Step: Sendable {
        case answer([UInt8])
        case loggedIn(Principal, [UInt8])
    }

    let rules: SaslSettings
    private(set) var phase = Phase.begun
    /// The principal of the last successful authentication.
    private var principal: Principal?
    /// The mechanism of the latest handshake that has succeeded.
    private(set) var mechanism: LoginMechanism?
    /// Whether an OAuth token was rejected. The authentication fails when the client acknowledges that, which it need not do.
    private(set) var hasRejectedToken = false
    /// The name that the client has claimed, which may be unverified; nil if it has sent none.
    private(set) var claimed: String?
    /// The delegation token that the client authenticates with; nil if it uses other credentials.
    private(set) var token: DelegationToken?
    /// The lifetime of the latest session; nil if it is unlimited.
    private(set) var sessionMax: Duration?

    init(_ rules: SaslSettings) { self.rules = rules }

    /// Whether the client has authenticated at least once.
    var hasEnded: Bool { principal != nil }

    /// Whether the next frame is a token without a request header.
    var takesBareTokens: Bool {
        if case .proving(_, isBare: true) = phase { true } else { false }
    }

    var isVerifying: Bool { if case .verifying = phase { true } else { false } }

    mutating func beginVerifying() { phase = .verifying }

    /// Authentication needs no large requests, so a lower limit applies until it has succeeded.
    func frameBytesMax(_ limits: ConnectionLimits) -> Int {
        hasEnded ? limits.frameBytesMax : min(rules.frameBytesMax, limits.frameBytesMax)
    }

    /// Records an ApiVersions request. A client may send one before it authenticates.
    /// - Returns: whether the request is allowed in this phase.
    mutating func asksVersions() -> Bool {
        switch phase {
        case .begun: phase = .asked
        case .asked, .proving, .verifying: return false
        case .loggedIn: break
        }
        return true
    }

    /// Whether the client has a valid session, so that any request may be served.
    func isLoggedIn(at now: Instant) -> Bool {
        guard case .loggedIn(let end) = phase else { return false }
        return end.map { now < $0 } ?? true
    }

    /// Whether the session has ended, and the client has not begun to re-authenticate. Only SaslHandshake is accepted then (KIP-368).
    func hasExpired(at now: Instant) -> Bool {
        if case .loggedIn(let end?) = phase { now >= end } else { false }
    }

    /// Handles a SaslHandshake request.
    mutating func choose(_ name: String, isBare: Bool) -> Choice {
        switch phase {
        case .proving, .verifying: return .outOfTurn(ends: true)
        case .loggedIn(until: nil): return .outOfTurn(ends: false)
        case .begun, .asked, .loggedIn: break
        }
        guard let mechanism = LoginMechanism(name: name), rules.mechanisms.contains(mechanism) else { return .unknown }
        switch mechanism {
        case .plain: phase = .proving(.plain, isBare: isBare)
        case .scram(let mechanism): phase = .proving(.scram(ScramServer(mechanism)), isBare: isBare)
        case .oauthBearer:
            guard let tokens = rules.tokens else { return .unknown }
            phase = .proving(.bearer(BearerServer(), tokens), isBare: isBare)
        }
        self.mechanism = mechanism
        return .taken
    }

    /// Processes a token of the chosen mechanism.
    /// - Parameters:
    /// - credential: finds a user's stored SCRAM credential.
    /// - delegation: finds a delegation token by its id.
    /// - unknown: returns a fake credential for a user or token that does not exist.
    /// - Returns: nil if no mechanism was chosen.
    mutating func take(
        _ token: [UInt8], at now: Instant, _ wallTime: WallTime, credential: (String, ScramMechanism) -> ScramCredential?,
        delegation: (String) -> DelegationToken?, unknown: (String, ScramMechanism) -> ScramCredential
    ) throws(LoginRefusal) -> Step? {
        guard case .proving(let proof, let isBare) = phase else { return nil }
        switch proof {
        case .plain:
            self.token = nil
            let parts = token.split(separator: 0, omittingEmptySubsequences: false)
            // In a message that lacks a part, the second one may be the password.
            claimed = parts.count == 3 ? String(decoding: parts[1], as: UTF8.self) : nil
            return .loggedIn(try end(as: Principal(name: try rules.passwords.user(provenBy: token)), at: now), [])
        case .scram(var server):
            let mechanism = server.mechanism
            let step = try server.take(token) { user in
                self.token = nil
                claimed = user
                return credential(user, mechanism) ?? unknown(user, mechanism)
            } token: { id in
                self.token = delegation(id)
                claimed = id
                return self.token?.credentials[mechanism] ?? unknown(id, mechanism)
            }
            phase = .proving(.scram(server), isBare: isBare)
            switch step {
            case .answer(let response): return .answer(response)
            case .loggedIn(let user, let response):
                let principal = self.token.map { Principal($0.owner) } ?? Principal(name: user)
                return .loggedIn(try end(as: principal, within: self.token.map { $0.expires - wallTime }, at: now), response)
            }
        case .bearer(var server, let tokens):
            self.token = nil
            let step = try server.take(token, tokens, at: wallTime)
            phase = .proving(.bearer(server, tokens), isBare: isBare)
            switch step {
            case .refused(let response):
                hasRejectedToken = true
                return .answer(response)
            case .loggedIn(let bearer):
                return .loggedIn(try end(as: Principal(name: bearer.name), within: bearer.until - wallTime, at: now), [])
            }
        }
    }

    ///
    /// - Parameter time: how much longer the client's credential is valid; nil if it does not expire.
    private mutating func end(as proven: Principal, within time: Duration? = nil, at now: Instant) throws(LoginRefusal) -> Principal {
        if let principal, principal != proven {
            throw .changedPrincipal(from: "\(principal)", to: "\(proven)")
        }
        principal = proven
        sessionMax = [rules.sessionMax, time.map { max(.zero, $0) }].compactMap(\.self).min()
        phase = .loggedIn(until: sessionMax.map { now + $0 })
        return proven
    }
}

extension WallTime {
    fileprivate static func - (end: WallTime, begin: WallTime) -> Duration {
        .milliseconds(end.milliseconds.subtractingReportingOverflow(begin.milliseconds).partialValue)
    }
}
