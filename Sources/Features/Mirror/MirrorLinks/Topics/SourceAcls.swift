import Authorization
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls

/// What a source reports about its ACLs.
enum SourceAcls: Sendable {
    case noAuthorizer
    case hidden(ErrorCode)
    case listed([RequestedAcl])

    static var request: DescribeAclsRequest {
        .with {
            // 1 stands for any.
            $0.resourceTypeFilter = 1
            $0.patternTypeFilter = 1
            $0.operation = 1
            $0.permissionType = 1
            $0.resourceNameFilter = nil
            $0.principalFilter = nil
            $0.hostFilter = nil
        }
    }

    static func read(from client: SourceClient, done: @escaping (Result<SourceAcls, SourceFailure>) -> Void) {
        client.sendToAny(request) { result in
            switch result {
            case .failure(let failure): done(failure.kind == .unsupported ? .success(.noAuthorizer) : .failure(failure))
            case .success(let response) where response.errorCode == .securityDisabled: done(.success(.noAuthorizer))
            case .success(let response) where !response.errorCode.isNone: done(.success(.hidden(response.errorCode)))
            case .success(let response):
                let acls = response.resources.flatMap { resource in
                    resource.acls.map {
                        RequestedAcl(
                            resourceType: resource.resourceType, resourceName: resource.resourceName, patternType: resource.patternType,
                            principal: $0.principal, host: $0.host, operation: $0.operation, permission: $0.permissionType)
                    }
                }
                done(.success(.listed(acls)))
            }
        }
    }

    static func unreadable(_ failure: SourceFailure) -> MirrorFinding {
        MirrorFinding(.sourceUnavailable, "the source's ACLs cannot be read: \(failure)")
    }

    /// The ACLs that this cluster can store, and why it cannot store the others.
    static func parse(_ acls: [RequestedAcl]) -> (valid: Set<AccessRule>, reasons: [String]) {
        // In an image without ACLs, every valid one counts as added.
        let parsed = MetadataImage().createRules(acls)
        var valid = Set<AccessRule>()
        for case .addRules(let rules) in parsed.commands { valid.formUnion(rules) }
        return (valid, parsed.value.compactMap { $0?.message })
    }
}
