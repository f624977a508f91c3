import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol

/// CreateAcls, v1-v3. Each ACL is created or rejected independently.
///
/// - v1: pattern types (KIP-290). v2: flexible. v3: users as resources (KIP-373).
struct CreateAclsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 1...3
    static let forwarding = ForwardingRule.never

    let accessControl: AccessControl
    let controllerClient: ControllerClient

    static func admit(_ message: inout CreateAclsRequest, for access: Access) -> Admission<CreateAclsResponse> {
        let count = message.creations.count
        return access.toCluster(.alter) { makeResponse(Array(repeating: ($0, $0.message), count: count)) }
    }

    func handle(_ message: CreateAclsRequest, _ request: Request) {
        let isWhole = message.creations.allSatisfy { rule in
            ![rule.resourceType, rule.resourcePatternType, rule.operation, rule.permissionType].contains(0)
        }
        guard isWhole else { return request.connection.close(.server("CreateAcls has an ACL with a field of type 0 (UNKNOWN)")) }
        func refuse(_ code: ErrorCode, _ text: String) {
            request.respond(Self.makeResponse(Array(repeating: (code, text), count: message.creations.count)))
        }
        guard request.context.take(work: message.creations.count) else {
            return refuse(.policyViolation, ErrorCode.policyViolation.message)
        }
        if let refusal = accessControl.aclError { return refuse(refusal, AccessControl.aclErrorText) }
        let wanted = message.creations.map { rule in
            RequestedAcl(
                resourceType: rule.resourceType, resourceName: rule.resourceName, patternType: rule.resourcePatternType,
                principal: rule.principal, host: rule.host, operation: rule.operation, permission: rule.permissionType)
        }
        controllerClient.perform(within: .adminTimeout) { image in
            image.createRules(wanted)
        } done: { result in
            switch result {
            case .failure(let error): refuse(ErrorCode(error), ErrorCode(error).message)
            case .success(let outcomes):
                request.respond(Self.makeResponse(outcomes.map { ($0.map { ErrorCode($0.kind) } ?? .none, $0?.message) }))
            }
        }
    }

    private static func makeResponse(_ outcomes: [(code: ErrorCode, message: String?)]) -> CreateAclsResponse {
        .with { $0.results = outcomes.map { outcome in .with { ($0.errorCode, $0.errorMessage) = outcome } } }
    }
}
