import Authentication
import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore

/// CreateDelegationToken, v0-v3 (KIP-48): creates a temporary credential for applications.
///
/// - v2: flexible. v3: tokens for another owner (KIP-373).
struct CreateDelegationTokenHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...3
    static let forwarding = ForwardingRule.never

    let runtime: CoreRuntime
    let limitRejections: LimitRejections
    let accessControl: AccessControl
    let workers: RequestWorkers
    let controllerClient: ControllerClient
    let delegationTokens: DelegationTokens

    static func admit(_ message: inout CreateDelegationTokenRequest, for access: Access) -> Admission<CreateDelegationTokenResponse> {
        // Any authenticated user may create a token for itself. `handle` authorizes tokens for other owners.
        .served
    }

    func handle(_ message: CreateDelegationTokenRequest, _ request: Request) {
        let requester = request.context.principal
        var owner = requester
        if let (type, name) = message.owner { owner = Principal(type: type, name: name) }
        func refuse(_ code: ErrorCode) {
            request.respond(
                Self.response(owner, requester) {
                    $0.errorCode = code
                    $0.issueTimestampMs = -1
                    $0.expiryTimestampMs = -1
                    $0.maxTimestampMs = -1
                })
        }
        guard request.context.take(work: message.renewers.count) else { return refuse(.policyViolation) }
        let rules: TokenRules
        switch delegationTokens.rules(for: request) {
        case .failure(let refusal): return refuse(refusal)
        case .success(let known): rules = known
        }
        guard owner == requester || accessControl.access(of: request).allows(.createTokens, on: .user, "\(owner)") else {
            return refuse(.delegationTokenAuthorizationFailed)
        }
        guard message.renewers.allSatisfy({ $0.principalType == "User" }) else { return refuse(.invalidPrincipalType) }
        let renewers = message.renewers.map { Name("\($0.principalType):\($0.principalName)") }
        var random = runtime.environment.random(for: "delegation tokens")
        let id = "\(KafkaUUID.random(using: &random))"
        let now = runtime.environment.clock.wallTime
        let end = now.later(by: message.maxLifetimeMs > 0 ? min(message.maxLifetimeMs, rules.lifetimeMax) : rules.lifetimeMax)
        // Deriving the keys takes milliseconds, so it waits for its client's turn and counts towards its quota.
        workers.run(for: request) { [owner] () -> (DelegationToken, [UInt8]) in
            let password = rules.secret.password(of: id)
            let credentials = ScramMechanism.allCases.map { ($0, TokenSecret.credential(for: password, $0)) }
            let token = DelegationToken(
                id: id, owner: Name("\(owner)"), requester: Name("\(requester)"), renewers: renewers, issued: now,
                expires: min(end, rules.end(at: now, after: 0)), expiresAtLatest: end, fingerprint: TokenSecret.fingerprint(of: password),
                credentials: Dictionary(uniqueKeysWithValues: credentials))
            return (token, password)
        } done: { [owner] created, _ in
            let (token, password) = created
            let expiryTime = runtime.environment.clock.expiryTime
            let corrections = runtime.environment.clock.corrections
            controllerClient.perform(within: .adminTimeout) { image in
                image.createToken(token, expiryTime: expiryTime, corrections: corrections)
            } done: { result in
                switch result {
                case .failure(let error): refuse(ErrorCode(error))
                case .success(let refusal?):
                    if refusal.kind == .limitExceeded, let reason = refusal.message {
                        limitRejections.note(
                            "a delegation token", of: "\(requester)", limit: "tokens", reason: "\(requester): \(reason)",
                            in: runtime.environment)
                    }
                    refuse(ErrorCode(refusal.kind))
                case .success(nil):
                    request.respond(
                        Self.response(owner, requester) {
                            $0.tokenId = id
                            $0.hmac = ByteBuffer(bytes: password)
                            $0.issueTimestampMs = token.issued.milliseconds
                            $0.expiryTimestampMs = token.expires.milliseconds
                            $0.maxTimestampMs = token.expiresAtLatest.milliseconds
                        })
                }
            }
        }
    }

    private static func response(
        _ owner: Principal, _ requester: Principal, change: (inout CreateDelegationTokenResponse) -> Void
    ) -> CreateDelegationTokenResponse {
        .with {
            $0.principalType = owner.type
            $0.principalName = owner.name
            $0.tokenRequesterPrincipalType = requester.type
            $0.tokenRequesterPrincipalName = requester.name
            change(&$0)
        }
    }
}

extension CreateDelegationTokenRequest {
    /// Nil if the client itself is the owner.
    fileprivate var owner: (type: String, name: String)? {
        guard let type = ownerPrincipalType, let name = ownerPrincipalName, !type.isEmpty, !name.isEmpty else { return nil }
        return (type, name)
    }
}
