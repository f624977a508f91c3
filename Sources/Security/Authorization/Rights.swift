import KafkaProtocol

/// What one principal may do from one address, under one version of the ACLs. Deny takes precedence over Allow, and an operation that no
/// ACL allows is denied.
public final class Rights: Sendable {
    /// nil: everything is allowed.
    private let tables: [AclTable]?
    /// The ACLs of all principals, to find resources that have none; nil unless `allow.everyone.if.no.acl.found` is set.
    private let covered: AclTable?

    /// Allows everything: for super users, and for all clients when authorization is disabled.
    public static let all = Rights(nil)

    /// - Parameters:
    ///   - tables: the ACLs that apply to the client.
    ///   - covered: all ACLs, if `allow.everyone.if.no.acl.found` is set.
    init(_ tables: [AclTable]?, covered: AclTable? = nil) {
        self.tables = tables
        self.covered = covered
    }

    public var areAll: Bool { tables == nil }

    public func allow(_ operation: AccessOperation, on type: ResourceType, _ name: String) -> Bool {
        operations(on: type, name).contains(OperationSet(operation))
    }

    /// All operations that are allowed on a resource.
    public func operations(on type: ResourceType, _ name: String) -> OperationSet {
        guard let tables else { return .every }
        if let covered, covered.verdict(on: type, name).isSilent { return .every }
        var verdict = AclTable.Verdict()
        for table in tables { verdict.formUnion(table.verdict(on: type, name)) }
        return verdict.allowed.subtracting(verdict.denied)
    }

    /// Whether the operation is allowed on at least one resource of this type, which need not exist. For example, a producer that may write
    /// to some topic may also request a producer id (KIP-679).
    public func allowSomewhere(_ operation: AccessOperation, on type: ResourceType) -> Bool {
        guard let tables else { return true }
        if covered != nil { return !tables.contains { $0.denies(operation, ResourcePattern(type, "*")) } }
        return tables.contains { table in
            table.allowing(operation, on: type).contains { pattern in !tables.contains { $0.denies(operation, pattern) } }
        }
    }
}
