import Authentication
import KafkaMessages
import KafkaProtocol

/// SaslHandshake, v0-v1 (KIP-43): the client chooses a SASL mechanism.
///
/// - v0: the tokens follow without request headers. v1: they follow in SaslAuthenticate requests (KIP-152).
struct SaslHandshakeHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule.never

    let authenticator: Authenticator

    static func admit(_ message: inout SaslHandshakeRequest, for access: Access) -> Admission<SaslHandshakeResponse> {
        .served
    }

    func handle(_ message: SaslHandshakeRequest, _ request: Request) {
        let connection = request.connection
        func respond(_ code: ErrorCode, _ mechanisms: [LoginMechanism] = []) {
            request.respond(
                SaslHandshakeResponse.with {
                    $0.errorCode = code
                    $0.mechanisms = mechanisms.map(\.name)
                })
        }
        let mechanisms = connection.authentication.login?.rules.mechanisms ?? []
        switch connection.authentication.login?.choose(message.mechanism, isBare: request.version == 0) {
        case .taken: respond(.none, mechanisms)
        case .unknown:
            respond(.unsupportedSaslMechanism, mechanisms)
            let offered = mechanisms.map(\.name).joined(separator: ", ")
            connection.close(authenticator.noteFailedLogin(of: connection, "the client requested a SASL mechanism other than \(offered)"))
        case .outOfTurn(ends: true):
            respond(.illegalSaslState)
            connection.close(
                authenticator.noteFailedLogin(of: connection, "the client started a second SASL handshake during authentication"))
        case .outOfTurn, nil: respond(.illegalSaslState)
        }
    }
}
