import HashTreeCollections
public import KafkaProtocol

/// All ACLs of a cluster. Copies share structure.
public struct AccessRules: Sendable {
    private var byPrincipal = TreeDictionary<Name, TreeSet<AccessRule>>()
    public private(set) var count = 0

    public init() {}

    public func contains(_ rule: AccessRule) -> Bool { byPrincipal[rule.principal]?.contains(rule) ?? false }

    public mutating func insert(_ rule: AccessRule) {
        if byPrincipal[rule.principal, default: []].insert(rule).inserted { count += 1 }
    }

    public mutating func remove(_ rule: AccessRule) {
        guard byPrincipal[rule.principal]?.remove(rule) != nil else { return }
        count -= 1
        if byPrincipal[rule.principal]?.isEmpty ?? false { byPrincipal[rule.principal] = nil }
    }

    /// The ACLs that name exactly this principal, unordered.
    public func rules(of principal: Name) -> some Collection<AccessRule> { byPrincipal[principal] ?? [] }

    public var inOrder: [AccessRule] { matching(RuleFilter()) }

    /// The ACLs that match a filter, sorted.
    public func matching(_ filter: RuleFilter) -> [AccessRule] {
        if let principal = filter.principal { return rules(of: principal).filter(filter.matches).sorted() }
        return byPrincipal.values.flatMap { $0.filter(filter.matches) }.sorted()
    }
}
