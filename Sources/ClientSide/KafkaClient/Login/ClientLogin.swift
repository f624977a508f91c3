public import Authentication
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A client's SASL credentials and mechanism.
public struct ClientLogin: Sendable {
    public var user: String
    /// The password, or the token for OAUTHBEARER.
    public var password: String
    public var mechanism: LoginMechanism
    /// Supplies the OAUTHBEARER token for each authentication, in place of `password`.
    package var tokenSource: (@Sendable () async throws -> String)?
    /// The SASL extensions of OAUTHBEARER (KIP-342), each as `KEY=VALUE`.
    package var extensions: [String] = []
    private let salted = SaltedPassword()

    public init(user: String, password: String, mechanism: LoginMechanism = .scram(.sha512)) {
        self.user = user
        self.password = password
        self.mechanism = mechanism
    }
}

extension ClientLogin {
    /// Authenticates on a connection whose API versions are known.
    func logIn(_ pipe: RequestPipe, _ done: @escaping (Result<Void, KafkaClientError>) -> Void) {
        let handshake = SaslHandshakeRequest.with { $0.mechanism = mechanism.name }
        // Require v1: after a v0 handshake, SASL tokens are sent raw, not in SaslAuthenticate requests.
        guard pipe.versions?[.saslHandshake]?.contains(1) ?? false else {
            return done(.failure(.unsupported(.saslHandshake, at: "\(pipe.address)")))
        }
        pipe.send(handshake, version: 1) { result in
            do throws(KafkaClientError) {
                let response = try result.get()
                switch response.errorCode {
                case .none: prove(pipe, done)
                case .unsupportedSaslMechanism:
                    throw refusal(
                        .unsupportedSaslMechanism, at: pipe,
                        "the server does not offer \(mechanism.name), only \(response.mechanisms.joined(separator: ", "))")
                case .illegalSaslState:
                    throw refusal(
                        .illegalSaslState, at: pipe, "the listener does not use SASL authentication: omit --user and MARTLET_USER")
                case let code: throw refusal(code, at: pipe, nil)
                }
            } catch {
                done(.failure(error))
            }
        }
    }

    private func refusal(_ code: ErrorCode, at pipe: RequestPipe, _ detail: String?) -> KafkaClientError {
        .refused(code, about: "authentication of \(user) at \(pipe.address)", detail: detail)
    }

    private func prove(_ pipe: RequestPipe, _ done: @escaping (Result<Void, KafkaClientError>) -> Void) {
        switch mechanism {
        case .oauthBearer:
            guard let tokenSource, let loop = pipe.eventLoop else { return present(password, pipe, done) }
            loop.makeFutureWithTask(tokenSource).assumeIsolated().whenComplete { result in
                switch result {
                case .success(let token): present(token, pipe, done)
                case .failure(let error): done(.failure(refusal(.saslAuthenticationFailed, at: pipe, "\(error)")))
                }
            }
        case .plain: send([0] + Array(user.utf8) + [0] + Array(password.utf8), pipe) { done($0.map { _ in }) }
        case .scram(let mechanism):
            var client = ScramClient(mechanism, user: user, password: password, remembered: salted)
            send(client.first, pipe) { result in
                do throws(KafkaClientError) {
                    guard let proof = client.prove(to: try result.get()) else { throw strange(pipe) }
                    let asked = client
                    send(proof, pipe) { done($0.flatMap { asked.isProven(by: $0) ? .success(()) : .failure(strange(pipe)) }) }
                } catch {
                    done(.failure(error))
                }
            }
        }
    }

    private func present(_ token: String, _ pipe: RequestPipe, _ done: @escaping (Result<Void, KafkaClientError>) -> Void) {
        // Extensions follow the token, each after a separator (RFC 7628, section 3.1).
        send(BearerServer.message(with: ([token] + extensions).joined(separator: "\u{1}")), pipe) { result in
            // An empty reply means success. Otherwise it describes the failure, and the error code follows once it is acknowledged.
            guard case .success(let refusal) = result, !refusal.isEmpty else { return done(result.map { _ in }) }
            send(BearerServer.acknowledgement, pipe) { done($0.flatMap { _ in .failure(strange(pipe)) }) }
        }
    }

    /// The error for a server that does not prove that it knows the password, and so may be an impostor.
    private func strange(_ pipe: RequestPipe) -> KafkaClientError {
        refusal(.saslAuthenticationFailed, at: pipe, "the server did not prove that it knows the password")
    }

    private func send(_ token: [UInt8], _ pipe: RequestPipe, _ done: @escaping (Result<[UInt8], KafkaClientError>) -> Void) {
        let request = SaslAuthenticateRequest.with { $0.authBytes = ByteBuffer(bytes: token) }
        guard let version = pipe.versions?.highest(SaslAuthenticateRequest.self) else {
            return done(.failure(.unsupported(.saslAuthenticate, at: "\(pipe.address)")))
        }
        let began = NIODeadline.now()
        pipe.send(request, version: version) { result in
            if case .success(let response) = result { pipe.noteLogin(holdsFor: response.sessionLifetimeMs, from: began) }
            done(
                result.flatMap { response in
                    response.errorCode.isNone
                        ? .success(Array(response.authBytes.readableBytesView))
                        : .failure(refusal(response.errorCode, at: pipe, response.errorMessage))
                })
        }
    }
}
