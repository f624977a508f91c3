public import Authorization
import KafkaMessages
import KafkaProtocol

extension KafkaClient {
    /// The ACLs that match a filter, sorted.
    public func rules(_ filter: RuleFilter = RuleFilter()) async throws(KafkaClientError) -> [AccessRule] {
        let response = try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(
                DescribeAclsRequest.with {
                    $0.resourceTypeFilter = filter.type?.rawValue ?? 1
                    $0.resourceNameFilter = filter.name?.text
                    $0.patternTypeFilter = filter.names.rawValue
                    $0.principalFilter = filter.principal?.text
                    $0.hostFilter = filter.host?.text
                    $0.operation = filter.operation?.rawValue ?? 1
                    $0.permissionType = filter.permission?.rawValue ?? 1
                }, to: .any)
            try Self.check(response.errorCode, "ACLs", response.errorMessage)
            return response
        }
        return response.resources.flatMap { resource in
            resource.acls.compactMap { rule in
                AccessRule(
                    type: resource.resourceType, name: resource.resourceName, pattern: resource.patternType, principal: rule.principal,
                    host: rule.host, operation: rule.operation, permission: rule.permissionType)
            }
        }.sorted()
    }

    public func addRules(_ rules: [AccessRule]) async throws(KafkaClientError) {
        let request = CreateAclsRequest.with {
            $0.creations = rules.map { rule in
                .with {
                    $0.resourceType = rule.resource.type.rawValue
                    $0.resourceName = rule.resource.name.text
                    $0.resourcePatternType = rule.resource.names.rawValue
                    $0.principal = rule.principal.text
                    $0.host = rule.host.text
                    $0.operation = rule.operation.rawValue
                    $0.permissionType = rule.permission.rawValue
                }
            }
        }
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .controller)
            for (rule, result) in zip(rules, response.results) { try Self.check(result.errorCode, "\(rule)", result.errorMessage) }
        }
    }

    /// - Returns: the ACLs that were deleted.
    public func removeRules(_ filters: [RuleFilter]) async throws(KafkaClientError) -> [AccessRule] {
        let request = DeleteAclsRequest.with {
            $0.filters = filters.map { filter in
                .with {
                    $0.resourceTypeFilter = filter.type?.rawValue ?? 1
                    $0.resourceNameFilter = filter.name?.text
                    $0.patternTypeFilter = filter.names.rawValue
                    $0.principalFilter = filter.principal?.text
                    $0.hostFilter = filter.host?.text
                    $0.operation = filter.operation?.rawValue ?? 1
                    $0.permissionType = filter.permission?.rawValue ?? 1
                }
            }
        }
        var removed: Set<AccessRule> = []
        try await retryingAdmin { () async throws(KafkaClientError) in
            for result in try await self.send(request, to: .controller).filterResults {
                try Self.check(result.errorCode, "ACLs", result.errorMessage)
                for rule in result.matchingAcls {
                    let known = AccessRule(
                        type: rule.resourceType, name: rule.resourceName, pattern: rule.patternType, principal: rule.principal,
                        host: rule.host, operation: rule.operation, permission: rule.permissionType)
                    if let known { removed.insert(known) }
                }
            }
        }
        return removed.sorted()
    }
}

extension AccessRule {
    /// Returns nil for a resource type, operation or permission that this client does not know.
    fileprivate init?(type: Int8, name: String, pattern: Int8, principal: String, host: String, operation: Int8, permission: Int8) {
        guard let type = ResourceType(rawValue: type), let operation = AccessOperation(rawValue: operation),
            let permission = Permission(rawValue: permission)
        else { return nil }
        self.init(
            permission, operation, on: ResourcePattern(type, name, isPrefix: pattern == RuleFilter.Names.prefixed.rawValue), to: principal,
            from: host)
    }
}
