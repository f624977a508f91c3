import Authorization
import Coordination
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// DescribeGroups, v0-v6: classic groups, each described by its coordinator.
///
/// - v1: throttle time. v3: authorized operations (KIP-430). v4: static members. v5: flexible. v6: error text; an unknown group is an
///   error.
/// - From v5, on request: why the groups rebalanced (`ExplainRebalances`, a Martlet extension).
struct DescribeGroupsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...6
    static let forwarding = ForwardingRule { $0.start($0.coordinators.describeGroups) }

    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient

    private typealias Group = DescribeGroupsResponse.DescribedGroup

    private struct Described: Sendable {
        var group: Group
        /// The topics that the client must be allowed to describe.
        var topics: [String]
    }

    static func admit(_ message: inout DescribeGroupsRequest, for access: Access) -> Admission<DescribeGroupsResponse> {
        .without(access.withhold(from: &message.groups, .describe, on: .group, name: \.self)) { response, withheld in
            response.groups += withheld.map { group in
                .with {
                    $0.groupId = group
                    $0.errorCode = .groupAuthorizationFailed
                }
            }
        }
    }

    func handle(_ message: DescribeGroupsRequest, _ request: Request) {
        let version = request.version
        let explains = message.explainRebalances
        let checksTopics = explains && accessControl.isEnabled
        let includesOperations = message.includeAuthorizedOperations
        // As in Kafka, a duplicate group is repeated in the response. Its coordinator is queried only once.
        let asked = Distinct(message.groups.map(Name.init))
        let fanOut = GroupFanOut<Group>(count: asked.elements.count, for: request, bytes: \.wireBytes) { position in
            Self.refusal(asked.elements[position].text)
        } ask: { position, done in
            let group = asked.elements[position].text
            coordinatorClient.onGroup(group, for: request) { (groups, reply: @escaping Reply<Described>, decision) in
                let topics = checksTopics ? groups.assignedTopics(of: group) : []
                let respond: Reply<Group> = { result in reply(result.map { Described(group: $0, topics: topics) }) }
                if explains {
                    groups.describeExplained(group, version: version, reply: respond, &decision)
                } else {
                    groups.describe(group, version: version, reply: respond, &decision)
                }
            } done: { (result: Result<Described, CoordinatorError>) in
                switch result {
                case .success(let found):
                    var described = checksTopics ? Self.authorized(found, for: accessControl.access(of: request)) : found.group
                    if includesOperations, described.errorCode == .none {
                        described.authorizedOperations = accessControl.access(of: request).operations(on: .group, group)
                    }
                    done(described)
                case .failure(let error):
                    done(
                        .with {
                            $0.groupId = group
                            $0.errorCode = ErrorCode(error, to: request.apiKey)
                        })
                }
            }
        } done: { groups in
            request.respond(DescribeGroupsResponse.with { $0.groups = Self.repeated(groups, as: asked, request.context) })
        }
        fanOut.begin()
    }

    /// An explanation reveals no topic that ConsumerGroupDescribe would hide. The history can name topics that the group no longer has.
    private static func authorized(_ described: Described, for access: Access) -> Group {
        var group = described.group
        guard described.topics.allSatisfy({ access.shows(.topic, $0) }) else {
            return .with {
                $0.groupId = group.groupId
                $0.errorCode = .topicAuthorizationFailed
                $0.errorMessage = "The group has topics that the client may not describe."
            }
        }
        for rebalance in group.rebalances.indices {
            for (index, cause) in group.rebalances[rebalance].causes.enumerated()
            where Int(cause.kind) == Int(RebalanceCause.Kind.topicsChanged.rawValue) && !access.shows(.topic, cause.detail) {
                group.rebalances[rebalance].causes[index].detail = ""
            }
        }
        return group
    }

    /// The results in request order, with duplicates. The first occurrence of each group is already charged to the response's budget.
    private static func repeated(_ groups: [Group], as asked: Distinct<Name>, _ context: RequestContext) -> [Group] {
        guard asked.places.count > groups.count else { return groups }
        let bytes = groups.map(\.wireBytes)
        var reported = 0
        return asked.places.map { place in
            if place == reported {
                reported += 1
                return groups[place]
            }
            return context.take(answerBytes: bytes[place]) ? groups[place] : refusal(groups[place].groupId)
        }
    }

    private static func refusal(_ group: String) -> Group {
        .with {
            $0.groupId = group
            $0.errorCode = .policyViolation
            $0.errorMessage = "The response would be too large: request fewer groups at a time"
        }
    }
}

extension DescribeGroupsResponse.DescribedGroup {
    /// The approximate encoded size.
    fileprivate var wireBytes: Int {
        let story = rebalances.reduce(0) { $0 + 64 + $1.causes.count * 128 }
        return members.reduce(groupId.utf8.count + story + 64) { bytes, member in
            let names = member.memberId.utf8.count + member.clientId.utf8.count + member.clientHost.utf8.count
            return bytes + names + member.memberMetadata.readableBytes + member.memberAssignment.readableBytes + 32
        }
    }
}
