import Authorization
import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol

/// DescribeAcls, v1-v3: the ACLs that match a filter.
///
/// - v1: pattern types (KIP-290). v2: flexible. v3: users as resources (KIP-373).
struct DescribeAclsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 1...3
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState
    let accessControl: AccessControl

    static func admit(_ message: inout DescribeAclsRequest, for access: Access) -> Admission<DescribeAclsResponse> {
        access.toCluster(.describe) { code in
            .with {
                $0.errorCode = code
                $0.errorMessage = code.message
            }
        }
    }

    func handle(_ message: DescribeAclsRequest, _ request: Request) {
        guard ![message.resourceTypeFilter, message.patternTypeFilter, message.operation, message.permissionType].contains(0) else {
            return request.connection.close(.server("DescribeAcls has a filter with a field of type 0 (UNKNOWN)"))
        }
        var response = DescribeAclsResponse()
        if let refusal = accessControl.aclError {
            response.errorCode = refusal
            response.errorMessage = AccessControl.aclErrorText
            return request.respond(response)
        }
        let filter = RuleFilter(
            type: message.resourceTypeFilter, name: message.resourceNameFilter, pattern: message.patternTypeFilter,
            principal: message.principalFilter, host: message.hostFilter, operation: message.operation, permission: message.permissionType)
        var latest: ResourcePattern?
        for rule in filter.map(cluster.metadata.acls.matching) ?? [] {
            if rule.resource != latest {
                latest = rule.resource
                response.resources.append(
                    .with {
                        $0.resourceType = rule.resource.type.rawValue
                        $0.resourceName = rule.resource.name.text
                        $0.patternType = rule.resource.names.rawValue
                    })
            }
            response.resources[response.resources.count - 1].acls.append(
                .with {
                    $0.principal = rule.principal.text
                    $0.host = rule.host.text
                    $0.operation = rule.operation.rawValue
                    $0.permissionType = rule.permission.rawValue
                })
        }
        request.respond(response)
    }
}
