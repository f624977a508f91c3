import Gateway
import KafkaMessages
import KafkaProtocol

/// ExpireDelegationToken, v0-v2 (KIP-48): expires a token, now or after a given period.
///
/// - v2: flexible.
struct ExpireDelegationTokenHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let delegationTokens: DelegationTokens

    static func admit(_ message: inout ExpireDelegationTokenRequest, for access: Access) -> Admission<ExpireDelegationTokenResponse> {
        .served
    }

    func handle(_ message: ExpireDelegationTokenRequest, _ request: Request) {
        let period = message.expiryTimePeriodMs
        delegationTokens.changeExpiry(Array(message.hmac.readableBytesView), request, isRenewal: false) { _, now in
            period < 0 ? nil : now.later(by: period)
        } done: { code, end in
            request.respond(
                ExpireDelegationTokenResponse.with {
                    $0.errorCode = code
                    $0.expiryTimestampMs = end
                })
        }
    }
}
