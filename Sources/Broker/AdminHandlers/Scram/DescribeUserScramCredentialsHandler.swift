import Authentication
import Gateway
import KafkaMessages
import KafkaProtocol

/// DescribeUserScramCredentials, v0 (KIP-554): the SCRAM users and their mechanisms. It returns no salts or keys.
struct DescribeUserScramCredentialsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState

    private typealias Result = DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult

    static func admit(_ message: inout DescribeUserScramCredentialsRequest, for access: Access) -> Admission<
        DescribeUserScramCredentialsResponse
    > {
        // As in Kafka, a denial has one result for each requested user, without the names.
        let count = message.users?.count ?? 0
        return access.toCluster(.describe) { code in
            .with {
                $0.errorCode = code
                $0.errorMessage = code.message
                $0.results = Array(repeating: .with { $0.errorCode = code }, count: count)
            }
        }
    }

    func handle(_ message: DescribeUserScramCredentialsRequest, _ request: Request) {
        let users = cluster.metadata.users
        var counts = NameTable<Int>()
        for user in message.users ?? [] { counts[user.name, default: 0] += 1 }
        let names = counts.isEmpty ? users.names : counts.names
        guard request.context.take(work: names.count) else {
            return request.respond(
                DescribeUserScramCredentialsResponse.with {
                    $0.errorCode = .policyViolation
                    $0.errorMessage = ErrorCode.policyViolation.message
                })
        }
        request.respond(
            DescribeUserScramCredentialsResponse.with {
                $0.results = names.map { name in
                    counts[name, default: 1] > 1
                        ? Self.failure(
                            name, .duplicateResource,
                            "Cannot describe SCRAM credentials for the same user twice in a single request: \(name)")
                        : Self.describe(name, users[name] ?? [:])
                }
            })
    }

    private static func describe(_ name: String, _ credentials: [ScramMechanism: ScramCredential]) -> Result {
        guard !credentials.isEmpty else {
            return failure(name, .resourceNotFound, "Attempt to describe a user credential that does not exist: \(name)")
        }
        return .with {
            $0.user = name
            $0.credentialInfos = credentials.sorted { $0.key.rawValue < $1.key.rawValue }.map { mechanism, credential in
                .with {
                    $0.mechanism = Int8(mechanism.rawValue)
                    $0.iterations = credential.iterations
                }
            }
        }
    }

    private static func failure(_ name: String, _ code: ErrorCode, _ message: String) -> Result {
        .with {
            $0.user = name
            $0.errorCode = code
            $0.errorMessage = message
        }
    }
}
