import Authorization
import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol

/// DeleteAcls, v1-v3: deletes the ACLs that match any of the filters, and returns them.
///
/// - v1: pattern types (KIP-290). v2: flexible. v3: users as resources (KIP-373).
struct DeleteAclsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 1...3
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState
    let accessControl: AccessControl
    let controllerClient: ControllerClient

    private typealias FilterResult = DeleteAclsResponse.DeleteAclsFilterResult

    static func admit(_ message: inout DeleteAclsRequest, for access: Access) -> Admission<DeleteAclsResponse> {
        let count = message.filters.count
        return access.toCluster(.alter) { code in .with { $0.filterResults = Array(repeating: failure(code, code.message), count: count) } }
    }

    func handle(_ message: DeleteAclsRequest, _ request: Request) {
        let isWhole = message.filters.allSatisfy { filter in
            ![filter.resourceTypeFilter, filter.patternTypeFilter, filter.operation, filter.permissionType].contains(0)
        }
        guard isWhole else { return request.connection.close(.server("DeleteAcls has a filter with a field of type 0 (UNKNOWN)")) }
        func respond(_ results: [FilterResult]) { request.respond(DeleteAclsResponse.with { $0.filterResults = results }) }
        func refuse(_ code: ErrorCode, _ text: String) { respond(Array(repeating: Self.failure(code, text), count: message.filters.count)) }
        // Each filter is compared with every ACL.
        guard request.context.take(work: message.filters.count * (1 + cluster.metadata.acls.count / 100)) else {
            return refuse(.policyViolation, ErrorCode.policyViolation.message)
        }
        if let refusal = accessControl.aclError { return refuse(refusal, AccessControl.aclErrorText) }
        let filters = message.filters.map { filter in
            RuleFilter(
                type: filter.resourceTypeFilter, name: filter.resourceNameFilter, pattern: filter.patternTypeFilter,
                principal: filter.principalFilter, host: filter.hostFilter, operation: filter.operation, permission: filter.permissionType)
        }
        controllerClient.perform(within: .adminTimeout) { image in
            image.deleteRules(filters.compactMap(\.self))
        } done: { result in
            switch result {
            case .failure(let error): refuse(ErrorCode(error), ErrorCode(error).message)
            case .success(let found):
                var next = found.makeIterator()
                respond(
                    filters.map { filter in
                        guard filter != nil, let acls = next.next() else {
                            return Self.failure(.invalidRequest, "Unknown patternFilter or entryFilter: no ACL can match it")
                        }
                        return .with {
                            $0.errorMessage = nil
                            $0.matchingAcls = acls.map(Self.describe)
                        }
                    })
            }
        }
    }

    private static func describe(_ rule: AccessRule) -> DeleteAclsResponse.DeleteAclsMatchingAcl {
        .with {
            $0.errorMessage = nil
            $0.resourceType = rule.resource.type.rawValue
            $0.resourceName = rule.resource.name.text
            $0.patternType = rule.resource.names.rawValue
            $0.principal = rule.principal.text
            $0.host = rule.host.text
            $0.operation = rule.operation.rawValue
            $0.permissionType = rule.permission.rawValue
        }
    }

    private static func failure(_ code: ErrorCode, _ text: String) -> FilterResult {
        .with {
            $0.errorCode = code
            $0.errorMessage = text
        }
    }
}
