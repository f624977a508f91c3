public import KafkaProtocol

/// Selects ACLs, as DescribeAcls and DeleteAcls do. A field that is nil matches anything.
public struct RuleFilter: Sendable {
    /// How the filter's name is matched: Kafka's pattern type.
    public enum Names: Int8, Sendable {
        /// Literal and prefixed ACLs with exactly this name.
        case any = 1
        /// All ACLs that cover the resource with this name.
        case match
        /// Literal ACLs with exactly this name.
        case literal
        /// Prefixed ACLs with exactly this prefix.
        case prefixed
    }

    public var type: ResourceType?
    public var name: Name?
    public var names = Names.any
    public var principal: Name?
    public var host: Name?
    public var operation: AccessOperation?
    public var permission: Permission?

    public init() {}

    public func matches(_ rule: AccessRule) -> Bool {
        matches(rule.resource) && matches(rule.principal, principal) && matches(rule.host, host) && matches(rule.operation, operation)
            && matches(rule.permission, permission)
    }

    private func matches<Value: Equatable>(_ value: Value, _ wanted: Value?) -> Bool { wanted.map { $0 == value } ?? true }

    private func matches(_ resource: ResourcePattern) -> Bool {
        guard matches(resource.type, type) else { return false }
        switch names {
        case .any: return matches(resource.name, name)
        case .match: return name.map { resource.covers($0.text) } ?? true
        case .literal: return !resource.isPrefix && matches(resource.name, name)
        case .prefixed: return resource.isPrefix && matches(resource.name, name)
        }
    }
}

extension ResourcePattern {
    /// The pattern type.
    public var names: RuleFilter.Names { isPrefix ? .prefixed : .literal }
}
