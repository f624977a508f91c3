import Authentication
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol

/// What the handlers of delegation tokens have in common.
struct DelegationTokens {
    let localNode: LocalNode
    let controllerClient: ControllerClient

    /// The node's settings for tokens. Anonymous clients, and clients that authenticated with a token, may not send token requests.
    func rules(for request: Request) -> Result<TokenRules, ErrorCode> {
        if request.isAuthenticatedByToken || request.context.principal == .anonymous { return .failure(.delegationTokenRequestNotAllowed) }
        return localNode.tokens.map { .success($0) } ?? .failure(.delegationTokenAuthDisabled)
    }

    /// Changes the expiry time of the token that has this password.
    /// - Parameters:
    ///   - isRenewal: the client wants the token to last.
    ///   - end: computes the new expiry time; nil: the token expires now.
    ///   - done: gets the error code, and the new expiry time in milliseconds.
    func changeExpiry(
        _ password: [UInt8], _ request: Request, isRenewal: Bool, end: @escaping @Sendable (TokenRules, WallTime) -> WallTime?,
        done: @escaping (ErrorCode, Int64) -> Void
    ) {
        let rules: TokenRules
        switch self.rules(for: request) {
        case .failure(let refusal): return done(refusal, -1)
        case .success(let known): rules = known
        }
        let fingerprint = TokenSecret.fingerprint(of: password)
        let principal = Name("\(request.context.principal)")
        let now = localNode.environment.clock.wallTime
        let mayShorten = !isRenewal || !localNode.environment.clock.hasGoneBack
        let corrections = localNode.environment.clock.corrections
        controllerClient.perform(within: .adminTimeout) { image in
            image.changeToken(fingerprint, by: principal, at: now, to: end(rules, now), mayShorten: mayShorten, corrections: corrections)
        } done: { result in
            switch result {
            case .failure(let error): done(ErrorCode(error), -1)
            case .success(.failure(let refusal)): done(ErrorCode(refusal.kind), 0)
            case .success(.success(let end)): done(.none, end.milliseconds)
            }
        }
    }
}
