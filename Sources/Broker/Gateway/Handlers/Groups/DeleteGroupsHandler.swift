import KafkaMessages
import KafkaProtocol

/// DeleteGroups, v0-v3.
///
/// - v1: throttle time. v2: flexible. v3: error messages.
struct DeleteGroupsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...3
    static let forwarding = ForwardingRule { $0.start($0.coordinators.deleteGroups) }

    let coordinatorClient: CoordinatorClient

    private static let messages: [ErrorCode: String] = [
        .nonEmptyGroup: "The group has members. Stop its consumers first.", .groupIdNotFound: "The group does not exist.",
        .policyViolation: "The request names too many groups.",
    ]

    static func admit(_ message: inout DeleteGroupsRequest, for access: Access) -> Admission<DeleteGroupsResponse> {
        .without(access.withhold(from: &message.groupsNames, .delete, on: .group, name: \.self)) { response, withheld in
            response.results += withheld.map { group in
                .with {
                    $0.groupId = group
                    $0.errorCode = .groupAuthorizationFailed
                }
            }
        }
    }

    func handle(_ message: DeleteGroupsRequest, _ request: Request) {
        // A duplicate group is deleted once and listed once in the response.
        var seen: Set<Name> = []
        let names = message.groupsNames.filter { seen.insert(Name($0)).inserted }
        let collector = Collector<ErrorCode>(count: names.count) { codes in
            request.respond(
                DeleteGroupsResponse.with {
                    $0.results = zip(names, codes).map { group, code in
                        .with {
                            $0.groupId = group
                            $0.errorCode = code
                            $0.errorMessage = Self.messages[code]
                        }
                    }
                })
        }
        guard request.context.take(work: names.count) else {
            for position in names.indices { collector.set(position, .policyViolation) }
            return
        }
        // A relay repeats the whole request, and would not find a group that this node has deleted.
        if names.count > 1 { request.context.relay = nil }
        let client = request.groupSession.client
        for (position, group) in names.enumerated() {
            coordinatorClient.onGroup(group, for: request) { groups, reply, decision in
                groups.delete(group, from: client, reply: reply, &decision)
            } done: { result in
                switch result {
                case .success(let code): collector.set(position, code)
                case .failure(let error): collector.set(position, ErrorCode(error, to: request.apiKey))
                }
            }
        }
    }
}
