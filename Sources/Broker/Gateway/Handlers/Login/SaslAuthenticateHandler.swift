import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// SaslAuthenticate, v0-v2 (KIP-152): a token of the mechanism that SaslHandshake chose.
///
/// - v1: session lifetime (KIP-368). v2: flexible.
struct SaslAuthenticateHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let authenticator: Authenticator

    static func admit(_ message: inout SaslAuthenticateRequest, for access: Access) -> Admission<SaslAuthenticateResponse> {
        .served
    }

    func handle(_ message: SaslAuthenticateRequest, _ request: Request) {
        let connection = request.connection
        func refuse(_ code: ErrorCode, _ why: String) {
            request.respond(
                SaslAuthenticateResponse.with {
                    $0.errorCode = code
                    $0.errorMessage = why
                })
        }
        switch connection.authentication.login?.phase {
        case nil, .loggedIn: return refuse(.illegalSaslState, "SaslAuthenticate request received after successful authentication")
        case .begun, .asked:
            return connection.close(
                authenticator.noteFailedLogin(of: connection, "the client sent SaslAuthenticate without choosing a SASL mechanism"))
        case .verifying: return refuse(.illegalSaslState, "SaslAuthenticate request received while a token is being verified")
        case .proving: break
        }
        authenticator.authenticate(connection, message.authBytes) { result in
            switch result {
            case nil: refuse(.illegalSaslState, "no SASL mechanism was chosen")
            case .failure(let refusal): refuse(.saslAuthenticationFailed, "\(refusal)")
            case .success(let response):
                request.respond(
                    SaslAuthenticateResponse.with {
                        $0.authBytes = ByteBuffer(bytes: response)
                        if case .loggedIn = connection.authentication.login?.phase {
                            $0.sessionLifetimeMs = connection.authentication.login?.sessionMax?.milliseconds ?? 0
                        }
                    })
            }
        }
    }
}
