import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore

/// DescribeDelegationToken, v0-v3 (KIP-48): the tokens that a client owns, has requested or may renew, and those that ACLs let it see.
///
/// - v2: flexible. v3: the token's requester (KIP-373).
struct DescribeDelegationTokenHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...3
    static let forwarding = ForwardingRule.never

    let runtime: CoreRuntime
    let cluster: ClusterState
    let accessControl: AccessControl
    let delegationTokens: DelegationTokens

    private typealias Token = DescribeDelegationTokenResponse.DescribedDelegationToken

    static func admit(_ message: inout DescribeDelegationTokenRequest, for access: Access) -> Admission<DescribeDelegationTokenResponse> {
        // `handle` omits the tokens that the client may not see.
        .served
    }

    func handle(_ message: DescribeDelegationTokenRequest, _ request: Request) {
        func refuse(_ code: ErrorCode) { request.respond(DescribeDelegationTokenResponse.with { $0.errorCode = code }) }
        guard request.context.take(work: message.owners?.count ?? 0) else { return refuse(.policyViolation) }
        let rules: TokenRules
        switch delegationTokens.rules(for: request) {
        case .failure(let refusal): return refuse(refusal)
        case .success(let known): rules = known
        }
        let asked = message.owners.map { Set($0.map { Name("\($0.principalType):\($0.principalName)") }) }
        let access = accessControl.access(of: request)
        let principal = Name("\(request.context.principal)")
        let now = runtime.environment.clock.wallTime
        let corrections = runtime.environment.clock.corrections
        let tokens = cluster.metadata.tokens.inOrder.map { $0.value.corrected(by: corrections) }.filter { token in
            guard token.expires >= now, asked?.contains(where: token.concerns) ?? true else { return false }
            return token.concerns(principal) || access.shows(.delegationToken, token.id)
                || access.shows(.user, token.owner.text, for: .describeTokens)
        }
        request.respond(
            DescribeDelegationTokenResponse.with { $0.tokens = tokens.map { Self.describe($0, rules.secret.password(of: $0.id)) } })
    }

    private static func describe(_ token: DelegationToken, _ password: [UInt8]) -> Token {
        .with {
            let owner = Principal(token.owner)
            let requester = Principal(token.requester)
            $0.principalType = owner.type
            $0.principalName = owner.name
            $0.tokenRequesterPrincipalType = requester.type
            $0.tokenRequesterPrincipalName = requester.name
            $0.issueTimestamp = token.issued.milliseconds
            $0.expiryTimestamp = token.expires.milliseconds
            $0.maxTimestamp = token.expiresAtLatest.milliseconds
            $0.tokenId = token.id
            $0.hmac = ByteBuffer(bytes: password)
            $0.renewers = token.renewers.map(Principal.init).map { renewer in
                .with {
                    $0.principalType = renewer.type
                    $0.principalName = renewer.name
                }
            }
        }
    }
}
