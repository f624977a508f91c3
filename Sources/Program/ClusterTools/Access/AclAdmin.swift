package import Authorization
package import KafkaClient
import KafkaProtocol

/// What `martlet acls` and the console do with ACLs.
package enum AclAdmin {
    private static let userPrefix = "User:"

    /// Adds the `User:` prefix if it is missing. The name itself may contain a colon.
    package static func principal(_ text: String) -> String { text.hasPrefix(userPrefix) ? text : userPrefix + text }

    /// Removes the `User:` prefix, if there is one. Quotas name a user without it.
    package static func user(of principal: String) -> String { String(principal.trimmingPrefix(userPrefix)) }

    /// The operations that a producer or consumer needs on this type of resource.
    package static func usualOperations(on type: ResourceType, producer: Bool, consumer: Bool) -> [AccessOperation] {
        switch type {
        case .topic: (producer ? [.write, .create] : []) + (consumer ? [.read] : [])
        case .group: consumer ? [.read] : []
        case .transactionalID: producer ? [.write] : []
        default: []
        }
    }

    /// Deletes exactly these ACLs, and none that merely covers the same resources.
    /// - Returns: those that existed.
    package static func remove(_ acls: [AccessRule], _ client: KafkaClient) async throws(KafkaClientError) -> [AccessRule] {
        let filters = acls.map { rule in
            var filter = RuleFilter()
            filter.type = rule.resource.type
            filter.name = rule.resource.name
            filter.names = rule.resource.names
            filter.principal = rule.principal
            filter.host = rule.host
            filter.operation = rule.operation
            filter.permission = rule.permission
            return filter
        }
        return try await client.removeRules(filters)
    }
}
