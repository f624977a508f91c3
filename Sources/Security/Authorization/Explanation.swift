public import KafkaProtocol

/// Why an operation is allowed or denied.
public enum Explanation: Hashable, Sendable {
    case superUser
    case rule(AccessRule)
    /// The resource has no ACL, and `allow.everyone.if.no.acl.found` is set.
    case unruled
    /// No ACL allows the operation.
    case nothing

    public var isAllowed: Bool {
        switch self {
        case .superUser, .unruled: true
        case .nothing: false
        case .rule(let rule): rule.permission == .allow
        }
    }
}

extension AccessRule {
    /// Whether the ACL's principal and host match this client.
    public func names(_ principal: Name, at address: String) -> Bool {
        (self.principal == principal || self.principal == Self.everybody) && HostRange(host.text).contains(IPAddress(address)?.bytes)
    }

    private func decides(_ operation: AccessOperation) -> Bool {
        let decided: OperationSet = permission == .allow ? .allowed(by: self.operation) : .denied(by: self.operation)
        return decided.contains(OperationSet(operation))
    }

    /// Finds the deciding ACL by scanning all of them. Nodes use ``Rights``, which gives the same verdict faster.
    public static func explanation(
        for principal: Name, at address: String, _ operation: AccessOperation, on type: ResourceType, _ name: String,
        by acls: [AccessRule],
        _ settings: Authorizer.Settings
    ) -> Explanation {
        if settings.superUsers.contains(principal) { return .superUser }
        let about = acls.filter { $0.resource.type == type && $0.resource.covers(name) }
        if about.isEmpty, settings.sharesUnruled { return .unruled }
        let deciding = about.filter { $0.decides(operation) && $0.names(principal, at: address) }
        let rule = deciding.first { $0.permission == .deny } ?? deciding.first
        return rule.map { .rule($0) } ?? .nothing
    }
}
