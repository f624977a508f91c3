package import Authorization
import Environment
import KafkaProtocol

/// An ACL as CreateAcls sends it, with raw values that are not validated yet.
package struct RequestedAcl: Sendable {
    package var resourceType: Int8
    package var resourceName: String
    /// Literal or prefixed, see `RuleFilter.Names`.
    package var patternType: Int8
    package var principal: String
    package var host: String
    package var operation: Int8
    package var permission: Int8

    package init(
        resourceType: Int8, resourceName: String, patternType: Int8, principal: String, host: String, operation: Int8, permission: Int8
    ) {
        self.resourceType = resourceType
        self.resourceName = resourceName
        self.patternType = patternType
        self.principal = principal
        self.host = host
        self.operation = operation
        self.permission = permission
    }
}

extension MetadataImage {
    /// The maximum number of ACLs in a cluster.
    package static let aclsMax = 100_000
    /// The maximum bytes of an ACL's resource name, principal and host, each.
    private static let partBytesMax = 4096

    /// Decides the creation of ACLs. Each succeeds or fails independently, and creating one that exists succeeds.
    /// - Returns: an error or nil for each ACL.
    package func createRules(_ wanted: [RequestedAcl]) -> MetadataDecision<[OperationError?]> {
        var added: Set<AccessRule> = []
        let outcomes = wanted.map { wanted -> OperationError? in
            do throws(OperationError) {
                let rule = try rule(wanted)
                guard !acls.contains(rule), !added.contains(rule) else { return nil }
                guard acls.count + added.count < Self.aclsMax else {
                    throw OperationError(.limitExceeded, "the limit of \(Self.aclsMax) ACLs is reached")
                }
                added.insert(rule)
                return nil
            } catch {
                return error
            }
        }
        return MetadataDecision(added.isEmpty ? [] : [.addRules(added.sorted())], outcomes)
    }

    /// Decides the deletion of all ACLs that match the filters.
    /// - Returns: the matching ACLs for each filter. An ACL may match several filters.
    package func deleteRules(_ filters: [RuleFilter]) -> MetadataDecision<[[AccessRule]]> {
        let found = filters.map(acls.matching)
        let removed = Set(found.joined())
        return MetadataDecision(removed.isEmpty ? [] : [.removeRules(removed.sorted())], found)
    }

    private func rule(_ wanted: RequestedAcl) throws(OperationError) -> AccessRule {
        guard let type = ResourceType(rawValue: wanted.resourceType) else { throw invalid("resourceType", wanted.resourceType) }
        guard let names = RuleFilter.Names(rawValue: wanted.patternType), names == .literal || names == .prefixed else {
            throw invalid("patternType", wanted.patternType)
        }
        guard let operation = AccessOperation(rawValue: wanted.operation) else { throw invalid("operation", wanted.operation) }
        guard let permission = Permission(rawValue: wanted.permission) else { throw invalid("permissionType", wanted.permission) }
        if type == .cluster, wanted.resourceName != ResourceType.clusterName {
            throw OperationError(.invalidRequest, "The only valid name for the CLUSTER resource is \(ResourceType.clusterName)")
        }
        guard !wanted.resourceName.isEmpty else { throw OperationError(.invalidRequest, "Invalid empty resource name") }
        guard wanted.principal.utf8.contains(UInt8(ascii: ":")) else {
            throw OperationError(
                .invalidRequest,
                "Could not parse principal from `\(wanted.principal)` (it has no colon: did you mean User:\(wanted.principal)?)")
        }
        guard max(wanted.resourceName.utf8.count, wanted.principal.utf8.count, wanted.host.utf8.count) <= Self.partBytesMax else {
            throw OperationError(.invalidRequest, "resource name, principal and host may have at most \(Self.partBytesMax) bytes each")
        }
        let resource = ResourcePattern(type, wanted.resourceName, isPrefix: names == .prefixed)
        return AccessRule(permission, operation, on: resource, to: wanted.principal, from: wanted.host)
    }

    private func invalid(_ part: String, _ number: Int8) -> OperationError {
        OperationError(.invalidRequest, "Invalid \(part) \(number): an ACL needs a specific value here")
    }
}
