import Authorization
import Coordination
import GroupCoordinator
package import KafkaProtocol

/// One group in a response to ConsumerGroupDescribe, ShareGroupDescribe or StreamsGroupDescribe.
package protocol DescribableGroup: WireStruct {
    associatedtype TopicNames: Sequence<String>

    /// The fields of a group that is not described.
    static var blank: Self { get }
    var groupId: String { get set }
    var errorCode: ErrorCode { get set }
    var errorMessage: String? { get set }
    var authorizedOperations: Int32 { get set }
    /// The topics that the client must be allowed to describe.
    var revealedTopics: TopicNames { get }
    /// The approximate encoded size.
    var wireBytes: Int { get }
}

extension DescribableGroup {
    package static var blank: Self { Self() }

    package static func failure(_ name: String, _ code: ErrorCode, _ message: String? = nil) -> Self {
        var group = blank
        group.groupId = name
        group.errorCode = code
        group.errorMessage = message
        return group
    }
}

/// Has each group of a request described by its coordinator.
package struct GroupDescribeQuery<Group: DescribableGroup> {
    private let request: Request
    private let accessControl: AccessControl
    private let includesOperations: Bool

    package init(_ request: Request, _ accessControl: AccessControl, includesOperations: Bool) {
        self.request = request
        self.accessControl = accessControl
        self.includesOperations = includesOperations
    }

    /// - Parameter isEnabled: whether the cluster serves this type of group.
    package func describe(
        _ names: [String], through coordinators: CoordinatorClient, isEnabled: @autoclosure @escaping () -> Bool = true,
        operation: @escaping (_ name: String) -> GroupOperation<Group>, done: @escaping ([Group]) -> Void
    ) {
        let fanOut = GroupFanOut<Group>(count: names.count, for: request, bytes: \.wireBytes) { position in
            .failure(names[position], .policyViolation, "The response would be too large: request fewer groups at a time")
        } ask: { position, done in
            let name = names[position]
            guard isEnabled() else { return done(.failure(name, .unsupportedVersion)) }
            guard !name.isEmpty else { return done(.failure(name, .invalidGroupId)) }
            coordinators.onGroup(name, for: request, operation(name)) { result in
                switch result {
                case .success(let group): done(authorized(group))
                case .failure(let error): done(.failure(name, ErrorCode(error, to: request.apiKey)))
                }
            }
        } done: { groups in
            done(groups)
        }
        fanOut.begin()
    }

    /// As in Kafka, a group is not described at all if it has a topic that the client may not describe.
    private func authorized(_ group: Group) -> Group {
        guard group.errorCode.isNone else { return group }
        let access = accessControl.access(of: request)
        guard !accessControl.isEnabled || group.revealedTopics.allSatisfy({ access.shows(.topic, $0) }) else {
            return .failure(group.groupId, .topicAuthorizationFailed, "The group has topics that the client may not describe.")
        }
        var group = group
        if includesOperations { group.authorizedOperations = access.operations(on: .group, group.groupId) }
        return group
    }
}
