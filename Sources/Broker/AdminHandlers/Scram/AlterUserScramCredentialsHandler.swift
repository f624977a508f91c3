import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol

/// AlterUserScramCredentials, v0 (KIP-554): sets and deletes SCRAM credentials. Passwords arrive salted.
struct AlterUserScramCredentialsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule.never

    let controllerClient: ControllerClient

    static func admit(_ message: inout AlterUserScramCredentialsRequest, for access: Access) -> Admission<AlterUserScramCredentialsResponse>
    {
        let users = Distinct(message.deletions.map { Name($0.name) } + message.upsertions.map { Name($0.name) }).elements
        return access.toCluster(.alter) { code in
            .with {
                $0.results = users.map { user in
                    .with {
                        $0.user = user.text
                        $0.errorCode = code
                        $0.errorMessage = code.message
                    }
                }
            }
        }
    }

    func handle(_ message: AlterUserScramCredentialsRequest, _ request: Request) {
        let changes =
            message.deletions.map { CredentialChange(user: $0.name, mechanism: $0.mechanism) }
            + message.upsertions.map { new in
                CredentialChange(
                    user: new.name, mechanism: new.mechanism,
                    credential: NewCredential(
                        salt: Array(new.salt.readableBytesView), saltedPassword: Array(new.saltedPassword.readableBytesView),
                        iterations: new.iterations,
                        keys: new.storedKey.readableBytes == 0
                            ? nil : (Array(new.storedKey.readableBytesView), Array(new.serverKey.readableBytesView))))
            }
        func respond(_ results: [(user: String, code: ErrorCode, message: String?)]) {
            request.respond(
                AlterUserScramCredentialsResponse.with {
                    $0.results = results.map { result in
                        .with {
                            $0.user = result.user
                            $0.errorCode = result.code
                            $0.errorMessage = result.message
                        }
                    }
                })
        }
        guard request.context.take(work: changes.count) else {
            return respond(changes.prefix(1).map { ($0.user, .policyViolation, ErrorCode.policyViolation.message) })
        }
        controllerClient.perform(within: .adminTimeout) { image in
            image.alterCredentials(changes)
        } done: { result in
            switch result {
            case .success(let outcomes):
                respond(outcomes.map { ($0.user, $0.refusal.map { ErrorCode($0.kind) } ?? .none, $0.refusal?.message) })
            case .failure(let error):
                respond(changes.map { ($0.user, ErrorCode(error), ErrorCode(error).message) })
            }
        }
    }
}
