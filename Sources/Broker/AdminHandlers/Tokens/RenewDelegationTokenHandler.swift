import Gateway
import KafkaMessages
import KafkaProtocol

/// RenewDelegationToken, v0-v2 (KIP-48): extends a token's expiry time.
///
/// - v2: flexible.
struct RenewDelegationTokenHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let delegationTokens: DelegationTokens

    static func admit(_ message: inout RenewDelegationTokenRequest, for access: Access) -> Admission<RenewDelegationTokenResponse> {
        // No ACL applies. The controller checks that the client may renew this token.
        .served
    }

    func handle(_ message: RenewDelegationTokenRequest, _ request: Request) {
        delegationTokens.changeExpiry(Array(message.hmac.readableBytesView), request, isRenewal: true) { rules, now in
            rules.end(at: now, after: message.renewPeriodMs)
        } done: { code, end in
            request.respond(
                RenewDelegationTokenResponse.with {
                    $0.errorCode = code
                    $0.expiryTimestampMs = end
                })
        }
    }
}
