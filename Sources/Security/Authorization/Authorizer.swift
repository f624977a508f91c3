public import KafkaProtocol

/// Computes what clients may do, and caches the result per principal and address until the ACLs change. Confined to its core.
public struct Authorizer {
    public struct Settings: Sendable {
        /// Principals that may do everything (`super.users`).
        public var superUsers: Set<Name> = []
        /// Allow access to resources that have no ACL (`allow.everyone.if.no.acl.found`).
        public var sharesUnruled = false
        /// A dry run: denials are recorded but not enforced (`authorizer.trial`).
        public var isTrial = false

        public init() {}
    }

    /// The ACLs that name one principal.
    private struct Named {
        /// The ACLs for all hosts.
        var table: AclTable
        /// The ACLs for particular hosts, which are rare.
        var local: [AccessRule]
    }

    private struct Client: Hashable {
        var principal: Name
        var address: String
    }

    /// The maximum number of cached clients. At the limit the cache is cleared.
    private static let clientsMax = 10_000

    private let settings: Settings
    private var version: UInt64?
    private var named: [Name: Named] = [:]
    private var clients: [Client: Rights] = [:]
    private var covered: AclTable?

    public init(_ settings: Settings) { self.settings = settings }

    /// - Parameter version: changes whenever `acls` do, which invalidates the cache.
    public mutating func rights(of principal: Name, at address: String, by acls: AccessRules, version: UInt64) -> Rights {
        if settings.superUsers.contains(principal) { return .all }
        if self.version != version || clients.count >= Self.clientsMax {
            self.version = version
            named = [:]
            clients = [:]
            covered = settings.sharesUnruled ? AclTable(acls.inOrder) : nil
        }
        let client = Client(principal: principal, address: address)
        if let known = clients[client] { return known }
        let bytes = IPAddress(address)?.bytes
        var tables: [AclTable] = []
        for name in Set([principal, AccessRule.everybody]) {
            let own = named(name, in: acls)
            tables.append(own.table)
            let local = own.local.filter { HostRange($0.host.text).contains(bytes) }
            if !local.isEmpty { tables.append(AclTable(local)) }
        }
        let rights = Rights(tables, covered: covered)
        clients[client] = rights
        return rights
    }

    private mutating func named(_ principal: Name, in acls: AccessRules) -> Named {
        if let known = named[principal] { return known }
        let own = acls.rules(of: principal)
        let everywhere = Name("*")
        let made = Named(table: AclTable(own.filter { $0.host == everywhere }), local: own.filter { $0.host != everywhere })
        named[principal] = made
        return made
    }
}
