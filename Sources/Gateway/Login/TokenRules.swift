import Authentication
import ClusterMetadata
import Environment
import KafkaProtocol

/// How this node makes delegation tokens.
struct TokenRules: Sendable {
    let secret: TokenSecret
    /// Milliseconds that a token may last, however often it is prolonged.
    let lifetimeMax: Int64
    /// Milliseconds until it ends if nobody prolongs it.
    let expiry: Int64

    /// - Returns: nil if there are none without a secret.
    init?(_ settings: [String: String]) {
        let key = BrokerConfigs.delegationTokenSecretKey.value(in: settings)
        guard !key.isEmpty else { return nil }
        secret = TokenSecret(key)
        lifetimeMax = BrokerConfigs.delegationTokenMaxLifetimeMilliseconds.value(in: settings)
        expiry = BrokerConfigs.delegationTokenExpiryTimeMilliseconds.value(in: settings)
    }

    /// When a token ends that is to last for so long; nothing and less mean as long as may be.
    func end(at now: WallTime, after wanted: Int64) -> WallTime { now.later(by: wanted > 0 ? min(wanted, expiry) : expiry) }
}

extension WallTime {
    /// What clients ask for may be more than there is time.
    func later(by milliseconds: Int64) -> WallTime {
        let (sum, overflow) = self.milliseconds.addingReportingOverflow(milliseconds)
        return WallTime(milliseconds: overflow ? .max : sum)
    }
}

extension GatewayCore {
    /// How tokens are made, for a client that may ask about them: whom nobody knows has none to give, nor has who came by one.
    func tokenRules(for request: Request) -> Result<TokenRules, ErrorCode> {
        let isByToken = request.connection.authentication.login?.token != nil
        if isByToken || request.context.principal == .anonymous { return .failure(.delegationTokenRequestNotAllowed) }
        return shared.tokens.map { .success($0) } ?? .failure(.delegationTokenAuthDisabled)
    }
}

extension GatewayCore {
    /// Changes when a token ends, for who shows its password.
    /// - Parameters:
    ///   - end: nil: now.
    ///   - done: gets when it ends, or why it is not changed.
    func changeToken(
        _ password: [UInt8], _ request: Request, end: @escaping @Sendable (TokenRules, WallTime) -> WallTime?,
        done: @escaping (ErrorCode, Int64) -> Void
    ) {
        let rules: TokenRules
        switch tokenRules(for: request) {
        case .failure(let refusal): return done(refusal, -1)
        case .success(let known): rules = known
        }
        let (fingerprint, principal) = (TokenSecret.fingerprint(of: password), Name("\(request.context.principal)"))
        let now = environment.clock.wallTime
        onController { image in
            image.changeToken(fingerprint, by: principal, at: now, to: end(rules, now))
        } done: { result in
            switch result {
            case .failure(let error): done(ErrorCode(error), -1)
            case .success(.failure(let refusal)): done(ErrorCode(refusal.kind), 0)
            case .success(.success(let end)): done(.none, end.milliseconds)
            }
        }
    }
}
